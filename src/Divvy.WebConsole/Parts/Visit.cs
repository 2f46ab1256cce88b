using Divvy.Access.Roles;
using Divvy.WebConsole.Verbs;

namespace Divvy.WebConsole.Parts;

/// <summary>What the components of one open page share. Used on its circuit alone.</summary>
internal sealed class Visit
{
    /// <summary>A verb's button was pressed.</summary>
    public event Func<Order, Task>? Asked;

    /// <summary>It is time to look again.</summary>
    public event Func<Task>? Ticked;

    /// <summary>Nobody, until the request's caller is known.</summary>
    public Caller Caller { get; set; } = new(Caller.AnonymousName, static () => null);

    /// <summary>How many orders were carried out.</summary>
    public int Deeds { get; set; }

    public Task AskAsync(Order order) => Asked?.Invoke(order) ?? Task.CompletedTask;

    public Task TickAsync() => Ticked?.Invoke() ?? Task.CompletedTask;
}
