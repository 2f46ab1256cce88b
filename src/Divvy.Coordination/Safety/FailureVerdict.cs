using Divvy.Coordination.History.Views;

namespace Divvy.Coordination.Safety;

/// <summary>Adds failing requests, problems of entities and a lack of space to a verdict. Pure.</summary>
/// <remarks>They are warnings, and they lead the sentence unless something blocks a deployment. They do not block one
/// themselves, because the deployment may be what fixes them.</remarks>
internal static class FailureVerdict
{
    public static DeployVerdict Add(DeployVerdict verdict, IEnumerable<(string Space, FailingView Failing)> failures)
    {
        var reasons = failures.OrderByDescending(one => one.Failing.Failures)
            .Select(one => new DeployReason(
                DeployReason.Warning, one.Failing.Describe(one.Space), one.Space, one.Failing.Instance))
            .ToList();
        return Add(verdict, reasons);
    }

    /// <summary>Puts warnings before all others.</summary>
    public static DeployVerdict Add(DeployVerdict verdict, IReadOnlyList<DeployReason> reasons)
    {
        if (reasons.Count == 0)
            return verdict;
        var blocking = verdict.Reasons.TakeWhile(reason => reason.Answer is DeployVerdict.No or DeployVerdict.Wait)
            .ToList();
        return verdict with
        {
            Sentence = verdict.Answer == DeployVerdict.Yes
                ? $"Safe to deploy, but {reasons[0].Text.Split(" (")[0]}."
                : verdict.Sentence,
            Reasons = [.. blocking, .. reasons, .. verdict.Reasons.Skip(blocking.Count)],
        };
    }
}
