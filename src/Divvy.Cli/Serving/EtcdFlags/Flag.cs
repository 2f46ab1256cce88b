namespace Divvy.Cli.Serving.EtcdFlags;

/// <summary>A flag of etcd, without its dashes, and what becomes of it.</summary>
internal abstract record Flag(string Name)
{
    /// <summary>It is true when it stands alone, and takes a value only after <c>=</c>.</summary>
    public bool IsSwitch { get; init; }

    public string Variable => $"ETCD_{Name.ToUpperInvariant().Replace('-', '_')}";
}

/// <summary>One that sets an option of <c>divvy server</c>.</summary>
/// <param name="Name">etcd's name.</param>
/// <param name="Option">The option's.</param>
/// <param name="Convert">The option's value for the flag's; null from it: the default.</param>
internal sealed record TakenFlag(string Name, string Option, Func<string, string?>? Convert = null) : Flag(Name);

/// <summary>One that tunes what this store has not, or always does: a server runs without it, and says so.</summary>
internal sealed record IdleFlag(string Name, string Why) : Flag(Name);

/// <summary>One that a server must not run without, unless it has the value that asks for nothing.</summary>
internal sealed record RefusedFlag(string Name, string Why, string Harmless = "") : Flag(Name);
