using Divvy.Store.Disk;
using Divvy.TestKit;

namespace Divvy.Store.Tests.Disk;

public sealed class DirectFileTests
{
    [Theory]
    [InlineData(1, 100)]
    [InlineData(2, 10_000)]
    [InlineData(3, 1_500_000)]
    public void Write_PiecesOfAnySize_AreInTheFileAfterEachFlush(int seed, int largest)
    {
        using var folder = new TempDirectory();
        using var disk = new PhysicalDisk(folder.Path) { WritesDirectly = true };
        using var file = disk.CreateSequential("f");
        using var expected = new MemoryStream();
        var dice = new Random(seed);
        for (var count = 1; count <= 12; count++)
        {
            var piece = new byte[dice.Next(largest)];
            dice.NextBytes(piece);
            file.Write(expected.Length, piece);
            expected.Write(piece);
            if (count % 3 != 0)
                continue;
            file.Flush();
            File.ReadAllBytes(folder.File("f")).AsSpan().SequenceEqual(expected.ToArray()).ShouldBeTrue();
        }
    }
}
