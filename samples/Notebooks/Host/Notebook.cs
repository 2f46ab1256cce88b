using Divvy.Entities;
using Notebooks.Contracts;

namespace Notebooks.Host;

[ExpiresAfter("365d")]
public sealed class Notebook() : Entity<NotebookState>(() => new(LastAuthor: null)), INotebook
{
    private EntityList<Note> Notes => GetList<Note>("notes");

    public Task<long> AddAsync(string text)
    {
        State = State with { LastAuthor = CallContext.User };
        return Notes.AddAsync(new(CallContext.User, text));
    }

    public async Task<List<Note>> ReadAsync() => await Notes.Reverse().Take(100).Select(one => one.Value).ToListAsync();

    public void Erase() => DeleteEntity();
}

public sealed record NotebookState(string? LastAuthor);
