using System.Reflection;
using Divvy.Client.Storage;
using Divvy.Entities;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;

namespace Divvy.Testing;

/// <summary>Names the steps of a run, and says which faults each can have.</summary>
internal static class Steps
{
    private static readonly FaultKind[] ofCommit = [FaultKind.CrashBefore, FaultKind.CrashAfter, FaultKind.Move];
    private static readonly FaultKind[] ofRequest = [FaultKind.LostResponse, FaultKind.Repeat, FaultKind.LateRepeat];
    private static readonly FaultKind[] ofPoint = [FaultKind.Error, FaultKind.CrashBefore];

    private static readonly FaultKind[] ofEffect =
        [.. ofCommit, FaultKind.Timeout, FaultKind.FinalTimeout, FaultKind.Outage];

    private static readonly FaultKind[] ofHttp =
        [FaultKind.Error, FaultKind.Unavailable, FaultKind.LostResponse, FaultKind.CrashAfter];

    public static Step Request { get; } = new("request", "", ofRequest);

    public static Step Webhook { get; } = new("webhook", "", ofRequest);

    public static Step OfTurn(Type entityClass, string method, string key) =>
        new($"{entityClass.Name}.{method}", key, ofCommit) { Method = Find(entityClass, method) };

    public static Step OfEffect(Type effectClass, string method, EffectRun run) =>
        new($"{effectClass.Name}.{method}", run.Entity.Key, ofEffect)
        {
            Method = Find(effectClass, method),
            IsUnhandled = !run.HasFailureHandler,
        };

    public static Step OfHttp(Step attempt) => PartOf(attempt, "http", ofHttp);

    public static Step OfCallback(Step attempt) => PartOf(attempt, "callback", [FaultKind.Early]);

    public static Step OfPoint(Step attempt, string name) => PartOf(attempt, Uri.EscapeDataString(name), ofPoint);

    /// <summary>The step of a transaction that ends no turn; null: it only cleans up, at no particular time.</summary>
    public static Step? OfWrite(ChangeSet changes) => changes.Select(OfChange).FirstOrDefault(step => step is not null);

    private static Step PartOf(Step attempt, string part, FaultKind[] faults) =>
        new($"{attempt.Name}:{part}", attempt.Key, faults) { Method = attempt.Method };

    private static Step? OfChange(Change change) => change switch
    {
        { Kind: ValueKind.Application } => new("store:write", change.Key.Key, ofCommit),
        { Kind: ValueKind.Effect } => OfEntity(change.Key, "outcome"),
        { Value: null } => null,
        { Kind: ValueKind.Run } => OfEntity(change.Key, "journal"),
        { Kind: ValueKind.Once or ValueKind.KeyReceipt } => OfEntity(change.Key, "claim"),
        { Kind: ValueKind.Request } => new($"request:{PhaseOf(change.Value)}", "", ofCommit),
        _ => null,
    };

    private static Step OfEntity(StateKey value, string part) =>
        new($"{ValueNames.Parse(value.Name)!.Value.Type}:{part}", value.Key, ofCommit);

    private static string PhaseOf(StoredValue record) => RequestRecord.Parser.ParseFrom(record.Memory.Span) switch
    {
        { Response: not null } => "response",
        { Updates: 0 } => "claim",
        _ => "journal",
    };

    private static MethodInfo? Find(Type type, string method) =>
        Array.Find(type.GetMethods(), one => one.Name == method);
}
