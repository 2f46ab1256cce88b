using System.Globalization;
using Divvy.Entities.Protocol;
using Divvy.Entities.Tests.Fixtures;
using Divvy.Testing;
using Divvy.TestKit;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Divvy.Entities.Tests;

/// <summary>Generated endpoints and turns, whose process crashes after each of their steps while others change what they
/// have read. <c>DIVVY_RERUN_SEEDS</c> sets how many programs there are.</summary>
[Trait("Category", "Slow")]
public sealed class GeneratedRerunTests
{
    public static TheoryData<int> Seeds =>
        [.. Enumerable.Range(1, int.Parse(Environment.GetEnvironmentVariable("DIVVY_RERUN_SEEDS") ?? RunLength.Pick("3", "8"), CultureInfo.InvariantCulture))];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Endpoint_CrashedAfterEachStepAndRepeated_TakesEffectOnceForEachCaller(int seed)
    {
        var program = new GeneratedProgram(seed);
        await using var world = await Web.StartAsync(routes => routes.MapPost("/run", (string trial, HttpContext context, EntityClient entities, Script script) =>
        {
            var caller = context.User.FindFirst("client_id")!.Value;
            return program.RunAsync(entities, trial, caller, step => script.RunAsync($"{trial}/{caller}/{step}", default));
        }).WithIdempotencyKey());

        for (var step = 0; step < program.Length; step++)
        {
            var trial = $"t{step}";
            var victim = world.Cluster.Instances[0];
            world.Script.Hold($"{trial}/ann/{step}");
            await CrashAsync(world, trial, $"{trial}/ann/{step}", PostAsync(victim, trial, "ann"), () => victim);
            await world.AdvanceAsync(RecordOperation.Lease);

            foreach (var caller in new[] { "ann", "bob" })
            {
                var response = "";
                for (var repeat = 0; repeat < 3; repeat++)
                {
                    var before = response;
                    response = await PostAsync(world.Cluster.Instances[repeat % 2], trial, caller);
                    var status = int.Parse(response[..3], CultureInfo.InvariantCulture);
                    Check(program, caller, status == 200 ? response[4..] : null, saysNothingHappened: status is not (200 or 500 or 504), await program.EffectsAsync(world, trial, caller));
                    (before.StartsWith("200", StringComparison.Ordinal) ? before : response).ShouldBe(response);
                }

                CheckEnd(program, response.StartsWith("200", StringComparison.Ordinal), isUnknown: response.StartsWith("504", StringComparison.Ordinal));
            }
        }

        static Task<string> PostAsync(TestInstance instance, string trial, string caller) =>
            Web.PostAsync(instance, $"/run?trial={trial}", trial, $"Login: client_id={caller}");
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Turn_CrashedAfterEachStepAndRepeated_TakesEffectOnce(int seed)
    {
        var program = new GeneratedProgram(seed);
        await using var world = await World.StartAsync();

        for (var step = 0; step < program.Length; step++)
        {
            var trial = $"t{step}";
            world.Programs[trial] = run => program.RunAsync(run.Entities, trial, "ann", ended => world.Script.RunAsync($"{trial}/{ended}", default));
            world.Script.Hold($"{trial}/{step}");
            var call = RunAsync(trial);
            await CrashAsync(world, trial, $"{trial}/{step}", call, () => world.Cluster.OwnerOf(trial));

            var (result, failure) = await call;
            for (var repeat = 0; repeat < 3; repeat++)
            {
                Check(program, "ann", result, saysNothingHappened: failure?.MayHaveRun == false, await program.EffectsAsync(world, trial, "ann"));
                (result, failure) = await RunAsync(trial);
            }

            CheckEnd(program, result is not null, isUnknown: failure?.Failure == EntityFailure.OutcomeUnknown);
        }

        async Task<(string? Result, EntityException? Failure)> RunAsync(string trial)
        {
            try
            {
                return (await world.Scripted(trial).WithIdempotencyKey("one").RunAsync(trial), null);
            }
            catch (EntityException failure)
            {
                return (null, failure);
            }
        }
    }

    /// <summary>Crashes a process once the code has reached a step, or has ended before it.</summary>
    private static async Task CrashAsync(World world, string trial, string step, Task running, Func<TestInstance> victim)
    {
        await Eventually.Until(() => running.IsCompleted || world.Script.RunsOf(step) > 0, $"the step {step}");
        world.Script.Steps.Clear();
        await Task.WhenAll(world[$"{trial}/0"].AppendAsync("noise"), world[$"{trial}/1"].AppendAsync("noise"));
        await victim().CrashAsync();
        await world.Cluster.AddInstanceAsync();
    }

    private static void Check(GeneratedProgram program, string caller, string? result, bool saysNothingHappened, List<string> effects)
    {
        effects.ShouldBeUnique($"a second effect of: {program}");
        if (saysNothingHappened)
            effects.ShouldBeEmpty($"the caller was told that nothing has happened in: {program}");
        result?.Split(' ').ShouldBe([caller, .. effects], ignoreOrder: true, $"the result of: {program}");
    }

    private static void CheckEnd(GeneratedProgram program, bool hasSucceeded, bool isUnknown)
    {
        if (program.IsDeterministic)
            (hasSucceeded || (program.CanFail && !isUnknown)).ShouldBeTrue($"the repeats have not finished: {program}");
    }
}
