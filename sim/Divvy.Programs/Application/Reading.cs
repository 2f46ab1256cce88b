using Divvy.Programs.Recording;

namespace Divvy.Programs.Application;

/// <summary>The reply of a read. Its padding takes space in the caller's journal.</summary>
public sealed record Reading(EntityView View, string Padding);
