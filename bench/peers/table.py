#!/usr/bin/env python3
"""table.py RUNS SCENARIOS ROUNDS SYSTEM...: a table for each scenario, of medians with the lowest and the highest."""
import json, re, statistics, sys
runs, scenarios, rounds, systems = sys.argv[1], sys.argv[2], int(sys.argv[3]), sys.argv[4:]

def figures(run, scenario):
    if scenario != "f": return json.load(open(run + "/figures.json"))[scenario]
    result = [e for e in json.load(open(run + "/events.json")) if e["name"] == "result"][0]
    said = {name: float(value) for name, value in re.findall(r"(\w+)=([\d.]+)", result["text"])}
    first = {"first 10 s, /s": said["first"]} if "first" in said else {}
    return {**first, "requests/s": said["rps"], "p50, ms": said["p50_ms"], "p99, ms": said["p99_ms"], "failed": said["failed"],
            "us a request, nodes": result["nodes_us"], "us, caller": result["load_us"], "caller's sockets": result["connections"]}

def text(number): return f"{number:,.0f}" if number >= 10 or number == int(number) else f"{number:.2f}"
def cell(values): return text(statistics.median(values)) + (f" ({text(min(values))} to {text(max(values))})" if len(set(values)) > 1 else "")

for scenario in scenarios:
    names = None
    for system in systems:
        results = []
        for round in range(1, rounds + 1):
            try: results.append(figures(f"{runs}/{system}-{scenarios}-{round}", scenario))
            except (FileNotFoundError, LookupError): print(f"{system}, round {round}: no result", file=sys.stderr)
        if not results: continue
        if names is None:
            names = list(results[0])
            print(f"\n| {scenario} | {' | '.join(names)} |\n{'|---' * (len(names) + 1)}|")
        print(f"| {system} | {' | '.join(cell([r[name] for r in results]) for name in names)} |")
