using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Divvy.Coordination.Admin;

namespace Divvy.Coordination.Tests.Admin;

public sealed class NamespaceSettingsTests
{
    [Fact]
    public void Numbers_Names_AreThoseOfTheApi()
    {
        var names = NamespaceSettings.Numbers.Select(setting => setting.Name).ToList();
        NumbersOf(AdminJson.Default.NamespaceCreate).ShouldBe(names);
        NumbersOf(AdminJson.Default.NamespaceChange).ShouldBe(names);
        names.ShouldBeSubsetOf(AdminJson.Default.NamespaceView.Properties.Select(property => property.Name));
    }

    [Fact]
    public void Change_OneNumber_ChangesItAndNoOther()
    {
        var before = NamespaceSettings.Create(new() { Name = "a", Layout = "ranges", Mode = "affinity", Standbys = 1, HealthMaxPauseMs = 3_000_000 });
        foreach (var setting in NamespaceSettings.Numbers)
        {
            var value = (int)setting.Get(before).GetValueOrDefault(setting.Least) + 1;
            var change = new JsonObject { [setting.Name] = value }.Deserialize(AdminJson.Default.NamespaceChange)!;

            var after = NamespaceSettings.Change(before, change);

            setting.Get(after).ShouldBe(value, setting.Name);
            NamespaceSettings.Numbers.Where(other => other.Get(after) != other.Get(before)).ShouldBe([setting]);
        }
    }

    private static IEnumerable<string> NumbersOf(JsonTypeInfo body) =>
        body.Properties.Where(property => property.PropertyType == typeof(int?) && property.Name != "shards").Select(property => property.Name);
}
