using System.Globalization;
using System.Text;
using System.Transactions;
using Divvy.Client.Storage;
using Divvy.Core.Keys;
using Divvy.TestKit;
using Divvy.TestKit.Databases;
using FsCheck;
using FsCheck.Fluent;
using Npgsql;

namespace Divvy.PostgreSql.Tests;

public sealed class SchemaTests(Postgres postgres) : IClassFixture<Postgres>, IAsyncLifetime
{
    private readonly Owners owners = new();
    private readonly string schema = Owners.NewSchema();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await owners.DisposeAsync();

    [InstalledFact("initdb")]
    public async Task Start_TenInstancesAtOnce_CreateTheSchemaOnceAndClaimTheirShards()
    {
        var engines = Enumerable.Range(0, 10).Select(_ => owners.Connect(postgres.Connection, schema)).ToList();

        await Task.WhenAll(engines.Select(engine => engine.StartAsync(default).AsTask()));
        await owners.OwnAsync(engines[0], 1);
        await Task.WhenAll(engines.Select((engine, index) => owners.OwnAsync(owners.Instance(engine), 2, HashRange.Equal(index, 10))));

        (await postgres.AskAsync($"SELECT count(*) FROM {schema}.migrations")).ShouldBe("3");
        (await postgres.AskAsync($"SELECT count(*), sum(last_hash::numeric - first_hash + 1) FROM {schema}.fences"))
            .ShouldBe("10|18446744073709551616");
    }

    [InstalledFact("initdb")]
    public async Task Calls_WithTheStatisticsAndPlansOfATinyTable_ReadOnlyTheirOwnRows()
    {
        await StartAsync(postgres.Connection, schema);
        const string Writer = "'00000000-0000-0000-0000-000000000001'";
        var sql = new Statements(schema);
        var calls = "EXECUTE load('game', '{0}', '{1,2}', '{4}', '{k}', '{5}', '{k}', '{n}');"
            + $" EXECUTE store('game', {Writer}, '{{0}}', '{{0}}', '{{1}}', '{{0}}', '{{0}}',"
            + " '{1}', '{3}', '{k}', '{n}', '{NULL}', '{f}', '{0}', true, 0);";

        var output = await postgres.AskAsync($"""
            INSERT INTO {schema}.fences VALUES ('game', 0, 0, 1, 0, {Writer});
            {Fill(1, 20)} ANALYZE {schema}.entries, {schema}.fences;
            PREPARE load AS {sql.Read}; PREPARE store (text, uuid, bigint[], bigint[], bigint[], bigint[], bigint[]) AS {sql.Commit};
            {string.Concat(Enumerable.Repeat(calls, 10))}
            {Fill(21, 20_000)} {calls}
            SELECT sum(seq_tup_read + idx_tup_fetch) FROM pg_stat_xact_user_tables WHERE schemaname = '{schema}'
            """);

        int.Parse(output.Split('\n')[^1], CultureInfo.InvariantCulture).ShouldBeInRange(1, 1000);

        string Fill(int first, int last) =>
            $"INSERT INTO {schema}.entries SELECT 'game', i, 'k', 'n', '1', NULL, 0 FROM generate_series({first}, {last}) AS i;";
    }

    [InstalledFact("initdb")]
    public async Task Script_RunByAnAdministrator_IsAllThatARoleNeeds()
    {
        const string Odd = "Odd \"name\"; x";
        await postgres.AskAsync("CREATE ROLE \"App user\" LOGIN PASSWORD 'secret'");
        var connection = Postgres.ConnectionTo($"127.0.0.1:{postgres.Port}", "App user") + ";Password=secret";
        await Owners.FailsAsync(StartAsync(connection, Odd), ShardStoreFailure.Refused, "divvy store schema");

        await postgres.AskAsync(PostgreSqlSchema.GetScript(Odd, "App user"));

        var store = await owners.OwnAsync(owners.Connect(connection, Odd), 1);
        await store.SetAsync("a", 1);
        (await store.DeleteAsync("a")).ShouldBeTrue();
        await postgres.AskAsync($"REVOKE DELETE ON {PostgreSqlSchema.Quote(Odd)}.entries FROM \"App user\"");
        await Owners.FailsAsync(StartAsync(connection, Odd), ShardStoreFailure.Refused, "lacks a privilege");
    }

