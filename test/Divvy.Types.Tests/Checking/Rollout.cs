using System.Text;
using Divvy.Client.Storage;
using Divvy.StorageFormats.Shapes;
using Divvy.Types.Tests.Generation;

namespace Divvy.Types.Tests.Checking;

/// <summary>Deploys builds on one record. Each one writes its values, and every running one must read all that is stored.</summary>
internal sealed class Rollout
{
    private readonly List<(long Session, Build Build)> running = [];
    private readonly List<Stored> values = [];
    private ShapeRecord record = new();
    private long sessions;

    public List<string> Faults { get; } = [];

    /// <summary>Why the last build was rejected.</summary>
    public string Rejection { get; private set; } = "";

    public int Reads { get; private set; }

    /// <summary>Starts a build beside the running ones, or else after they have stopped. False: it is rejected even then.</summary>
    public bool TryDeploy(Build build)
    {
        if (!TryAdmit(build, [.. running.Select(one => one.Session)]))
        {
            if (running.Count == 0 || !TryAdmit(build, []))
                return false;
            running.RemoveRange(0, running.Count - 1);
        }

        Serve();
        if (running.Count > 1)
        {
            running.RemoveRange(0, running.Count - 1);
            Use(ShapeAdmission.Decide(record, build.Shapes.ApplicantOf(sessions, "") with { LiveSessions = [sessions] }).Record);
            Serve();
        }

        return true;
    }

    /// <summary>The changes for which a build would be rejected after all others have stopped.</summary>
    public IEnumerable<string> FindRejections(Build build) =>
        ShapeChange.Describe(ShapeAdmission.Decide(record, build.Shapes.ApplicantOf(sessions + 1, "") with { LiveSessions = [] }).Changes);

    private bool TryAdmit(Build build, long[] live)
    {
        var verdict = ShapeAdmission.Decide(record, build.Shapes.ApplicantOf(sessions + 1, "") with { LiveSessions = live });
        Rejection = string.Join('\n', ShapeChange.Describe(verdict.Changes));
        if (verdict.Changes.Count > 0)
            return false;
        running.Add((++sessions, build));
        record = ShapeRecord.Unpack(verdict.Record.Pack());
        foreach (var (_, one) in running.Where(one => one.Session == sessions || live.Contains(one.Session)))
            one.Shapes.Use(record);
        return true;
    }

    private void Use(ShapeRecord next)
    {
        record = next;
        running.ForEach(one => one.Build.Shapes.Use(record));
    }

    private void Serve()
    {
        foreach (var (_, build) in running)
        {
            for (var number = 0; number <= SourceWriter.Values; number++)
                Write(build, build.Make(number));
        }

        foreach (var (_, build) in running)
        {
            var sample = values.Where((_, index) => index % (1 + (values.Count / 10)) == 0);
            values.AddRange([.. sample.Select(stored => Rewrite(build, stored)).OfType<Stored>()]);
        }

        HashSet<string> seen = [];
        values.RemoveAll(stored => !seen.Add(Convert.ToBase64String(stored.Bytes) + string.Concat(stored.Meanings)));
        foreach (var (_, build) in running)
            values.ForEach(stored => Read(build, stored, new()));
    }

    private void Write(Build build, object value)
    {
        if (build.TryWrite(new(), value) is not { } bytes)
            return;
        values.Add(new(bytes, build.Show(value), build.Name));
        if (build.Show(value).Values.Any(meaning => meaning.Contains("Paris")) && build.TryProject(value) is { } row
            && Encoding.UTF8.GetString(bytes).Contains("Paris") && !row.Contains("Paris"))
            Faults.Add($"projected in part: {build.Name} projects {Encoding.UTF8.GetString(bytes)} as {row}");
    }

    /// <summary>A write may drop the members that its build lacks, but it must not change them.</summary>
    private Stored? Rewrite(Build build, Stored stored)
    {
        var holder = new object();
        if (Read(build, stored, holder) is not { } value || build.TryWrite(holder, value) is not { } bytes)
            return null;
        var meanings = build.Show(value);
        var others = stored.Meanings.Concat(stored.MayHave).Where(one => !meanings.ContainsKey(one.Key));
        return new(bytes, meanings, $"{stored.Writer} and {build.Name}") { MayHave = others.ToDictionary() };
    }

    private object? Read(Build build, Stored stored, object holder)
    {
        Reads++;
        try
        {
            var value = build.Read(holder, stored.Bytes);
            var (read, again) = (build.Show(value), build.Show(build.Read(new(), stored.Bytes)));
            var initial = build.Show(build.Make(SourceWriter.Values));
            foreach (var (id, meaning) in read)
            {
                var isRight = stored.Meanings.TryGetValue(id, out var written)
                    ? meaning == written
                    : meaning == again[id] && (meaning == initial[id] || meaning == stored.MayHave.GetValueOrDefault(id));
                if (!isRight)
                    Report("misread", $"member {id} is {meaning}, and not {written ?? "its default"}");
            }

            return value;
        }
        catch (ShardStoreException failure)
        {
            Report("unreadable", failure.Message);
            return null;
        }

        void Report(string kind, string details) =>
            Faults.Add($"{kind}: {build.Name} reads {Encoding.UTF8.GetString(stored.Bytes)} of {stored.Writer}: {details}");
    }

    /// <summary>An acknowledged value, with the meaning of each member that its writer has.</summary>
    private sealed record Stored(byte[] Bytes, Dictionary<int, string> Meanings, string Writer)
    {
        public Dictionary<int, string> MayHave { get; init; } = [];
    }
}
