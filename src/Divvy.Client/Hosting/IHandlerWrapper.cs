namespace Divvy.Client.Hosting;

/// <summary>A handler that passes its calls on to other handlers.</summary>
internal interface IHandlerWrapper : IShardHandler
{
    IReadOnlyList<IShardHandler> Wrapped { get; }
}
