using Divvy.Client.Calls;

namespace Divvy.Client.Tests.Calls;

/// <summary>Adds to a counter; answers what it is then.</summary>
[ShardCall("add")]
internal sealed record Add(long Amount);

/// <summary>The same for callers that do not mind if it is done twice.</summary>
[ShardCall("add-again", IsIdempotent = true)]
internal sealed record AddAgain(long Amount);

/// <summary>Does what the test says.</summary>
internal sealed record Work(string What, int Size = 0);

/// <summary>Nobody answers it.</summary>
internal sealed record Unheard;
