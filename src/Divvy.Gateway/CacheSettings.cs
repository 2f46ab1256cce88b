namespace Divvy.Gateway;

/// <summary>The current cache settings. They can be replaced as a whole while requests run.</summary>
/// <param name="Mode">Which reads are served from the cache.</param>
/// <param name="TimeToLive">How long a response is cached, unless its headers specify less.</param>
public sealed record CacheSettings(CacheMode Mode, TimeSpan TimeToLive)
{
    internal string ModeName => Mode switch
    {
        CacheMode.On => "on",
        CacheMode.Off => "off",
        _ => "auto",
    };
}
