namespace Divvy.Client.Tunnels;

/// <summary>A few headers, in order. A name can occur more than once.</summary>
internal sealed class HeaderList(int capacity) : List<(string Name, string Value)>(capacity)
{
    public bool Has(string name)
    {
        foreach (var header in this)
        {
            if (header.Name.Equals(name, StringComparison.OrdinalIgnoreCase))
                return true;
        }
        return false;
    }
}
