using System.CommandLine;
using Divvy.Commands.Parsing;
using Divvy.Lab.Benchmarking.Channels;
using Divvy.Lab.Benchmarking.Loads;
using Divvy.Rpc;
using Divvy.Rpc.Etcd;
using Google.Protobuf;

namespace Divvy.Lab.Benchmarking;

/// <summary><c>divvy bench range</c>.</summary>
internal static class RangeBench
{
    /// <summary>As in etcd's tool.</summary>
    private const int PageKeys = 10_000;

    private const string StreamPath = "/etcdserverpb.KV/RangeStream";

    public static Command Create(BenchRunner runner)
    {
        var key = Optional("KEY", "The key, or where the range begins.");
        var end = Optional("END", "The exclusive end of the range. Without it, one key is read.");
        var rate = LoadOptions.Rate();
        var total = LoadOptions.Total();
        var consistency = LoadOptions.Consistency();
        var limit = LoadOptions.Limit(0);
        var countOnly = TypedOption.Flag("--count-only", "Ask for the number of keys only.");
        var keysOnly = TypedOption.Flag("--keys-only", "Ask for the keys without values.");
        var prefix = TypedOption.Flag("--prefix", "Read the keys that begin with KEY; without KEY all.");
        var paginate = TypedOption.Flag("--paginate", $"Read in pages of {PageKeys} keys, all at one revision.");
        var stream = TypedOption.Flag("--stream", "Call RangeStream, which etcd has from 3.7 on.");
        var command = new Command("range", "Read a key or a range of keys.")
        {
            key, end, rate, total, consistency, limit, countOnly, keysOnly, prefix, paginate, stream,
        };
        runner.Attach(command, parsed =>
        {
            var (from, to) = (parsed.GetValue(key), parsed.GetValue(end));
            var (isPrefix, isPaged) = (parsed.GetValue(prefix), parsed.GetValue(paginate));
            LoadOptions.RefuseIf(from is null && !isPrefix, "range needs a KEY, or --prefix for all keys.");
            LoadOptions.RefuseIf(to is not null && isPrefix, "END and --prefix both set the range end: choose one.");
            LoadOptions.RefuseIf(
                isPaged && (parsed.GetValue(limit) > 0 || parsed.GetValue(stream)),
                "--paginate reads the whole range call by call: it takes neither --limit nor --stream.");
            var request = isPrefix
                ? PrefixRange.Of(from ?? "")
                : new() { Key = ByteString.CopyFromUtf8(from), RangeEnd = ByteString.CopyFromUtf8(to ?? "") };
            request.Serializable = parsed.GetValue(consistency) == LoadOptions.Serializable;
            request.Limit = isPaged ? PageKeys : parsed.GetValue(limit);
            request.CountOnly = parsed.GetValue(countOnly);
            request.KeysOnly = parsed.GetValue(keysOnly);
            var message = new FixedMessage(request.ToByteArray());
            var call = new LoadOperation(parsed.GetValue(stream) ? StreamPath : EtcdMethods.Range.Path, _ => message);
            var (count, pace) = (parsed.GetValue(total), parsed.GetValue(rate));
            return async (session, stop) =>
            [
                isPaged
                    ? await session.LoadAsync("Range", (channel, _) => PagesAsync(channel, request), count, pace, stop)
                    : await session.LoadAsync("Range", call, count, pace, stop),
            ];
        });
        return command;
    }

    private static Argument<string?> Optional(string name, string description) =>
        new(name) { Description = description, Arity = ArgumentArity.ZeroOrOne };

    private static async Task PagesAsync(CallChannel channel, RangeRequest first)
    {
        var request = first.Clone();
        while (await UnaryCall.MakeAsync(channel, EtcdMethods.Range, request, CancellationToken.None)
            is { More: true, Kvs: [.., var last] } page)
        {
            if (request.Revision == 0)
                request.Revision = page.Header.Revision;
            byte[] next = [.. last.Key.Span, 0];
            request.Key = ByteString.CopyFrom(next);
        }
    }
}
