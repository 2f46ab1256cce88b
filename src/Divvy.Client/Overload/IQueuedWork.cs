namespace Divvy.Client.Overload;

/// <summary>What waits in a <see cref="WorkQueue"/>. It is either run or dropped, once.</summary>
internal interface IQueuedWork
{
    /// <summary>Until when its caller waits.</summary>
    long DueMs { get; }

    bool IsCancelled { get; }

    void Run();

    void Drop();
}
