namespace Divvy.Coordination.Admin;

/// <summary>Which stored values get the form that the running build writes.</summary>
/// <param name="Type">Only the values that hold this type; empty: all.</param>
/// <param name="Values">The type of the <c>ShardStore</c> values with each name, in which <c>*</c> is any text.</param>
internal sealed record ShapesRewrite(string Type, Dictionary<string, string> Values);
