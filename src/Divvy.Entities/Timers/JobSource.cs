using Divvy.Client.Storage;
using Divvy.Entities.Protocol;
using Divvy.StorageFormats;
using Google.Protobuf;

namespace Divvy.Entities;

/// <summary>Sets the timer of a job, unless the stored one is the same. It runs no method.</summary>
internal sealed class JobSource(EntityJob job, Invocation invocation) : ITurnSource
{
    public Invocation Invocation => invocation;

    public TurnIdentity Identity => new(EntityJob.TimerName, "");

    public EntityReply? Begin(EntityTurn turn, scoped in ShardView view)
    {
        var stored = view.Ahead(turn.KeyOf(ValueKind.Timer, EntityJob.TimerName));
        var whole = stored is null ? null : StoredTimer.Parser.ParseFrom(stored.Bytes);
        var timer = whole?.Latest;
        var schedule = CronSchedule.OfJob(job.Schedule, timer?.Schedule);
        var isOnSchedule = schedule.Equals(timer?.Schedule);
        if (isOnSchedule && invocation.Equals(timer!.Message.Invocation))
            return new();
        if (isOnSchedule && new ReceivedCall(invocation).Agrees(new(timer!.Message.Invocation), turn))
        {
            // Only its types have changed, so an occurrence that is half done keeps its journal and its identifiers.
            timer.Message.Invocation = invocation;
            turn.Changes.SetDue(ValueKind.Timer, EntityJob.TimerName, whole!, stored!.DueMs.GetValueOrDefault());
            return new();
        }

        var declaration = $"job/{invocation.ToReceiptHash().ToBase64()}/{schedule.ToByteString().ToBase64()}";
        turn.Changes.StartTimer(EntityJob.TimerName, new()
        {
            Message = new() { Invocation = invocation },
            DueTicks = isOnSchedule ? timer!.DueTicks : TimerPolicy.First(job.Schedule, turn.Context.Now).UtcTicks,
            ShiftedTicks = isOnSchedule ? timer!.ShiftedTicks : 0,
            Schedule = schedule,
            IsJob = true,
            Cause = turn.Context.Transport.OlderInstances.MayLackCauses ? ByteString.Empty : Causes.Of(declaration),
        });
        return new();
    }

    public void End(EntityTurn turn, EntityReply reply)
    {
    }
}
