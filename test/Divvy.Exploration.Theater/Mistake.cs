namespace Divvy.Exploration.Theater;

/// <summary>What a test can plant. None of them shows in a run without faults. A comment with its name marks the line
/// that a report must lead to.</summary>
public enum Mistake
{
    None,
    ChargeWithoutId,
    RandomKeyInHandler,
    MissingRefund,
    MailInTurn,
    SeatsNotReleased,
    StateInSingleton,
    StateInStaticField,
    RefundWithoutId,
    NoFailureHandler,
    EndpointWithoutKey,
    TimeInCall,
    ProviderInHandler,
    WebhookCountsTwice,
    WebhookSeenBeforeCommit,
    WebhookAcknowledgedEarly,
    ResultOverwritesWebhook,
    StatusIgnored,
    RetryWithNewKey,
    SecondWriteSkipped,
    UndoInCatch,
}
