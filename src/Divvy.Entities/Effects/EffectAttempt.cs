using Divvy.Client.Containment;
using Divvy.Core.Keys;
using Divvy.Entities.Protocol;
using Divvy.Rpc.Sharding;
using Divvy.StorageFormats;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities;

/// <summary>The application's part of an effect: runs the method once, in a scope of its own and within its time limit,
/// and makes a reply of its result or failure.</summary>
internal sealed class EffectAttempt
{
    private readonly EntityContext context;
    private readonly Message message;
    private readonly EffectRun run;
    private readonly (string Class, string Method) name;
    private readonly HostedEffect? hosted;
    private readonly EffectMethod? method;
    private Exception? thrown;

    public EffectAttempt(EntityContext context, Address entity, Message message)
    {
        this.context = context;
        this.message = message;
        run = new(context, entity, message);
        name = EffectNames.Split(message.Invocation);
        hosted = context.Effects.GetValueOrDefault(name.Class);
        method = hosted?.Type.Methods.GetValueOrDefault(name.Method);
    }

    public FailurePolicy Failures => method?.Failures ?? FailurePolicy.None;

    /// <summary>Null: the crash guard does not follow the method.</summary>
    public RecordedRun? Recorded { get; set; }

    public WorkName Work => new()
    {
        Kind = RunKind.Effect,
        Key = run.Entity.Key,
        EntityClass = run.Entity.Type,
        Method = $"{name.Class}.{name.Method}",
        Input = KeyHash.Of(message.Invocation.ToReceiptHash().Span),
    };

    /// <param name="stop">Cancelled when the effect is cancelled or its shard leaves.</param>
    /// <param name="closed">Cancelled when its shard has left, so that its outcome is of no use.</param>
    public async Task<EntityReply> RunAsync(CancellationToken stop, CancellationToken closed)
    {
        var start = context.Transport.Time.GetTimestamp();
        var span = EffectTelemetry.Start(run, message);
        using var traced = span.StopOnExit();
        var counter = context.Methods.Of(name.Class, name.Method);
        EntityReply reply;
        counter.AddRunning(1);
        try
        {
            reply = Reject() ?? await StartAsync(stop, closed).ConfigureAwait(false);
        }
        finally
        {
            counter.AddRunning(-1);
        }

        var isExpected = reply.IsDone || reply.Declared is not null || stop.IsCancellationRequested;
        counter.Calls.Record(context.Transport.Time.GetElapsedTime(start), failed: !isExpected);
        if (!isExpected)
        {
            var failure = Volatile.Read(ref thrown);
            EffectTelemetry.LogFailed(context.Log, failure, run, run.Id, run.Attempt, reply.Cause);
            context.Exceptions.Add(name, run.Entity.Key, reply, failure, span, context.NowMs);
        }

        EffectTelemetry.End(context, span, message, reply.Outcome, start);
        if (reply.IsDone && context.EffectInterceptor is { } test)
            await test.BeforeResultAsync(hosted!.Class).ConfigureAwait(false);
        return reply;
    }

    /// <summary>The reply to an effect that this version cannot run as it was meant (E21); null: it can.</summary>
    private EntityReply? Reject()
    {
        var invocation = message.Invocation;
        if (method is null)
        {
            return EntityReply.Failed(
                Outcome.UnknownMethod,
                $"The owner does not host the effect {invocation.Method}: it needs AddEffect, or another version.");
        }

        return invocation.RequiredArguments <= method.ArgumentCount ? null : EntityReply.Failed(
            Outcome.Unreadable,
            $"The owner's version of {invocation.Method} takes {method.ArgumentCount} arguments, but has got"
                + $" {invocation.RequiredArguments}.");
    }

    private Task<EntityReply> StartAsync(CancellationToken stop, CancellationToken closed) =>
        context.StepInterceptor?.AttemptAsync(run, hosted!.Class, method!, () => InvokeAsync(stop, closed), closed)
        ?? InvokeAsync(stop, closed);

    private async Task<EntityReply> InvokeAsync(CancellationToken stop, CancellationToken closed)
    {
        var timeout = hosted!.Options.Timeout;
        using var late = new SafeTimeout(timeout, context.Dates, context.Log);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(late.Token, stop);
        // A cancelled attempt may still succeed, so it keeps all its time.
        using var over = CancellationTokenSource.CreateLinkedTokenSource(late.Token, closed);
        var token = both.Token;
        var running = await TimeLimit.RunAsync(() => InvokeInScopeAsync(token), context.Transport.Time, over.Token)
            .ConfigureAwait(false);
        if (!running.IsCompleted)
        {
            EffectTelemetry.LogAbandoned(context.Log, run);
            return TimedOut(timeout);
        }

        return thrown switch
        {
            null => Succeeded(),
            OperationCanceledException when late.IsCancellationRequested => TimedOut(timeout),
            _ => Failed(thrown),
        };
    }

    private async Task InvokeInScopeAsync(CancellationToken cancellationToken)
    {
        Recorded?.Enter();
        AsyncServiceScope? scope = null;
        try
        {
            scope = context.Services.CreateAsyncScope();
            var services = scope.Value.ServiceProvider;
            run.Enter(services, cancellationToken);
            var replacement = context.EffectInterceptor?.FindReplacement(hosted!.Class, method!);
            await (replacement?.Invoke(run) ?? method!.Invoke((Effect)services.GetRequiredService(hosted!.Class), run))
                .ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            Volatile.Write(ref thrown, failure);
            Recorded?.NoteFailure(failure);
        }

        run.Leave();
        await Resident.DisposeAsync(scope, context.Log).ConfigureAwait(false);
    }

    private static EntityReply TimedOut(TimeSpan timeout) => EntityReply.Failed(
        Outcome.TimedOut, $"The effect did not return within {timeout.TotalSeconds} s, which is its Timeout.");

    private EntityReply Succeeded()
    {
        if (run.ResultFailure is { } failure)
        {
            var error = $"The effect has succeeded, but its result cannot be serialized. {failure.SafeMessage()}";
            return EntityReply.Failed(Outcome.TooLarge, error);
        }

        return run.Result is { } result ? new() { Result = result, WholeResult = run.WholeResult } : new();
    }

    private EntityReply Failed(Exception failure)
    {
        if (run.UnreadableArgument is { } unreadable)
            return unreadable;
        var reply = EntityReply.Failed(Outcome.MethodFailed, failure.SafeMessage());
        reply.ErrorType = failure.GetType().ToString();
        Failures.Classify(failure, reply, context.Serializer, context.MaxExceptionBytes);
        return reply;
    }
}