    [InstalledFact("initdb")]
    public async Task Start_WithAWrongSetting_IsRejectedWithTheCause()
    {
        await postgres.AskAsync("CREATE DATABASE latin ENCODING 'LATIN1' TEMPLATE template0");
        await postgres.AskAsync("CREATE DATABASE ascii ENCODING 'SQL_ASCII' TEMPLATE template0");
        var stranger = Postgres.ConnectionTo($"127.0.0.1:{postgres.Port}", "stranger");
        await StartAsync(postgres.Connection, schema);
        await postgres.AskAsync($"INSERT INTO {schema}.migrations VALUES (4, 1)");
        await StartAsync(postgres.Connection, schema);
        await postgres.AskAsync($"INSERT INTO {schema}.migrations VALUES (5, 5)");

        foreach (var (connection, cause) in new[]
        {
            (stranger + ";Password=wrong", "user or password"), (stranger, "requires a password"),
            (postgres.Connection + ";Database=nowhere", "does not exist"), (postgres.Connection + ";Database=latin", "LATIN1"),
            (postgres.Connection + ";Database=ascii", "SQL_ASCII"), (postgres.Connection, "too new"),
        })
            (await Owners.FailsAsync(StartAsync(connection, schema), ShardStoreFailure.Refused, cause)).Message.ShouldNotContain("stranger");
    }

    [Theory]
    [InlineData("Tenant or user not found", ShardStoreFailure.Refused)]
    [InlineData("(ENOTFOUND) tenant/user postgres.shop not found", ShardStoreFailure.Refused)]
    [InlineData("could not read block", ShardStoreFailure.Unavailable)]
    public void InternalError_IsAnOutage_UnlessSupabaseRejectsTheUser(string text, ShardStoreFailure expected) =>
        Failures.Of(new Npgsql.PostgresException(text, "FATAL", "FATAL", "XX000"), isWriteSent: false).Failure.ShouldBe(expected);

    [InstalledFact("initdb")]
    public async Task Start_WithoutFsync_WarnsExceptOnNeon()
    {
        await StartAsync(postgres.Connection + ";Options=-c neon.timeline_id=1", schema);
        owners.EngineLog.Lines.ShouldNotContain(line => line.Contains("fsync"));

        await StartAsync(postgres.Connection, schema);
        owners.EngineLog.Lines.ShouldContain(line => line.Contains("fsync"));
    }

    /// <summary>This server runs without fsync, which Neon does not need.</summary>
    [InstalledFact("initdb")]
    public async Task Report_SaysWhetherCommitsAreDurable()
    {
        (await LacksDurabilityAsync("-c synchronous_commit=on")).ShouldBeTrue();
        (await LacksDurabilityAsync("-c neon.timeline_id=1")).ShouldBeFalse();
        (await LacksDurabilityAsync("-c neon.timeline_id=1 -c synchronous_commit=off")).ShouldBeTrue();

        async Task<bool> LacksDurabilityAsync(string options)
        {
            var engine = owners.Connect($"{postgres.Connection};Options={options}", schema);
            await engine.StartAsync(default);
            return (await engine.InspectAsync("game", default)).LacksDurability;
        }
    }

    [InstalledFact("initdb")]
    public async Task View_JsonValues_CanBeQueriedBesideThoseThatJsonbRejects()
    {
        var instance = owners.Instance(owners.Connect(postgres.Connection, schema));
        var store = await owners.OwnAsync(instance, 1);
        await store.SetAsync("ann", new Player("Zoë 😀", 7));
        await store.SetAsync("nul", new Player("\0", 8));
        await store.SetAsync("gone", new Player("", 9), TimeSpan.FromMilliseconds(1));
        foreach (var odd in new[] { "\"\\ud800\"", "1e999999", "{", "1 2" })
            await new RawValues(instance).WriteAsync(odd, new(Encoding.UTF8.GetBytes(odd), 0), default);

        (await postgres.AskAsync($"SELECT key, value->>'name' FROM {schema}.state WHERE (value->>'score')::int > 5")).ShouldBe("ann|Zoë 😀");
    }

