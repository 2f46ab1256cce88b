namespace Divvy.Access.Roles;

/// <summary>A role in one namespace, <c>operate:game</c>, or with null in all of them, <c>operate</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Grant(AccessRole Role, string? Namespace = null)
{
    /// <summary>Parses grants separated by commas, semicolons or spaces. <c>none</c> means no grants.</summary>
    /// <exception cref="FormatException">A grant is invalid.</exception>
    public static IReadOnlyList<Grant> ParseAll(params IEnumerable<string?> lists) =>
    [
        .. lists.SelectMany(list => (list ?? "").Split([',', ';', ' ', '\t', '\r', '\n']))
            .Where(word => word.Length > 0 && !word.Equals("none", StringComparison.OrdinalIgnoreCase))
            .Select(Parse)
            .Distinct(),
    ];

    /// <summary>Whether it includes a role, unless roles are strict (<see cref="AccessOptions.StrictRoles"/>).
    /// </summary>
    public bool Includes(AccessRole role) => Includes(role, isStrict: false);

    internal bool Includes(AccessRole role, bool isStrict) => role switch
    {
        AccessRole.Monitor or AccessRole.View => true,
        AccessRole.Call when Role is AccessRole.View or AccessRole.Operate => !isStrict,
        AccessRole.Call => Role is AccessRole.Call or AccessRole.Host or AccessRole.Admin,
        _ => Role == role || Role == AccessRole.Admin,
    };

    public override string ToString() =>
        Role.ToString().ToLowerInvariant() + (Namespace is null ? "" : $":{Namespace}");

    private static Grant Parse(string text)
    {
        var parts = text.Split(':', 2);
        var space = parts is [_, not "*" and var name] ? name : null;
        return parts[0].All(char.IsAsciiLetter) && Enum.TryParse<AccessRole>(parts[0], ignoreCase: true, out var role)
            && space != "" && (space ?? "").All(one => char.IsAsciiLetterOrDigit(one) || "-_.:".Contains(one))
                ? new Grant(role, space)
                : throw new FormatException(
                    $"'{text}' is not a role: use monitor, call, operate, host or admin, for one namespace as in"
                        + " operate:game");
    }
}
