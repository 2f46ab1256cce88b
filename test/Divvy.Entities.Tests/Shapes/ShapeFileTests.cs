using Divvy.StorageFormats.Shapes;
using static Divvy.Entities.Tests.Shapes.Builds;

namespace Divvy.Entities.Tests.Shapes;

public sealed class ShapeFileTests
{
    private static readonly ShapeSet rich = Of<Rich>(store => Revert(store.Drop("Old").AcceptChange("12345678")));

    [Fact]
    public void Parse_WithAByteOrderMarkAndCarriageReturns_KeepsTheFingerprint() =>
        ShapeRecord.FingerprintOf(ShapeFile.Parse("\uFEFF" + ShapeFile.Write(rich).ReplaceLineEndings("\r\n"))).ShouldBe(ShapeRecord.FingerprintOf(rich));

    [Fact]
    public void Write_GivesEachPlaceAndMemberALine() => ShapeFile.Write(Of<MidpointRounding>()).ShouldStartWith("""
        {
          "version": 2,
          "places": [
            { "kind": "State", "owner": "Cart", "type": "System.MidpointRounding" }
          ],
          "types": [
            { "name": "System.MidpointRounding", "kind": "Enum", "form": "Int32", "members": [
              { "name": "ToEven" },
              { "name": "AwayFromZero", "number": "1" },
        """.ReplaceLineEndings("\n"));

    [Theory]
    [InlineData("", "JSON")]
    [InlineData("{}", "version")]
    [InlineData("{'version':3}", "has version 3")]
    [InlineData("{\n<<<<<<< HEAD\n}", "Line 2 is the marker of a merge conflict")]
    [InlineData("{'version':1,'types':[],'types':[]}", "types")]
    [InlineData("{'version':1,'plaecs':[]}", "plaecs")]
    [InlineData("{'version':1,'beforeMigrations':[null]}", "not an object")]
    [InlineData("{'version':1,'places':[{'kind':'77'}]}", "$.places[0] has the unknown kind '77'")]
    [InlineData("{'version':1,'places':[{'kind':'State','owner':'A'},{'kind':'State','owner':'A'}]}", "the state of A twice")]
    [InlineData("{'version':1,'places':[{'kind':'State','owner':'A','type':'T'}]}", "lacks the type 'T' of the state of A")]
    [InlineData("{'version':1,'types':[{'name':'T','kind':'Any'},{'name':'T','kind':'Any'}]}", "the type T twice")]
    [InlineData("{'version':1,'types':[{'name':'T','kind':'List'}]}", "to which T refers")]
    [InlineData("{'version':1,'types':[{'name':'T','kind':'Any','writtenAs':'U'}]}", "not a former type")]
    [InlineData("{'version':1,'types':[{'name':'T','kind':'Enum','members':[{'name':'M'},{'name':'M'}]}]}", "lists 'M' twice")]
    public void Parse_OfADamagedFile_NamesTheCause(string text, string cause) =>
        Should.Throw<InvalidDataException>(() => ShapeFile.Parse(text.Replace('\'', '"'))).Message.ShouldContain(cause);

    [Fact]
    public void Parse_OfRandomDamage_RejectsItOrGivesShapesThatCanBeCompared()
    {
        var random = new Random(73);
        var whole = ShapeFile.Write(ShapeSnapshot.Of(rich));
        string[] junk = ["", "null", "[]", "{}", "1e999", "\\ud800", "\ud800", "-1", "true", "Nullable", "List"];
        var parsed = 0;
        for (var round = 0; round < 3000; round++)
        {
            var separator = "\"\"\n "[round % 4];
            var parts = whole.Split(separator);
            var source = random.Next(3) == 0 ? junk : parts;
            parts[random.Next(parts.Length)] = source[random.Next(source.Length)];
            ShapeSnapshot snapshot;
            try
            {
                snapshot = ShapeFile.ParseSnapshot(string.Join(separator, parts));
            }
            catch (InvalidDataException)
            {
                continue;
            }
            parsed++;
            snapshot.FindChanges(rich, isRolling: true);
            ShapeFile.Parse(ShapeFile.Write(snapshot.With(rich))).ShouldBe(rich);
        }
        parsed.ShouldBeInRange(100, 1500);
    }
}