    [InstalledFact("initdb")]
    public async Task Find_KeysOfEveryLength_ReadsOnlyTheRowsOfItsKey()
    {
        var store = await owners.OwnAsync(owners.Connect(postgres.Connection, schema), 1);
        var dice = new Random(49);
        var keys = Enumerable.Range(1, 150).Select(length => dice.GetString("ab-09Zé鍵", length)).ToList();
        await Task.WhenAll(keys.Select(key => store.SetAsync(key, key.Length)));
        await postgres.AskAsync($"INSERT INTO {schema}.entries SELECT 'other', i, 'k', '', '1', NULL, 0 FROM generate_series(1, 20000) AS i");

        (await postgres.AskAsync($"SELECT count(*) FROM {schema}.entries WHERE namespace = 'game' AND hash = {schema}.hash_of(key)")).ShouldBe("150");
        var output = await postgres.AskAsync($"""
            SELECT value FROM {schema}.find('game', '{keys[40]}');
            SELECT sum(seq_tup_read + idx_tup_fetch) FROM pg_stat_xact_user_tables WHERE schemaname = '{schema}'
            """);
        output.Split('\n').ShouldBe(["41", "1"]);
    }

    /// <summary>A low threshold stands for the high estimates of tables that a snapshot has bloated.</summary>
    [InstalledFact("initdb")]
    public async Task CommitAndRead_WithAHighEstimatedCost_AreNotCompiledAtEachCall()
    {
        await StartAsync(postgres.Connection, schema);
        await using var source = NpgsqlDataSource.Create(postgres.Connection);
        await using var connection = await source.OpenConnectionAsync();
        List<string> plans = [];
        connection.Notice += (_, notice) => plans.Add(notice.Notice.MessageText);
        string[] statements =
        [
            "LOAD 'auto_explain'; SET auto_explain.log_min_duration = 0; SET auto_explain.log_nested_statements = on;"
                + " SET auto_explain.log_level = notice; SET jit_above_cost = 20",
            $"SELECT {schema}.commit_batches('game', NULL, '{{0}}', '{{0}}', '{{1}}', '{{0}}', '{{0}}', '{{1}}', '{{0}}', '{{k}}', '{{n}}', '{{1}}', '{{t}}', '{{0}}', false)",
            $"SELECT count(*) FROM {schema}.read_keys('game', '{{1}}', '{{0}}')",
            $"SELECT count(*) FROM {schema}.read_values('game', '{{0}}', '{{1}}', '{{1}}', '{{k}}', '{{1}}', '{{k}}', '{{n}}')",
            $"SELECT count(*) FROM {schema}.read_page('game', 0, 1, 'k', 'n')",
        ];

        foreach (var statement in statements)
        {
            await using var command = new NpgsqlCommand(statement, connection);
            await command.ExecuteNonQueryAsync();
        }

        plans.ShouldContain(plan => plan.Contains("Update on entries"));
        plans.ShouldNotContain(plan => plan.Contains("JIT:"));
    }

    [InstalledFact("initdb")]
    public async Task Commit_SentTwiceAtOnce_InsertsEachRowOnce()
    {
        var engine = owners.Connect(postgres.Connection, schema);
        var claim = ShardClaim.Of(owners.Shard(1));
        await engine.ClaimAsync(claim, 1, default);
        var writer = await postgres.AskAsync($"SELECT writer FROM {schema}.fences");
        var commit = $"SELECT {schema}.commit_batches('game', '{writer}', ARRAY[{long.MinValue}], ARRAY[{long.MaxValue}], "
            + "'{1}', '{1}', '{2}', '{1}', '{0}', '{k}', '{n}', '{1}', '{t}', '{0}', false)";
        await using var source = NpgsqlDataSource.Create(postgres.Connection);
        await using var first = await source.OpenConnectionAsync();
        await using var begun = new NpgsqlCommand($"BEGIN; {commit}", first);
        await begun.ExecuteNonQueryAsync();

        var second = postgres.AskAsync(commit);
        await Eventually.Until(async () => await postgres.AskAsync("SELECT count(*) FROM pg_locks WHERE NOT granted") != "0", "the second attempt");
        await using var ended = new NpgsqlCommand("COMMIT", first);
        await ended.ExecuteNonQueryAsync();

        (await second, await postgres.AskAsync($"SELECT count(*) FROM {schema}.entries WHERE namespace = 'game'")).ShouldBe(("{1}", "1"));
    }

