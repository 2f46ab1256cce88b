using System.Reflection;
using System.Xml.Linq;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;

namespace Divvy.Coordination.Tests.Admin;

/// <summary>Describes the API's types and properties with their XML comments.</summary>
internal sealed class SchemaComments : IOpenApiSchemaTransformer
{
    private readonly ILookup<string, XElement> summaries = Directory.GetFiles(AppContext.BaseDirectory, "Divvy.*.xml")
        .SelectMany(file => XDocument.Load(file, LoadOptions.PreserveWhitespace).Descendants("member").Elements("summary"))
        .ToLookup(summary => summary.Parent!.Attribute("name")!.Value);

    public Task TransformAsync(OpenApiSchema schema, OpenApiSchemaTransformerContext context, CancellationToken cancellationToken)
    {
        schema.Description = Find($"T:{context.JsonTypeInfo.Type}");
        if (context.JsonPropertyInfo?.AttributeProvider is not MemberInfo member || Find($"P:{member.DeclaringType}.{member.Name}") is not { } text)
            return Task.CompletedTask;
        // A named schema is shared, so the property's text belongs on the reference to it.
        if (schema.Metadata?.TryGetValue("x-schema-id", out var id) == true && id is string { Length: > 0 })
            schema.Metadata["x-ref-description"] = text;
        else
            schema.Description = text;
        return Task.CompletedTask;
    }

    private static string TextOf(XNode node) => node switch
    {
        XElement { FirstAttribute: { } link } => $"`{link.Value.Split('(')[0].Split('.')[^1]}`",
        XElement code => $"`{code.Value}`",
        _ => ((XText)node).Value,
    };

    private string? Find(string name) => summaries[name].FirstOrDefault() is { } summary
        ? string.Join(' ', string.Concat(summary.Nodes().Select(TextOf)).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))
        : null;
}
