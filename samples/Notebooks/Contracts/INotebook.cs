using Divvy.Entities;

namespace Notebooks.Contracts;

/// <summary>A notebook of a tenant. Its key is <c>TENANT/ID</c>.</summary>
public interface INotebook : IEntityContract
{
    /// <summary>Returns the position of the note.</summary>
    Task<long> AddAsync(string text);

    /// <summary>The last 100 notes, the newest first.</summary>
    [ReadOnly]
    Task<List<Note>> ReadAsync();

    void Erase();
}

public sealed record Note(string? Author, string Text);
