"""Lets systems take turns, so that a slow minute of the machine affects them alike."""
import statistics, sys
from .figures import record


def take_turns(measure, systems, rounds):
    """Returns the results of each round in the order of `systems`. Every other round runs them in reverse."""
    directions = [-1 if number % 2 else 1 for number in range(rounds)]
    return [[measure(system) for system in systems[::step]][::step] for step in directions]


def show(value):
    return f"{value:,.0f}" if value >= 100 else f"{value:.2f}"


def summarize(values):
    return f"{show(statistics.median(values))} ({show(min(values))} to {show(max(values))})"


def report(name, values):
    record(name, *values)
    print(f"{name:64} {summarize(values)}", flush=True)


def report_turns(measure, systems, runs):
    """`measure` returns figures by name. Prints their medians, and returns the results of each system."""
    def measure_aloud(system):
        found = measure(system)
        print(system, *(f"{name}: {show(value)};" for name, value in found.items()), file=sys.stderr, flush=True)
        return found

    results = dict(zip(systems, zip(*take_turns(measure_aloud, systems, runs))))
    for system, found in results.items():
        for name in found[0]:
            report(f"{system}: {name}", [one[name] for one in found if name in one])
    return results


def report_ratio(what, pairs):
    """Takes a reference and a result for each round. Prints and returns the median of their ratios."""
    ratios = [result / reference for reference, result in pairs]
    record(what, *ratios)
    reference, result = map(statistics.median, zip(*pairs))
    print(f"{what}: {show(result)} against {show(reference)}; ratio {summarize(ratios)}", flush=True)
    return statistics.median(ratios)
