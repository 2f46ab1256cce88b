"""Lets systems take turns, so that a slow minute of the machine affects them alike."""
import statistics


def take_turns(measure, systems, rounds):
    """Returns the results of each round in the order of `systems`. Every other round runs them in reverse."""
    directions = [-1 if number % 2 else 1 for number in range(rounds)]
    return [[measure(system) for system in systems[::step]][::step] for step in directions]


def show(value):
    return f"{value:,.0f}" if value >= 100 else f"{value:.2f}"


def summarize(values):
    return f"{show(statistics.median(values))} ({show(min(values))} to {show(max(values))})"


def report_ratio(what, pairs):
    """Takes a reference and a result for each round. Prints and returns the median of their ratios."""
    ratios = [result / reference for reference, result in pairs]
    reference, result = map(statistics.median, zip(*pairs))
    print(f"{what}: {show(result)} against {show(reference)}; ratio {summarize(ratios)}", flush=True)
    return statistics.median(ratios)
