using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Divvy.TestKit;
using Divvy.TestKit.Databases;
using FsCheck;
using FsCheck.Fluent;
using Npgsql;

namespace Divvy.PostgreSql.Tests.Connections;

/// <summary>A connection string leads the store where it leads psql, or is rejected by name.</summary>
[Trait("Category", "Slow")]
public sealed class LibpqTests : IDisposable
{
    private const string Rejected = "rejected";

    private const string Describe = """
        SELECT concat_ws('|', current_user, current_database(), current_setting('application_name'),
            current_setting('search_path'), inet_server_addr(), (SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()))
        """;

    // Not under TMPDIR, which the server's user may be unable to enter.
    private readonly string folder = Directory.CreateDirectory($"/tmp/divvy-libpq-{Guid.NewGuid():N}").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [InstalledFact("initdb", "psql")]
    public async Task ConnectionStrings_MeanWhatTheyMeanToPsql()
    {
        await using var postgres = await StartAsync();
        var (port, dead) = (postgres.Port, FreePort.Probe());
        var url = $"postgres://postgres@127.0.0.1:{port}/postgres?application_name=x";
        var pairs = $"host=127.0.0.1 port={port} application_name=x";
        string[] accepted =
        [
            url, $"postgresql://postgres@127.0.0.1:{port}?application_name=a%20b+c",
            $"postgres://ann%40x:p%40ss:w%2F'@127.0.0.1:{port}/my%20db?application_name=x",
            $"postgres://postgres@127.0.0.1:{dead},127.0.0.1:{port}/postgres?application_name=x&target_session_attrs=read-write",
            $"postgres:///postgres?host=127.0.0.1&port={port}&user=postgres&application_name=x",
            $"postgres://postgres@{Uri.EscapeDataString(folder)}:{port}/postgres?application_name=x",
            $"postgres://postgres@/postgres?host={folder}&port={port}&application_name=x",
            $"postgres://nobody@127.0.0.1:{dead}/nowhere?port={port}&user=postgres&dbname=postgres&application_name=x",
            $"{url}&options=-c%20search_path%3Dshop&connect_timeout=3&client_encoding=UTF8&gssencmode=disable",
            $"{url}&keepalives=1&keepalives_idle=30&channel_binding=prefer&fallback_application_name=y",
            $"postgres://ann%40x:p%40ss:w%2F'@127.0.0.1:{port}/postgres?application_name=x&channel_binding=require",
            $"{url}&sslmode=disable", $"{url}&sslmode=require", $"{url}&ssl=true",
            $"{url}&sslmode=require&sslrootcert={folder}/own.crt", $"{url}&sslmode=verify-ca&sslrootcert={folder}/own.crt",
            $"postgres://postgres@localhost:{port}/postgres?application_name=x&sslmode=verify-full&sslrootcert={folder}/own.crt",
            $"{pairs} user=postgres", $@"{pairs} user = 'ann@x'  password='p@ss:w/\'' dbname=my\ db",
            $"hostaddr=127.0.0.1 port={port} user=postgres application_name='a;b=c'",
            $"host=127.0.0.1,127.0.0.1 port={dead},{port} user=postgres application_name=x",
            $"host={folder} port={port} user=postgres application_name=x",
        ];
        string[] rejected =
        [
            $"{url}&sslmode=require&sslrootcert={folder}/other.crt", $"{url}&sslmode=verify-ca&sslrootcert={folder}/other.crt",
            $"{url}&sslmode=verify-full&sslrootcert={folder}/own.crt", $"{url}&sslmode=verify-full", $"{url}&sslmode=strict",
            $"{url}&colour=red", $"{url}&channel_binding=require", $"{url}&options=a=b", $"{url}%zz",
            $"{pairs} user='postgres", $"{pairs} user=postgres port=x", $"{pairs} user=ann@x password=wrong dbname=postgres",
        ];

        foreach (var text in accepted.Concat(rejected))
        {
            var expected = await AskPsqlAsync(text);
            (expected == Rejected).ShouldBe(rejected.Contains(text), $"psql: {text}");
            (await AskStoreAsync(text)).ShouldBe(expected, text);
        }
    }

