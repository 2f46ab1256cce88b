using Divvy.Access.Roles;
using Divvy.Coordination.Admin;
using Divvy.Coordination.Layout;

namespace Divvy.WebConsole.Verbs;

/// <summary>A verb of the admin API in the console: who may use it, what it asks, what would follow, and the deed.
/// </summary>
internal sealed record Verb(
    string Title, AccessRule Rule, Func<Scene, Outlook> Foresee, Func<AdminServices, Order, CancellationToken, Task> Do)
{
    public static readonly Verb Cordon =
        new("Cordon", AdminRules.Cordon, InstanceConsequences.Cordon, Say(OperatorStatus.Cordoned));

    public static readonly Verb Drain =
        new("Drain", AdminRules.Drain, InstanceConsequences.Drain, Say(OperatorStatus.Draining));

    public static readonly Verb Uncordon =
        new("Uncordon", AdminRules.Uncordon, InstanceConsequences.Uncordon, Say(null));

    public static readonly Verb Move = new(
        "Move", AdminRules.Move, ShardConsequences.Move,
        (admin, order, cancel) => new ShardAdmin(admin).MoveAsync(order.Namespace!, order.Target, order["to"], cancel))
    {
        Form = (_, scene) => [Instances("to", scene)],
    };

    public static readonly Verb Pin = new(
        "Pin", AdminRules.Pin, ShardConsequences.Pin,
        (admin, order, cancel) =>
            new ShardAdmin(admin).PinAsync(order.Namespace!, order.Target, order["instance"], cancel))
    {
        Form = (_, scene) => [Instances("instance", scene)],
    };

    public static readonly Verb Unpin = new(
        "Unpin", AdminRules.Unpin, ShardConsequences.Unpin,
        (admin, order, cancel) => new ShardAdmin(admin).UnpinAsync(order.Namespace!, order.Target, cancel));

    public static readonly Verb Split = new(
        "Split", AdminRules.Split, ShardConsequences.Split,
        (admin, order, cancel) => new RangeAdmin(admin).SplitAsync(order.Namespace!, order.Target, order["at"], cancel))
    {
        Form = (_, _) => [new("at", "At the hash", "where the load is halved")],
    };

    public static readonly Verb Merge = new(
        "Merge", AdminRules.Merge, ShardConsequences.Merge,
        (admin, order, cancel) =>
            new RangeAdmin(admin).MergeAsync(order.Namespace!, order.Target, order["with"], cancel))
    {
        Form = (_, scene) => [Neighbours(scene)],
    };

    public static readonly Verb Finish = new(
        "Finish", AdminRules.FinishShard, ShardConsequences.Finish,
        (admin, order, cancel) => new ShardAdmin(admin).FinishAsync(order.Namespace!, order.Target, cancel));

    public static readonly Verb AddShards = new(
        "Add shards", AdminRules.AddShards, ShardConsequences.Add,
        (admin, order, cancel) => new ListedShardAdmin(admin).AddAsync(order.Namespace!, Additions(order), cancel))
    {
        Form = (_, _) => [new("shards", "Names", "separated by spaces"), new("parents", "Parents", "none")],
    };

    public static readonly Verb Create = new(
        "Create namespace", AdminRules.CreateNamespace, NamespaceConsequences.Create,
        (admin, order, cancel) =>
            new NamespaceAdmin(admin).CreateAsync(SettingFields.Read(order, AdminJson.Default.NamespaceCreate), cancel))
    {
        Form = (_, _) => SettingFields.OfCreation,
    };

    public static readonly Verb Change = new(
        "Change settings", AdminRules.ChangeNamespace, NamespaceConsequences.Change,
        (admin, order, cancel) => new NamespaceAdmin(admin)
            .ChangeAsync(order.Namespace!, SettingFields.Read(order, AdminJson.Default.NamespaceChange), cancel))
    {
        Form = (admin, scene) => SettingFields.Of(Views.Of(scene.Space, admin.Options)),
    };

    public static readonly Verb Link = new(
        "Set links", AdminRules.ChangeLinks,
        scene => LinkAdmin.FindFault(LinksOf(scene.Order)) is { } fault ? Outlook.Blocked(fault)
            : scene.Order.Values.IsEmpty ? Outlook.Blocked($"enter URLs with {LinkTemplate.Placeholders}, or 'none'")
            : new("The pages of the history, instances and shards link to these addresses."),
        (admin, order, cancel) => new LinkAdmin(admin).ChangeAsync(order.Namespace!, LinksOf(order), cancel))
    {
        Form = (_, scene) =>
        [
            new("logs", "Logs", scene.Space.Config!.LogsUrl ?? ""),
            new("traces", "Traces", scene.Space.Config.TracesUrl ?? ""),
        ],
    };

    public static readonly Verb Hold = Change with { Title = "Require approval", Form = (_, _) => [] };

    public static readonly Verb Release = Hold with { Title = "Stop requiring approval" };

    public static readonly Verb Delete = new(
        "Delete namespace", AdminRules.DeleteNamespace, NamespaceConsequences.Delete,
        (admin, order, cancel) => new NamespaceAdmin(admin).DeleteAsync(order.Namespace!, cancel))
    {
        Form = (_, _) => [new("name", "Its name")],
    };

    public static readonly Verb Approve = new(
        "Approve", AdminRules.Approve, NamespaceConsequences.Approve,
        (admin, order, cancel) => new ApprovalAdmin(admin).ApproveAsync(order.Namespace!, new(order.Moves), cancel));

    public static readonly Verb Withdraw =
        Approve with { Title = "Withdraw approval", Foresee = NamespaceConsequences.Withdraw };

    public static readonly Verb Cache = new(
        "Switch caches", AdminRules.Cooling, NamespaceConsequences.Cache,
        (admin, order, cancel) => new CoolingAdmin(admin).ChangeAsync(order.Namespace!, new(order["cache"]), cancel))
    {
        Form = (_, _) => [new("cache", "Mode", Choices: ["auto", "on", "off", "own"])],
    };

    public static readonly Verb Cool = new(
        "Cool", AdminRules.Cooling, NamespaceConsequences.Cool,
        (admin, order, cancel) => new CoolingAdmin(admin)
            .ChangeAsync(order.Namespace!, new(Key: order.Target, Cool: order["cool"] == "true"), cancel));

    public static readonly Verb Uncool = Cool with { Title = "Stop cooling" };

    public Func<AdminServices, Scene, IReadOnlyList<Field>> Form { get; init; } = (_, _) => [];

    private static Func<AdminServices, Order, CancellationToken, Task> Say(OperatorStatus? status) =>
        (admin, order, cancel) => new InstanceAdmin(admin).SayAsync(order.Namespace!, order.Target, status, cancel);

    private static Field Instances(string name, Scene scene) =>
        new(name, "Target instance", Choices: [.. scene.Space.Instances.Keys.Select(id => id.Value)]);

    private static Field Neighbours(Scene scene)
    {
        var range = scene.Shard.Range;
        var neighbours = scene.Space.Shards.Where(one => range.MergeWith(one.Value.Record.Range) is not null);
        return new("with", "With its neighbour", Choices: [.. neighbours.Select(one => one.Key.Value)]);
    }

    private static ShardsAdd Additions(Order order) => new()
    {
        Shards =
        [
            .. ShardConsequences.Words(order["shards"])
                .Select(id => new ShardAdd { Id = id, Parents = ShardConsequences.Words(order["parents"]) }),
        ],
    };

    private static NamespaceLinks LinksOf(Order order) => new(order["logs"], order["traces"]);
}
