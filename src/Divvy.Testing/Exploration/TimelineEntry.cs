using System.Reflection;

namespace Divvy.Testing;

/// <summary>One line of the report of a failed run.</summary>
/// <param name="Text">What has happened.</param>
/// <param name="Method">The application's code that was involved, if any.</param>
/// <param name="IsFault">The explorer has caused it.</param>
internal sealed record TimelineEntry(string Text, MethodBase? Method, bool IsFault);
