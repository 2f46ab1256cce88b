namespace Divvy.Entities;

/// <summary>The feature of an HTTP request through which its endpoint's last filter runs the handler.</summary>
internal interface IKeyedExchange
{
    /// <summary>All other filters have let the request pass.</summary>
    ValueTask<object?> RunHandlerAsync(Func<ValueTask<object?>> handler);
}
