using System.Collections;
using System.Globalization;

namespace Divvy;

// The state of a log entry with its text escaped. Some providers render the message themselves from the template and
// the values, so the values are escaped too. Those that need no escaping keep their types.
[Microsoft.CodeAnalysis.Embedded]
internal sealed class EscapedState(string message, object? state) : IReadOnlyList<KeyValuePair<string, object?>>
{
    private readonly List<KeyValuePair<string, object?>> values =
    [
        .. from pair in state as IEnumerable<KeyValuePair<string, object?>> ?? []
           select KeyValuePair.Create(pair.Key, Escape(pair.Value)),
    ];

    public int Count => values.Count;

    public KeyValuePair<string, object?> this[int index] => values[index];

    public static string Format(EscapedState state, Exception? exception) => state.ToString();

    public IEnumerator<KeyValuePair<string, object?>> GetEnumerator() => values.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public override string ToString() => LogText.Escape(message);

    private static object? Escape(object? value)
    {
        if (value is IEnumerable items and not string)
            return items.Cast<object?>().Select(Escape).ToArray();
        var text = Convert.ToString(value, CultureInfo.InvariantCulture) ?? "";
        return LogText.NeedsEscaping(text) ? LogText.Escape(text) : value;
    }
}
