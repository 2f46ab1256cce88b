"""Fills a template with results.

{{commit}}                      the date, or a fact of the origin
{{NAME}}                        the command of a measurement
{{NAME; commit}}                the date or such a fact, of one measurement
{{NAME; FIGURE}}                the median of one of its figures
{{NAME; FIGURE; range}}         the same, with the lowest and the highest value
{{NAME; FIGURE; OTHER FIGURE}}  the median of each round's ratio
"""
import re, statistics, sys


def show(value):
    """Three significant digits, or two below ten. Further ones are noise."""
    rounded = float(f"{value:.3g}")
    return f"{rounded:,.0f}" if rounded >= 10 else f"{rounded:.1f}" if rounded >= 1 else f"{rounded:.2f}"


def evaluate(results, name, figure=None, other=None):
    if fact := (results["origin"] | {"date": results["date"]}).get(name):
        return fact
    measurement = results["measurements"][name]
    if figure is None:
        return f"`bench/run.py {measurement['command']}`"
    if fact := measurement.get("origin", results["origin"] | {"date": results["date"]}).get(figure):
        return fact
    values = measurement["figures"][figure]
    if other is None:
        return show(statistics.median(values))
    if other == "range":
        return f"{show(statistics.median(values))} ({show(min(values))}–{show(max(values))})"
    ratios = [value / reference for value, reference in zip(values, measurement["figures"][other], strict=True)]
    return f"{statistics.median(ratios):.2f}"


def render(template, results):
    def replace(placeholder):
        try:
            return evaluate(results, *placeholder[1].split("; "))
        except KeyError as unknown:
            sys.exit(f"{placeholder[0]}: {unknown} was not measured.")

    return re.sub(r"\{\{(.+?)\}\}", replace, template)
