namespace Divvy.Rpc;

/// <summary>The steps of docs/start/production.md that an instance can report as missing. These are sent.</summary>
internal static class Omissions
{
    public const string Development = "development";
    public const string OlderPeers = "older-peers";
    public const string NoProbe = "no-probe";
    public const string LenientProbe = "lenient-probe";
    public const string NoSecret = "no-secret";
    public const string NoDataDirectory = "no-data-directory";
    public const string DataInMemory = "data-in-memory";
    public const string NoListOfPeers = "no-list-of-peers";
    public const string NoDurability = "no-durability";
    public const string NoUsers = "no-users";
    public const string LooseRoles = "loose-roles";
}
