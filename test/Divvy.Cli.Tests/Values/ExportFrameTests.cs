using System.Text;
using Divvy.Cli.Values;
using Divvy.Commands.Output;

namespace Divvy.Cli.Tests.Values;

public sealed class ExportFrameTests
{
    private const string Begin = "{\"export\":\"begin\"}\n";
    private const string One = "{\"key\":\"export\",\"value\":{\"export\":\"end\"}}\n";
    private const string End = "{\"export\":\"end\",\"values\":2}\n";
    private const string Whole = Begin + One + One + End;

    [Fact]
    public void Export_CutAtAnyByte_IsRejected()
    {
        for (var length = 1; length < Whole.Length - 1; length++)
            Should.Throw<CommandException>(() => Read(Whole[..length])).Code.ShouldBe(ExitCode.Usage);
    }

    [Theory]
    [InlineData(Whole + Whole, "doubled or joined")]
    [InlineData(Begin + One + Whole, "doubled or joined")]
    [InlineData(One + Whole, "doubled or joined")]
    [InlineData(Whole + One, "follows the end")]
    [InlineData(Whole + End, "a second time")]
    [InlineData(One + One + End, "lacks its beginning")]
    [InlineData(Begin + One + End, "had 2 values, but this file has 1")]
    [InlineData(Begin + One + One + One + End, "this file has 3")]
    [InlineData(Begin + "{\"export\":\"end\"}", "lacks the number")]
    [InlineData("{\"export\":1}", "neither")]
    public void Export_ThatIsNotOneWhole_IsRejectedWithTheCause(string text, string cause) =>
        Should.Throw<CommandException>(() => Read(text)).Message.ShouldContain(cause);

    [Fact]
    public void Export_AsPeopleSaveIt_IsStillConfirmed()
    {
        string[] texts =
        [
            Whole, Whole.TrimEnd(), $"\uFEFF{Whole.Replace("\n", " \r\n\r\n")}\u001a", Whole.Replace(End, " { \"values\": 2, \"export\": \"end\" }"),
        ];
        foreach (var file in texts.SelectMany(text => new[] { Read(text), Read(text, Encoding.Unicode) }))
            (file.IsConfirmed, file.Count).ShouldBe((true, 2));
        Read(One).IsConfirmed.ShouldBeFalse();
    }

    private static ImportFile Read(string text, Encoding? encoding = null) =>
        new(new MemoryStream((encoding ?? Encoding.UTF8).GetBytes(text)), "file", null);
}