    [Theory]
    [InlineData("postgres://ann:secret@db/shop?sslcrl=list.pem", "'sslcrl'")]
    [InlineData("postgres://ann:secret@db/shop?target_session_attrs=standby", "'target_session_attrs'")]
    [InlineData("postgres://ann:secret@db/shop?sslmode=require&sslrootcert=missing.crt", "'sslrootcert'")]
    [InlineData("service=shop password=secret", "'service'")]
    [InlineData("host=db hostaddr=10.0.0.1 password=secret", "'hostaddr'")]
    [InlineData("host=a,b,c port=1,2 password=secret", "'port'")]
    public void Parameter_ThatTheStoreCannotFollow_IsRejectedByName(string text, string name)
    {
        var message = Should.Throw<InvalidOperationException>(() => PostgreSqlEngineFactory.Parse(text)).ToString();

        message.ShouldContain(name);
        message.ShouldNotContain("secret");
    }

    [Fact]
    public void AnyText_IsParsedOrRejectedWithoutItsPassword()
    {
        var starts = Gen.Elements("postgres://u:secret@", "password=secret ", "host=db password='secret' ", "Password=secret;");
        var parts = Gen.Elements(
            "host", "port", "sslmode", "keepalives_idle", "connect_timeout", "require", "db", "=", "=", "&", "?", "/", ":", ",", "@",
            "[", "]", "::1", "%", "%2F", "%00", "'", "\\", " ", ";", "-1", "99999999999", "5432", "é", "\n");
        var texts = starts.SelectMany(start => parts.ListOf().Select(rest => start + string.Concat(rest)));
        Prop.ForAll(texts.ToArbitrary(), text =>
        {
            if (Record.Exception(() => PostgreSqlEngineFactory.Parse(text)) is { } failure)
                failure.ShouldBeOfType<InvalidOperationException>().Message.ShouldNotContain("secret");
        }).Check(Config.QuickThrowOnFailure.WithMaxTest(5_000).WithQuietOnSuccess(true));
    }

    private static async Task<string> AskStoreAsync(string text)
    {
        try
        {
            await using var source = NpgsqlDataSource.Create(PostgreSqlEngineFactory.Parse(text));
            await using var query = source.CreateCommand(Describe);
            return (string)(await query.ExecuteScalarAsync())!;
        }
        catch (Exception failure) when (failure is InvalidOperationException or NpgsqlException)
        {
            return Rejected;
        }
    }

    private static async Task<string> AskPsqlAsync(string text)
    {
        await using var psql = ChildProcess.Start(InstalledFactAttribute.Find("psql")!, ["-XqAtw", "-d", text, "-c", Describe]);
        return await psql.WaitForExitAsync() == 0 ? psql.Lines[^1] : Rejected;
    }

    /// <summary>A server with a socket, and a certificate for <c>localhost</c> that its own authority has signed.</summary>
    private async Task<Postgres> StartAsync()
    {
        await ChildProcess.RunAsync("chmod", ["777", folder]);
        using var own = NewAuthority("own");
        using var other = NewAuthority("other");
        using var key = RSA.Create(2048);
        var request = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("localhost");
        request.CertificateExtensions.Add(names.Build());
        using var certificate = request.Create(own, own.NotBefore, own.NotAfter, [1]);
        await File.WriteAllTextAsync($"{folder}/server.crt", certificate.ExportCertificatePem());
        await File.WriteAllTextAsync($"{folder}/any.key", key.ExportPkcs8PrivateKeyPem());
        // The server accepts only a key that is its user's own.
        await using (var install = Postgres.Start("install", ["-m", "600", $"{folder}/any.key", $"{folder}/server.key"]))
            await install.WaitForExitAsync();
        var postgres = new Postgres
        {
            Settings = ["fsync=off", "ssl=on", $"ssl_cert_file={folder}/server.crt", $"ssl_key_file={folder}/server.key", $"unix_socket_directories={folder}"],
        };
        await postgres.InitializeAsync();
        await postgres.AskAsync("CREATE ROLE \"ann@x\" LOGIN PASSWORD $$p@ss:w/'$$");
        await postgres.AskAsync("CREATE DATABASE \"my db\"");
        return postgres;
    }

    private X509Certificate2 NewAuthority(string name)
    {
        using var key = RSA.Create(2048);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        var authority = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        File.WriteAllText($"{folder}/{name}.crt", authority.ExportCertificatePem());
        return authority;
    }
}
