using System.Text;

namespace Divvy.Rpc.Tests;

public sealed class ValueContentTests
{
    [Theory]
    [InlineData("12:", "", 12, true)]
    [InlineData("9223372036854775807:", "", long.MaxValue, true)]
    [InlineData("12:", "", 2, false)]
    [InlineData("12:", "", 13, false)]
    [InlineData("12:", "more", 12, false)]
    [InlineData("", "", 0, false)]
    public void Find_ReturnsOnlyAnArrayThatIsExactlyTheContent(string before, string after, long expiresMs, bool isFound)
    {
        var array = Encoding.ASCII.GetBytes(before + new string('x', ValueContent.MinSharedBytes) + after);
        var value = array.AsMemory(before.Length, ValueContent.MinSharedBytes);

        ValueContent.Find(value, expiresMs).ShouldBeSameAs(isFound ? array : null);
        ValueContent.Create(value.Span, expiresMs).SequenceEqual(array).ShouldBe(isFound);
    }
}
