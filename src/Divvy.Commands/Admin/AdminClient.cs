using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization;
using Divvy.Access.Text;
using Divvy.Commands.Output;
using Divvy.Rpc.Client;

namespace Divvy.Commands.Admin;

/// <summary>Calls the admin API of any of several servers: the next one when a server cannot be connected to.
/// Whatever goes wrong comes out as a <see cref="CommandException"/> with the
/// server's own sentence and the exit code that belongs to it.</summary>
internal sealed class AdminClient : IDisposable
{
    /// <summary>Every call ends within this time.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    /// <summary>The API's JSON: camelCase, enums as lower-case words.</summary>
    public static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.CamelCase) },
    };

    private readonly HttpClient http;
    private readonly IReadOnlyList<Uri> servers;
    private Uri server;

    /// <param name="servers">Any of them will do; asked in this order.</param>
    public AdminClient(params IReadOnlyList<Uri> servers)
        : this(servers, new ServerCredentials())
    {
    }

    public AdminClient(IReadOnlyList<Uri> servers, ServerCredentials credentials)
    {
        http = new(new CredentialHandler(
            credentials, static () => new() { ConnectTimeout = TimeSpan.FromSeconds(5), UseProxy = false }))
        {
            Timeout = Timeout,
        };
        this.servers = servers;
        server = servers[0];
    }

    /// <summary>What to do when nobody answers.</summary>
    public string Advice { get; init; } =
        "Start a server with 'divvy up', or specify its address with --server or DIVVY_SERVER.";

    public Task<T> GetAsync<T>(string path, CancellationToken cancellationToken) =>
        SendAsync<T>(HttpMethod.Get, path, body: null, cancellationToken);

    public Task<T> PostAsync<T>(string path, object? body, CancellationToken cancellationToken) =>
        SendAsync<T>(HttpMethod.Post, path, body, cancellationToken);

    public Task<T> PutAsync<T>(string path, object body, CancellationToken cancellationToken) =>
        SendAsync<T>(HttpMethod.Put, path, body, cancellationToken);

    public Task<T> PatchAsync<T>(string path, object body, CancellationToken cancellationToken) =>
        SendAsync<T>(HttpMethod.Patch, path, body, cancellationToken);

    public Task<T> DeleteAsync<T>(string path, CancellationToken cancellationToken) =>
        SendAsync<T>(HttpMethod.Delete, path, body: null, cancellationToken);

    /// <summary>Gets a page outside the API, such as <c>/metrics</c>.</summary>
    public async Task<string> GetTextAsync(string rootedPath, CancellationToken cancellationToken)
    {
        using var response = await CallAsync(HttpMethod.Get, rootedPath, body: null, cancellationToken);
        return await response.Content.ReadAsStringAsync(cancellationToken);
    }

    public void Dispose() => http.Dispose();

    private async Task<T> SendAsync<T>(
        HttpMethod method, string path, object? body, CancellationToken cancellationToken)
    {
        using var response = await CallAsync(method, path, body, cancellationToken);
        try
        {
            return await response.Content.ReadFromJsonAsync<T>(Json, cancellationToken)
                ?? throw new CommandException(ExitCode.Failed, $"{server} returned no content for {method} {path}");
        }
        catch (JsonException failure)
        {
            throw new CommandException(
                ExitCode.Failed,
                $"{server} did not respond to {method} {path} like a Divvy server: {failure.Message}",
                failure);
        }
    }

    private async Task<HttpResponseMessage> CallAsync(
        HttpMethod method, string path, object? body, CancellationToken cancellationToken)
    {
        var response = await SendToAnyAsync(method, path, body, cancellationToken);
        if (response.IsSuccessStatusCode)
            return response;
        using (response)
            throw await RefusalAsync(response, path, cancellationToken);
    }

    private async Task<HttpResponseMessage> SendToAnyAsync(
        HttpMethod method, string path, object? body, CancellationToken cancellationToken)
    {
        var failures = new List<string>();
        foreach (var candidate in servers)
        {
            server = candidate;
            var url = new Uri(candidate, path.StartsWith('/') ? path : $"/api/v1/{path}");
            using var request = new HttpRequestMessage(method, url);
            if (body is not null)
                request.Content = JsonContent.Create(body, body.GetType(), options: Json);
            try
            {
                return await http.SendAsync(request, cancellationToken);
            }
            catch (HttpRequestException failure) when (WasNotSent(failure))
            {
                // Nothing was sent, so another server may be asked for anything, changes included.
                failures.Add($"{candidate} ({failure.InnerException?.Message ?? failure.Message})");
            }
            catch (HttpRequestException failure)
            {
                var hint = candidate.Scheme == Uri.UriSchemeHttp ? "if it has TLS, write https://"
                    : failure.HttpRequestError == HttpRequestError.SecureConnectionError
                        ? "specify its CA with --cacert; if it has no TLS, write http://"
                        : "if it requires a certificate, specify --cert and --key";
                throw Unreachable($"{candidate} disconnected: {failure.GetBaseException().Message} ({hint})", failure);
            }
            catch (TaskCanceledException failure) when (!cancellationToken.IsCancellationRequested)
            {
                throw Unreachable($"{candidate} did not respond within {Timeout.TotalSeconds:0} s", failure);
            }
        }
        throw Unreachable($"cannot reach {string.Join(", ", failures)}", null);
    }

    private static bool WasNotSent(HttpRequestException failure) =>
        failure.HttpRequestError is HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError;

    private async Task<CommandException> RefusalAsync(
        HttpResponseMessage response, string path, CancellationToken cancellationToken)
    {
        var status = response.StatusCode;
        // The admin API explains these itself, so another program or port has responded.
        var isForeign = status is HttpStatusCode.BadRequest or HttpStatusCode.NotFound;
        var hint = isForeign ? "; --server must name the admin port of a server or node" : "";
        var sentence = await ProblemAsync(response, cancellationToken)
            ?? $"{server} returned {(int)status} {response.ReasonPhrase} for {path}{hint}";
        return new CommandException(CodeOf(status), SafeText.Visible(sentence));
    }

    private static ExitCode CodeOf(HttpStatusCode status) => status switch
    {
        HttpStatusCode.BadRequest or HttpStatusCode.UnprocessableEntity => ExitCode.Usage,
        HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden => ExitCode.Denied,
        HttpStatusCode.NotFound => ExitCode.NotFound,
        HttpStatusCode.Conflict or HttpStatusCode.PreconditionFailed => ExitCode.Conflict,
        HttpStatusCode.ServiceUnavailable or HttpStatusCode.BadGateway or HttpStatusCode.GatewayTimeout =>
            ExitCode.Unreachable,
        _ => ExitCode.Failed,
    };

    private CommandException Unreachable(string what, Exception? failure) =>
        new(ExitCode.Unreachable, $"{what}. {Advice}", failure);

    private static async Task<string?> ProblemAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        try
        {
            var problem = await response.Content.ReadFromJsonAsync<JsonElement>(Json, cancellationToken);
            return Text(problem, "detail") ?? Text(problem, "title");
        }
        catch (JsonException)
        {
            // Not a problem document: whoever calls says what the status was.
            return null;
        }

        static string? Text(JsonElement problem, string name) =>
            problem.ValueKind == JsonValueKind.Object
            && problem.TryGetProperty(name, out var value)
            && value.ValueKind == JsonValueKind.String
                ? value.GetString()
                : null;
    }
}
