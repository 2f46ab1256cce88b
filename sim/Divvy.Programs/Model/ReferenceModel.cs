using Divvy.Programs.Findings;
using Divvy.Programs.Recording;

namespace Divvy.Programs.Model;

/// <summary>Decides whether a history is one that the manual allows.</summary>
/// <remarks>
/// <para>Concurrent programs under faults have too many allowed outcomes to predict. So the model takes the order of
/// each entity's committed turns from the history (<see cref="CommitOrder"/>), and executes them again on plain
/// collections (<see cref="EntityModel"/>). Every result that a turn has reported must be the model's. That yields the
/// stored work, and each item of it must have had a life that the rules allow.</para>
/// <para>It uses no code of the product. docs/design/programs.md states its rules, and <see cref="Allowances"/> lists
/// their exceptions.</para>
/// </remarks>
internal static class ReferenceModel
{
    public static Evidence Check(History history)
    {
        var evidence = new Evidence(history);
        new CommitOrder(evidence).Find();
        evidence.CollectWork();
        foreach (var key in history.FinalReads.Keys)
            evidence.Entities[key] = new EntityModel(evidence, key).Replay();
        new CallRules(evidence).Check();
        new RerunRules(evidence).Check();
        new ReplayRules(evidence).Check();
        new InterruptionRules(evidence).Check();
        new ScheduleRules(evidence).Check();
        new WorkRules(evidence).Check();
        new EffectRules(evidence).Check();
        new ObserverRules(evidence).Check();
        new WaitRules(evidence).Check();
        new FairnessRules(evidence).Check();
        new ResidueRules(evidence).CheckJournals();
        return evidence;
    }

    public static Verdict VerdictOf(Evidence evidence) => new(evidence.History, [.. evidence.Findings], FeatureUse.Of(evidence));
}
