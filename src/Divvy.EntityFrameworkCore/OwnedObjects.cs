using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace Divvy.EntityFrameworkCore;

/// <summary>Finds an owned object that two rows of a batch share. Entity Framework would give it to one of them, and
/// write nulls for the other.</summary>
internal sealed class OwnedObjects(DbContext context)
{
    private readonly Dictionary<INavigation, HashSet<object>> seen = [];

    /// <exception cref="InvalidOperationException">An earlier row, or another child of this one, has one of its owned
    /// objects.</exception>
    public void Note(object row)
    {
        foreach (var (navigation, child) in ChildRows.DescendantsOf(context, row))
        {
            if (!navigation.ForeignKey.IsOwnership)
                continue;
            seen.TryAdd(navigation, new(ReferenceEqualityComparer.Instance));
            if (seen[navigation].Add(child))
                continue;
            throw new InvalidOperationException(
                $"Two rows have the same object in {navigation.DeclaringType.DisplayName()}.{navigation.Name}, but an"
                    + " owned object belongs to one row. Create one for each row, or map it as a complex type.");
        }
    }
}
