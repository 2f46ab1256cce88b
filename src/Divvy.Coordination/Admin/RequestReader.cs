using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;

namespace Divvy.Coordination.Admin;

/// <summary>Reads the parameters and bodies of the admin API. Invalid input is an <see cref="AdminException"/>.
/// </summary>
internal static class RequestReader
{
    public static long? Number(string? text, string name) => text is null
        ? null
        : long.TryParse(text, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw AdminException.BadRequest($"{name} '{text}' is not a number");

    public static async Task<T> ReadAsync<T>(HttpContext context, JsonTypeInfo<T> type)
        where T : class
    {
        try
        {
            var body = await JsonSerializer.DeserializeAsync(context.Request.Body, type, context.RequestAborted)
                .ConfigureAwait(false);
            return body ?? throw AdminException.BadRequest("the body is null; a JSON object is expected");
        }
        catch (JsonException failure)
        {
            throw AdminException.BadRequest($"the body is not the expected JSON: {failure.Message}");
        }
    }
}
