using System.Net;
using Divvy.Access;
using Divvy.Access.Roles;
using Divvy.Ownership.Layout;
using Divvy.Store;
using Microsoft.Extensions.Logging;

namespace Divvy.Server;

/// <summary>Who may use those parts of a server that are no endpoints of its own.</summary>
internal sealed class ServerAccess(AccessControl control, ShardServerOptions settings, EmbeddedStore? store)
{
    /// <summary>Open to everybody. An entry that ends with a slash or a dot is a prefix.</summary>
    public static readonly IReadOnlyList<string> OpenPaths =
    [
        "/metrics", "/health", "/livez", "/readyz", "/version",
        "/livez/", "/readyz/", "/grpc.health.", "/grpc.reflection.",
    ];

    private static readonly AccessRule ofStore = new(AccessRole.Admin) { IsForPrograms = true, EndsWithRole = true };
    private static readonly AccessRule ofOpenStore = AccessRule.Anybody with { IsForPrograms = true };
    private static readonly string[] storePaths =
        ["/etcdserverpb.", "/v3lockpb.", "/v3electionpb.", "/v3/", "/v3beta/"];

    /// <exception cref="ShardServerException">A setting or the users file is wrong.</exception>
    public static AccessControl Load(AccessOptions options, ILoggerFactory loggers)
    {
        try
        {
            return new AccessControl(options, TimeProvider.System, loggers.CreateLogger<AccessControl>().Escaped());
        }
        catch (InvalidOperationException failure)
        {
            var problem = failure.InnerException is IOException ? ServerProblem.NotFound : ServerProblem.Setting;
            throw new ShardServerException(problem, failure.Message, failure, nameof(ShardServerOptions.Access));
        }
    }

    public static RoleReport ReportRoles(AccessControl control) =>
        new(control.FindLegacyCallers(AccessRole.View).Count, control.FindLegacyCallers(AccessRole.Operate).Count);

    public AccessRule? RuleOf(string path, int port)
    {
        // Whoever writes to the store can do all that an admin can.
        if (storePaths.Any(Begins))
        {
            var isGuarded = control.HasUsers || port == settings.OperatorsPort;
            return isGuarded && store is { HasAuth: false } ? ofStore : ofOpenStore;
        }
        if (OpenPaths.Any(open => open[^1] is '/' or '.' ? Begins(open) : path == open))
            return AccessRule.Anybody;
        return Begins("/divvy.v1.") ? AccessRule.ViewAny : null;

        bool Begins(string start) => path.StartsWith(start, StringComparison.Ordinal);
    }

    /// <summary>Says what is open, and who is kept out.</summary>
    public void Describe(ILogger logger, bool hasPeerSecret = false)
    {
        foreach (var clause in settings.Etcd is null ? OpenPorts.FindOfStore(settings.Store, hasPeerSecret) : [])
            logger.HasWarning(clause);
        foreach (var clause in settings.EmptySettings)
            logger.HasWarning(clause);
        var exposed = settings.Ports.Where(port => !IPAddress.IsLoopback(port.Address.Address)).ToList();
        var reached = exposed.Where(port => port.Tls?.AuthorityPath is null).Select(port => port.Address).ToList();
        if (control.Anonymous.Count > 0)
            logger.OpenToAnybody(string.Join(", ", control.Anonymous));
        control.WarnOfViewRole();
        if (control.HasUsers)
        {
            if (exposed.Count > 0 && !settings.Access.StrictRoles)
                logger.RolesAreNotStrict();
            foreach (var (address, _) in exposed.Where(port => port.Tls is null))
                logger.TokensInClear(address.ToString());
            return;
        }
        var certified = settings.Ports.Any(port => port.Tls?.AuthorityPath is not null);
        logger.OpenOnLoopback(certified ? " or with a client certificate" : "");
        if (reached.Count > 0 && control.Anonymous.Count == 0)
            logger.ClosedBeyondLoopback(string.Join(" and ", reached));
        if (store is not null && reached.FindAll(address => address.Port != settings.OperatorsPort) is [_, ..] open)
            logger.StoreIsOpen(string.Join(" and ", open));
    }
}
