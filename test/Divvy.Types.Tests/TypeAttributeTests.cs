using System.Text.Json.Serialization;
using Divvy.Client.Storage;

namespace Divvy.Types.Tests;

/// <summary>Attributes of a type that apply to all its members.</summary>
public sealed class TypeAttributeTests
{
    private readonly Cluster cluster = new();

    [Fact]
    public void DefaultsThatATypeOmits_AreStored()
    {
        var version = cluster.Deploy<Account>();

        version.Read(version.Write(new() { IsActive = false })).IsActive.ShouldBeFalse();
    }

    [Fact]
    public void NamingPolicy_AppliesToRemovedMembers()
    {
        var stored = cluster.Deploy<Person>().Write(new("Ann", "Lee"));

        var rewritten = cluster.Deploy<FirstNameOnly>().Rewrite(stored);

        rewritten.ShouldContain("first_name");
        rewritten.ShouldNotContain("Lee");
    }

    [Fact]
    public void NamingPolicy_ThatIsAdded_RenamesTheMembers()
    {
        cluster.Deploy<PlainPerson>();

        cluster.Reject<Person>().Cause.ShouldContain("Name", Case.Insensitive);
    }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public sealed class Account
    {
        public bool IsActive { get; set; } = true;
    }

    public sealed record PlainPerson(string FirstName, string LastName);

    [JsonNamingPolicy(JsonKnownNamingPolicy.SnakeCaseLower)]
    public sealed record Person(string FirstName, string LastName);

    [JsonNamingPolicy(JsonKnownNamingPolicy.SnakeCaseLower)]
    [RemovedMembers("LastName")]
    public sealed record FirstNameOnly(string FirstName);
}
