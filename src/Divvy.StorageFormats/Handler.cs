using Google.Protobuf;

namespace Divvy.StorageFormats;

internal sealed partial class Handler
{
    /// <summary>The message that runs the handler. It has the arguments that the handler does not take yet as optional
    /// ones, because a later version may.</summary>
    /// <param name="outcome">The result or failure; null: the effect has no result.</param>
    /// <param name="ended">The message or effect that has this outcome.</param>
    /// <param name="fits">Whether a message can be stored. If not, it lacks the optional arguments.</param>
    public Message ToMessage(ByteString? outcome, Message ended, Func<Message, bool> fits)
    {
        var whole = ToMessage(outcome, ended, int.MaxValue);
        return fits(whole) ? whole : ToMessage(outcome, ended, ArgumentCount);
    }

    private Message ToMessage(ByteString? outcome, Message ended, int count)
    {
        var arguments = outcome is null ? ended.Invocation.Arguments : ended.Invocation.Arguments.Prepend(outcome);
        var invocation = new Invocation { Method = Method, Arguments = { arguments.Take(count) } };
        invocation.DefaultArguments = Math.Max(0, invocation.Arguments.Count - ArgumentCount);
        invocation.Context = ended.Invocation.Context;
        var offset = outcome is null ? 0 : 1;
        for (var index = offset; index < invocation.Arguments.Count; index++)
        {
            if (ended.Invocation.FindWhole(index - offset) is { } whole)
                invocation.SetWhole(index, whole);
        }

        return new()
        {
            Invocation = invocation,
            Position = ended.Position,
            Trace = ended.Trace,
            Incarnation = ended.StartedIn,
            IsOutcome = true,
        };
    }
}
