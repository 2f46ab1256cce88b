using Divvy.Entities;

namespace Divvy.EntityFrameworkCore;

/// <summary>A change that the table lacks.</summary>
/// <param name="Change">The change.</param>
/// <param name="HadRow">The last change that the table has of this entity is a state.</param>
/// <param name="WasDeleted">That change is a deletion.</param>
internal readonly record struct NewerChange<TState>(EntityChange<TState> Change, bool HadRow, bool WasDeleted);
