using Divvy.Commands.Admin;
using Divvy.Commands.Output;
using Divvy.Server;

namespace Divvy.Cli.Serving;

/// <summary>What a server that cannot run is on the command line: an exit code, and the options that say
/// otherwise.</summary>
internal static class ServerFailures
{
    private static readonly Dictionary<string, string> options = new(StringComparer.Ordinal)
    {
        [nameof(ShardServerOptions.Listen)] = "--listen",
        [nameof(ShardServerOptions.Http)] = "--http",
        [nameof(ShardServerOptions.Access)] = "--users, --anonymous",
        [nameof(ShardServerOptions.Namespace)] = "--namespace",
        [nameof(ShardServerOptions.EtcdUser)] = "--etcd-user",
        [nameof(ShardServerOptions.EtcdPassword)] = EtcdLogin.PasswordVariable,
        [nameof(ShardServerOptions.EtcdPasswordFile)] = "--etcd-password-file",
        [nameof(ServerStoreOptions.DataDirectory)] = "--data-dir",
        [nameof(ServerStoreOptions.Peers)] = "--peers",
        [nameof(ServerStoreOptions.Join)] = "--join",
        [nameof(ServerStoreOptions.PeerUrls)] = "--peer-url",
        [nameof(ServerStoreOptions.PeerListen)] = "--peer-listen",
        [nameof(ServerStoreOptions.PeerSecretFile)] = "--peer-secret-file",
        [nameof(ServerStoreOptions.Tokens)] = "--auth-token",
        [nameof(ServerStoreOptions.MetricsListen)] = "--metrics-listen",
        [nameof(ServerStoreOptions.Failpoints)] = "--failpoints",
        [nameof(ServerStoreOptions.FailpointPresets)] = StoreOptions.PresetsVariable,
    };

    public static CommandException ToCommand(ShardServerException failure) => ToCommand(failure, options);

    /// <summary>For a command with other <paramref name="names"/> of the settings.</summary>
    public static CommandException ToCommand(ShardServerException failure, Dictionary<string, string> names) => new(
        failure.Problem switch
        {
            ServerProblem.Setting => ExitCode.Usage,
            ServerProblem.NotFound => ExitCode.NotFound,
            ServerProblem.InUse => ExitCode.Conflict,
            ServerProblem.Unreachable => ExitCode.Unreachable,
            _ => ExitCode.Failed,
        },
        !failure.Settings.Any(names.ContainsKey)
            ? failure.Message
            : $"{failure.Message.TrimEnd('.')}"
                + $" (see {string.Join(", ", failure.Settings.Where(names.ContainsKey).Select(name => names[name]))})",
        failure);
}