    [InstalledFact("initdb")]
    public async Task Write_InATransactionScope_SurvivesItsRollbackAndWarnsOnce()
    {
        var store = await owners.OwnAsync(owners.Connect(postgres.Connection, schema), 1);
        await store.SetAsync("a", 1);
        owners.Log.Text.ShouldNotContain("TransactionScope");

        using (new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
        {
            await store.SetAsync("a", 2);
            await store.SetAsync("a", 3);
        }

        (await postgres.AskAsync($"SELECT value FROM {schema}.state")).ShouldBe("3");
        owners.Log.Problems.ShouldHaveSingleItem().ShouldContain("TransactionScopeOption.Suppress");
    }

    [InstalledFact("initdb")]
    public async Task Claim_OfAnotherClusterInTheSameGeneration_WaitsAndAdvisesNoCommand()
    {
        var store = await owners.OwnAsync(owners.Connect(postgres.Connection, schema), 5);
        using var stop = new CancellationTokenSource();

        var claim = owners.Instance(owners.Connect(postgres.Connection, schema)).Lifecycle.OpenAsync(owners.Shard(5), stop.Token);

        await Eventually.Until(() => owners.Progress?.Contains("another cluster") == true, "the cause");
        owners.Progress!.ShouldNotContain("raise-generations");
        await store.SetAsync("a", 1);
        await stop.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(claim);
    }

    [Theory]
    [InlineData("postgres://ann:p%40ss:w@db.example:6432/shop?sslmode=verify-full", "Host=db.example;Port=6432;Username=ann;Password=p@ss:w;Database=shop;SSL Mode=VerifyFull;Application Name=Divvy")]
    [InlineData("postgresql://db?application_name=x&connect_timeout=3", "Host=db;Port=5432;Application Name=x;Timeout=3")]
    [InlineData("Server=db; User Id=ann", "Host=db;Username=ann;Application Name=Divvy")]
    public void Connection_AsPeopleHaveIt_IsUnderstood(string text, string expected) =>
        PostgreSqlEngineFactory.Parse(text).ConnectionString.ShouldBe(expected);

    [Theory]
    [InlineData("postgres", "set ConnectionStrings:postgres")]
    [InlineData("ann:secret@db", "set ConnectionStrings:NAME")]
    [InlineData("Hots=db;Password=secret", "hots")]
    [InlineData("Password=secret", "no Host")]
    [InlineData("postgres://ann:secret@db:port/shop", "invalid")]
    public void Connection_Invalid_NamesTheCauseButNotThePassword(string text, string cause)
    {
        var message = Should.Throw<InvalidOperationException>(() => PostgreSqlEngineFactory.Parse(text)).ToString();

        message.ShouldContain(cause);
        message.ShouldNotContain("secret");
    }

    [Fact]
    public void Codec_AnyText_RoundTripsAndAnyCursorIsParsedOrRejected()
    {
        var texts = Gen.Elements("\0", "\u0001", "0", "1", "/", "9", "0123456789abcdef", "é").ListOf().Select(parts => string.Concat(parts));
        Prop.ForAll(texts.Two().ToArbitrary(), pair =>
        {
            var key = new StateKey(pair.Item1, pair.Item2);
            RowCodec.Escape(key.Key).Contains('\0').ShouldBeFalse();
            RowCodec.Unescape(RowCodec.Escape(key.Key)).ShouldBe(key.Key);
            ScanCursor.Parse(ScanCursor.Of(key)).ShouldBe((KeyHash.Of(key.Key), key));
            (Record.Exception(() => ScanCursor.Parse($"0123456789abcdef/{key.Name}"))?.GetType() ?? typeof(ArgumentException))
                .ShouldBe(typeof(ArgumentException));
        }).Check(Config.QuickThrowOnFailure.WithMaxTest(2_000).WithQuietOnSuccess(true));
    }

    private Task StartAsync(string connection, string name) => owners.Connect(connection, name).StartAsync(default).AsTask();

    public sealed record Player(string Name, int Score);
}
