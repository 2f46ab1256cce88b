namespace Divvy.Commands.Admin;

/// <summary>The login for an external etcd, as the environment has it. No flag takes the password, because other users
/// of a machine can read command lines.</summary>
/// <param name="variable">Reads an environment variable.</param>
internal sealed class EtcdLogin(Func<string, string?> variable)
{
    public const string UserVariable = "DIVVY_ETCD_USER";
    public const string PasswordVariable = "DIVVY_ETCD_PASSWORD";
    public const string PasswordFileVariable = "DIVVY_ETCD_PASSWORD_FILE";

    public string? User => Read(UserVariable);

    public string? Password => Read(PasswordVariable);

    public string? PasswordFile => Read(PasswordFileVariable);

    private string? Read(string name) => variable(name) is { Length: > 0 } value ? value : null;
}
