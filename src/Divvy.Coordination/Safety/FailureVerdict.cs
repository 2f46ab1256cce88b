using Divvy.Coordination.History.Views;

namespace Divvy.Coordination.Safety;

/// <summary>Adds failing requests to a verdict. Pure.</summary>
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
        if (reasons.Count == 0)
            return verdict;
        var blocking = verdict.Reasons.TakeWhile(reason => reason.Answer is DeployVerdict.No or DeployVerdict.Wait)
            .ToList();
        return verdict with
        {
            Sentence = verdict.Answer == DeployVerdict.Yes
                ? $"Safe to deploy, but {reasons[0].Text}."
                : verdict.Sentence,
            Reasons = [.. blocking, .. reasons, .. verdict.Reasons.Skip(blocking.Count)],
        };
    }
}
