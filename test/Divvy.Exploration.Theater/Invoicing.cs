using Divvy.Entities;

namespace Divvy.Exploration.Theater;

/// <summary>Writes an invoice and its line into a database, without a transaction.</summary>
public sealed class Invoicing(Outside outside) : Effect
{
    public void Write()
    {
        if (!outside.Insert("invoice", Id) && outside.Has(Mistake.SecondWriteSkipped)) // SecondWriteSkipped
            return;
        outside.Insert("line", Id);
    }

    public void WriteOrUndo()
    {
        if (!outside.Insert("invoice", Id)) // UndoInCatch
            return;
        try
        {
            outside.Insert("line", Id);
        }
        catch (IOException)
        {
            outside.Delete("invoice", Id);
            throw;
        }
    }
}
