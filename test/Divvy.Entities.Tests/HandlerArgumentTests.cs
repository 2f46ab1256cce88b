using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Entities.Tests;

public sealed class HandlerArgumentTests
{
    [Theory]
    [InlineData(true, "failure 5")]
    [InlineData(false, "failure")]
    public void Call_OfAHandler_HasTheArgumentsThatALaterVersionMayTake_IfTheyFit(bool fits, string expected)
    {
        var work = new Message { Invocation = new() { Arguments = { ByteString.CopyFromUtf8("5") } } };

        var call = new Handler { ArgumentCount = 1 }.ToMessage(ByteString.CopyFromUtf8("failure"), work, _ => fits);

        string.Join(' ', call.Invocation.Arguments.Select(one => one.ToStringUtf8())).ShouldBe(expected);
        call.Invocation.RequiredArguments.ShouldBe(1);
    }
}
