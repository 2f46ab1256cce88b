using System.Reflection;

namespace Divvy.Entities.Generator;

/// <summary>Finds the explanation of a diagnostic in the manual. The project file says where the manual is.</summary>
internal static class HelpLink
{
    private static readonly string page = typeof(HelpLink).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
        .Single(metadata => metadata.Key == "DiagnosticsPage").Value;

    public static string Of(string id) => $"{page}#{id.ToLowerInvariant()}";
}
