using System.Collections.ObjectModel;
using Divvy.Entities.Tests.Fixtures;
using Divvy.TestKit;
using Divvy.TestKit.Databases;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using Microsoft.EntityFrameworkCore.Storage.ValueConversion;
using Microsoft.Extensions.DependencyInjection;
using NpgsqlTypes;
using Context = Divvy.Entities.Tests.ProjectedModelTests.Context;

namespace Divvy.Entities.Tests;

/// <summary><c>ToEntityFramework</c> with times that have an offset, on a real PostgreSQL.</summary>
[Trait("Category", "Slow")]
public sealed class ProjectedTimeTests(Postgres postgres) : IClassFixture<Postgres>
{
    private const string Value = """SELECT "Value" FROM rows""";
    private const string First = """SELECT "Value"[1] FROM rows""";

    private static readonly TimeSpan tokyo = TimeSpan.FromHours(9);

    [InstalledFact("initdb")]
    public Task Time_InAWrapperWithAConverter_IsTheSameInstant() =>
        CheckAsync(time => new Due(time), rows => rows.Property(row => row.Value).HasConversion<DueConverter>(), Value);

    [InstalledFact("initdb")]
    public Task Time_WhoseConverterReadsItWithAnOffset_IsTheSameInstant() =>
        CheckAsync(time => time, rows => rows.Property(row => row.Value).HasConversion(time => time, time => time.ToOffset(tokyo)), Value);

    [InstalledFact("initdb")]
    public Task Time_ThatAConverterParses_IsTheSameInstant() =>
        CheckAsync(time => $"{time:O}", rows => rows.Property(row => row.Value).HasConversion(text => DateTimeOffset.Parse(text), time => $"{time:O}"), Value);

    [InstalledFact("initdb")]
    public Task LocalTime_IsTheSameInstant() => CheckAsync(time => time.LocalDateTime, _ => { }, Value);

    [InstalledFact("initdb")]
    public Task Time_InAComplexType_IsTheSameInstant() => CheckAsync(
        time => new Term { Due = new(time) },
        rows => rows.ComplexProperty(row => row.Value).Property(term => term.Due).HasConversion<DueConverter>().HasColumnName("Value"),
        Value);

    [InstalledFact("initdb")]
    public Task Time_InAnOwnedType_IsTheSameInstant() => CheckAsync(
        time => new Term { Due = new(time) },
        rows => rows.OwnsOne(row => row.Value).Property(term => term.Due).HasConversion<DueConverter>().HasColumnName("Value"),
        Value);

    [InstalledFact("initdb")]
    public Task Time_InAnOwnedDocument_IsTheSameInstant() =>
        CheckAsync(time => new Visit { At = time }, rows => rows.OwnsOne(row => row.Value).ToJson(), """SELECT ("Value" ->> 'At')::timestamptz FROM rows""");

    [InstalledFact("initdb")]
    public Task Time_InAComplexDocument_IsTheSameInstant() =>
        CheckAsync(time => new Visit { At = time }, rows => rows.ComplexProperty(row => row.Value).ToJson(), """SELECT ("Value" ->> 'At')::timestamptz FROM rows""");

    [InstalledFact("initdb")]
    public Task Times_InAListWithAConverter_AreTheSameInstants() =>
        CheckAsync<List<Due>>(time => [new(time)], rows => rows.PrimitiveCollection(row => row.Value).ElementType().HasConversion<DueConverter>(), First);

    [InstalledFact("initdb")]
    public async Task Times_InOtherCollections_AreTheSameInstants()
    {
        await CheckAsync<IList<DateTimeOffset>>(time => [time], _ => { }, First);
        await CheckAsync<List<DateTimeOffset?>>(time => [time, null], _ => { }, First);
        await CheckAsync<IReadOnlyList<DateTimeOffset>>(time => new ReadOnlyCollection<DateTimeOffset>([time]), _ => { }, First);
        await CheckAsync<IReadOnlyList<DateTimeOffset>>(time => [time], _ => { }, First);
        await CheckAsync<DateTimeOffset?[]>(time => [time, null], _ => { }, First);
    }

    [InstalledFact("initdb")]
    public async Task Times_InRanges_AreTheSameInstants()
    {
        const string Lower = """SELECT lower("Value") FROM rows WHERE upper_inf("Value") AND lower_inc("Value")""";
        await CheckAsync(From, rows => rows.Property(row => row.Value).HasColumnType("tstzrange"), Lower);
        await CheckAsync<NpgsqlRange<DateTimeOffset>[]>(time => [From(time)], rows => rows.Property(row => row.Value).HasColumnType("tstzmultirange"), Lower);

        static NpgsqlRange<DateTimeOffset> From(DateTimeOffset time) => new(time, true, false, default, false, true);
    }

    [InstalledFact("initdb")]
    public Task Time_InAChildRow_IsTheSameInstant() => CheckAsync<List<Term>>(
        time => [new() { Due = new(time) }],
        rows => rows.OwnsMany(row => row.Value).ToTable("terms").Property(term => term.Due).HasConversion<DueConverter>(),
        """SELECT "Due" FROM terms""");

