using Divvy.Client.Calls;
using Divvy.Client.Calls.Json;

namespace Divvy.Entities;

/// <summary>Serializes a state that no method has touched yet. It can have members that cannot be written until a
/// method sets them, such as an immutable array or a strongly typed identifier that is new.</summary>
internal static class NewStates
{
    /// <summary>Stands for such a state that cannot be written. It is never stored, and it is not JSON.</summary>
    public static readonly byte[] Incomplete = [0];

    /// <summary>Null: the class has no state.</summary>
    public static byte[]? Save(EntityContext context, Entity holder)
    {
        try
        {
            return context.Save(holder);
        }
        catch (NotSupportedException failure)
            when (context.Store.Serializer is JsonCallSerializer && !WriteFailure.IsOfClass(failure))
        {
            return Incomplete;
        }
    }
}
