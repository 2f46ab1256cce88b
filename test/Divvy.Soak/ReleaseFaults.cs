using System.Text.RegularExpressions;
using Divvy.Programs.Findings;

namespace Divvy.Soak;

/// <summary>The faults that release 0.3.0 has and this checkout has not. They are excused only in rounds in which it runs.</summary>
internal static class ReleaseFaults
{
    private static readonly string[] patterns =
    [
        @"reruns: a run has made a call after its end:",
        @"once: a cause has taken effect twice: #\d+ \((late )?call \S+abandon\.",
        @"context: a run has the wrong tenant: #\d+ \((late )?\w+ \S+abandon\.",
        @"reruns: a call that is said to have changed nothing has done so: .* has caused #\d+ \((late )?call \S+abandon\.",
        @"reruns: the failure that has ended a run is replayed: .* has failed again by #\d+ \(call \S+together\.",
        @"reruns: the failure that has ended a run is replayed: #\d+ \(request\s",
        @"reruns: a result that a call depends on is not replayed: .* has got (exists|list)=",
        @"reruns: a call that is said to have changed nothing has done so: .* has caused #\d+ \(call \S+\.\S+\.\d+keyed\S* of \S+ in one of ([2-9]|\d\d+) runs",
        @"reruns: a run that repeats all its calls is stopped:",
        @"identifiers: NewId has repeated: #\d+ \([^)]*keyed[^)]*\) has got the same after the retention",
        @"effects: an operator's retry has run a cancelled effect:",
        @"timers: an operator's retry has fired a cancelled timer:",
        @"once: a cause has taken effect twice: #\d+ \(call .*, and a drop has hit its running caller$",
        @"incarnations: an outcome has reached its entity after its (deletion|expiry):",
        @"expiry: an outcome has not counted as use:",
        @"expiry: a timer that was due is removed:",
        @"expiry: a timer that was being retried is removed:",
        @"timers: DueAt does not show the time of its schedule:",
        @"residue: journals have grown with the attempts:",
        @"\w+: work has neither ended nor is it parked: .*, before a deletion$",
        @"\w+: work has neither ended nor is it parked: .*, and an occurrence has had two identifiers$",
        @"failures: MayHaveRun is wrongly false: .* after #\d+ \((late )?effect ",
    ];

    public static bool Excuse(Finding finding) => patterns.Any(pattern => Regex.IsMatch($"{finding}", $"^(?:{pattern})"));
}