    [InstalledFact("initdb")]
    public Task Time_InTheKeyOfAChildRow_IsTheSameInstant() => CheckAsync<List<Visit>>(
        time => [new() { At = time }], rows => rows.OwnsMany(row => row.Value).ToTable("visits").HasKey(visit => visit.At), """SELECT "At" FROM visits""");

    [InstalledFact("initdb")]
    public async Task Times_ThatChildRowsSwapInAUniqueIndex_AreTheSameInstants()
    {
        await using var target = await StartAsync<List<Visit>>(
            (row, notes) => row.Value = [.. notes.Select((day, index) => new Visit { Number = index + 1, At = On(int.Parse(day)) })],
            rows =>
            {
                var visits = rows.OwnsMany(row => row.Value).ToTable("visits");
                visits.HasKey(visit => visit.Number);
                visits.HasIndex(visit => visit.At).IsUnique();
            });
        await target.ApplyAsync("a=1,2,3");

        await target.ApplyAsync("a=2,1,3");

        (await postgres.AskAsync("""SELECT string_agg(to_char("At" AT TIME ZONE 'UTC', 'DD:HH24'), ' ' ORDER BY "Number") FROM visits""")).ShouldBe("02:00 01:00 03:00");
    }

    [InstalledFact("initdb")]
    public async Task Time_InAColumnThatStoresOffsets_KeepsItsOffset()
    {
        await CheckAsync(time => time, rows => rows.Property(row => row.Value).HasConversion<string>(), """SELECT "Value"::timestamptz FROM rows""");

        (await postgres.AskAsync(Value)).ShouldEndWith("+09:00");
    }

    [InstalledFact("initdb")]
    public async Task Transaction_OfAProjection_HasAnIdleLimit_UnlikeTheApplicationsOwn()
    {
        await using var target = await StartAsync<string>(
            (_, _) => { },
            rows => rows.Property(row => row.Value).HasDefaultValueSql("current_setting('idle_in_transaction_session_timeout')"));
        var context = target.Services.GetRequiredService<Context>();

        await target.ApplyAsync("a=1");
        context.AddRange(new Row<string> { Id = "b", Value = null! }, new Row<string> { Id = "c", Value = null! });
        await context.SaveChangesAsync();

        (await postgres.AskAsync($"""{Value} ORDER BY "Id" """)).ShouldBe("10s\n0\n0");
    }

    [InlineData(false)]
    [InlineData(true)]
    [InstalledTheory("initdb")]
    public async Task Key_OfAFixedLength_FindsItsRow(bool namesType)
    {
        await using var target = await StartAsync<string>(
            (row, notes) => row.Value = notes[0],
            rows => _ = namesType ? rows.Property(row => row.Id).HasColumnType("char(8)") : rows.Property(row => row.Id).HasMaxLength(8).IsFixedLength());
        await target.ApplyAsync("a=1", "b=1");

        await target.ApplyAsync("a=2", "b");

        (await postgres.AskAsync(Value)).ShouldBe("2");
        await Should.ThrowAsync<FormatException>(target.ApplyAsync("a =3"));
    }

    private static DateTimeOffset On(int day) => new(2027, 1, day, 9, 0, 0, tokyo);

    private async Task<DirectTarget> StartAsync<T>(Action<Row<T>, List<string>> update, Action<EntityTypeBuilder<Row<T>>> configure)
    {
        var target = new DirectTarget(projection => projection
            .ToEntityFramework((Context db) => db.Set<Row<T>>(), update)
            .AddSingleton<Action<ModelBuilder>>(model => configure(model.Entity<Row<T>>().ToTable("rows")))
            .AddDbContext<Context>(db => db.UseNpgsql(postgres.Connection).ReplaceService<IModelCacheKeyFactory, ProjectedModelTests.ModelKeys>()));
        var script = target.Services.GetRequiredService<Context>().Database.GenerateCreateScript();
        await postgres.AskAsync($"DROP SCHEMA public CASCADE; CREATE SCHEMA public; {script}");
        return target;
    }

    /// <summary>Inserts a time, changes it, and writes it once more. The query selects it.</summary>
    private async Task CheckAsync<T>(Func<DateTimeOffset, T> wrap, Action<EntityTypeBuilder<Row<T>>> configure, string query)
    {
        await using var target = await StartAsync((row, notes) => row.Value = wrap(On(int.Parse(notes[0]))), configure);

        foreach (var day in new[] { 4, 5, 5 })
        {
            await target.ApplyAsync($"a={day}");

            (await postgres.AskAsync($"SELECT ({query}) AT TIME ZONE 'UTC'")).ShouldBe($"2027-01-0{day} 00:00:00", typeof(T).Name);
        }
    }

    public sealed class Row<T>
    {
        public required string Id { get; init; }

        public required T Value { get; set; }
    }

    public readonly record struct Due(DateTimeOffset At);

    public sealed class DueConverter() : ValueConverter<Due, DateTimeOffset>(due => due.At, time => new(time));

    public sealed class Term
    {
        public Due Due { get; set; }
    }

    public sealed class Visit
    {
        public int Number { get; set; }

        public DateTimeOffset At { get; set; }
    }
}
