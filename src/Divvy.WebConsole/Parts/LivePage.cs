using Divvy.WebConsole.Boards;
using Microsoft.AspNetCore.Components;

namespace Divvy.WebConsole.Parts;

/// <summary>A page that shows live cluster state. It reloads when its URL changes and on each shell tick, always
/// as the caller, so revoking a role also hides the data.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class LivePage : ComponentBase, IDisposable
{
    /// <summary>The first paint waits no longer for a large plan or a slow store.</summary>
    private static readonly TimeSpan FirstPaint = TimeSpan.FromMilliseconds(100);

    private Task reading = Task.CompletedTask;
    private string? loadedName;
    private bool hasRead;

    [SupplyParameterFromQuery]
    public string? Ns { get; set; }

    /// <summary>Why there is nothing to show.</summary>
    internal string? Problem { get; private set; }

    /// <summary>What was read is of the namespace that is asked for.</summary>
    internal bool IsLoaded => hasRead && loadedName == Name;

    [Inject]
    private protected ClusterBoard Cluster { get; set; } = null!;

    [Inject]
    private protected Visit Visit { get; set; } = null!;

    /// <summary>The namespace: the one in the address, or the caller's first.</summary>
    private protected string? Name { get; private set; }

    private protected NamespaceBoard Board => Cluster.Open(Visit.Caller, Name);

    public void Dispose() => Visit.Ticked -= RefreshAsync;

    protected override void OnInitialized() => Visit.Ticked += RefreshAsync;

    protected override Task OnParametersSetAsync() =>
        RendererInfo.IsInteractive ? RefreshAsync() : Task.WhenAny(RefreshAsync(), Task.Delay(FirstPaint)).Unwrap();

    private protected abstract Task LoadAsync();

    private Task RefreshAsync()
    {
        Name = string.IsNullOrEmpty(Ns) ? Cluster.NamesFor(Visit.Caller).FirstOrDefault() : Ns;
        return reading = ReadAfterAsync(reading);
    }

    /// <summary>One after the other, or a slow answer could take the place of a newer one.</summary>
    private async Task ReadAfterAsync(Task earlier)
    {
        await earlier;
        var name = Name;
        try
        {
            await LoadAsync();
            Problem = null;
        }
        catch (Exception failure) when (Failures.Describe(failure) is var (_, text))
        {
            Problem = text;
        }
        (hasRead, loadedName) = (true, name);
        if (RendererInfo.IsInteractive)
            StateHasChanged();
    }
}
