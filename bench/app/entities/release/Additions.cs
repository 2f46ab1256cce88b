/// <summary>The last release has no keys at entities, and no waits.</summary>
internal static class Additions
{
    public static void Register(IServiceCollection services)
    {
    }

    public static void Map(WebApplication app)
    {
    }
}
