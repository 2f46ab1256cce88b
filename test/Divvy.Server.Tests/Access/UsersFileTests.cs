using System.Text;
using Divvy.Access.Text;
using Divvy.Access.Users;
using Divvy.TestKit;

namespace Divvy.Server.Tests.Access;

public sealed class UsersFileTests
{
    private const string Typed = """
        // The night shift.
        { "Users": [ { "name": "Zoë", "roles": ["Operate:a:b", "view:*"], "tokens": [], }, ],
          "issuers": [ { "issuer": "https://login.example", "audience": "divvy", "roles": { "a": ["view"] } } ] }
        """;

    [Theory]
    [InlineData("utf-8", true)]
    [InlineData("utf-16", true)]
    [InlineData("utf-16BE", true)]
    [InlineData("latin1", false)]
    public void Read_AsEditorsSaveIt_IsTheSameOrSaysWhyNot(string encoding, bool isRead)
    {
        using var folder = new TempDirectory();
        File.WriteAllText(folder.File("users"), Typed.ReplaceLineEndings("\r\n"), Encoding.GetEncoding(encoding));

        if (isRead)
            UsersFile.Read(folder.File("users")).Users.Single().Name.ShouldBe("Zoë");
        else
            Should.Throw<InvalidOperationException>(() => UsersFile.Read(folder.File("users"))).Message.ShouldContain("UTF-8");
    }

    [Theory]
    [InlineData("\"tokens\": []", "\"tokens\": [\"topsecret\"]", "64 hex digits")]
    [InlineData("\"tokens\": []", "\"tokens\": topsecret", "line 2: this is not JSON")]
    [InlineData("tokens", "token", "line 2: $.Users[0].token is unknown")]
    [InlineData("view:*", "admin:", "'admin:' is not a role")]
    [InlineData("view:*", "3", "'3' is not a role")]
    [InlineData("}, ],", "}, {\"name\": \"Zoë\"} ],", "the name Zoë is there twice")]
    [InlineData("https", "http", "not an https URL")]
    public void Parse_Mistake_IsNamedWithoutAnySecret(string right, string wrong, string expected)
    {
        var message = Should.Throw<FormatException>(() => UsersFile.Parse(Typed.Replace(right, wrong))).Message;

        message.ShouldContain(expected);
        message.ShouldNotContain("topsecret");
    }

    [Fact]
    public void Parse_Damaged_IsRefusedOrWrittenBackTheSame()
    {
        var dice = new Random(20);
        string[] pieces = ["", "null", "null,", "[]", "{},", "\"", ":", "\\ud800", "1", " "];
        for (var round = 0; round < 3000; round++)
        {
            var at = dice.Next(Typed.Length - 9);
            var text = Typed[..at] + pieces[dice.Next(pieces.Length)] + Typed[(at + dice.Next(9))..];
            string? json = null;
            Record.Exception(() => json = UsersFile.Parse(text).ToJson())?.ShouldBeOfType<FormatException>(text);
            json?.ShouldBe(UsersFile.Parse(json).ToJson());
        }
    }

    [Theory]
    [InlineData(" =1+1", "\"' =1+1\"")]
    [InlineData("a\",\r\u200fש", "\"a\"\",\\u000d\\u200fש\"")]
    public void CsvField_UsersText_StaysText(string text, string expected) => SafeText.CsvField(text).ShouldBe(expected);
}
