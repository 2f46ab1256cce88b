#!/usr/bin/env python3
"""Runs a command of a suite of benchmarks or fault runs. README.md describes them.

usage: bench/run.py SUITE                        lists the commands of a suite
       bench/run.py SUITE COMMAND [ARGUMENT...]  runs one
"""
import ast, importlib, inspect, os, signal, sys

sys.dont_write_bytecode = True
from harness.builds import APPS, BENCH

SUITES = {file.parent.name: ast.get_docstring(ast.parse(file.read_text())) for file in sorted(BENCH.glob("*/suite.py"))}
HELP = None, "-h", "--help"


def show_usage(usage, problem=None):
    print(f"run.py: {problem}\n\n{usage}" if problem else usage, file=sys.stderr if problem else sys.stdout)
    sys.exit(2 if problem else 0)


def check_arguments(command, arguments):
    signature = inspect.signature(command)
    for name, value in signature.bind(*arguments).arguments.items():
        if isinstance(signature.parameters[name].default, int) and not isinstance(value, int):
            raise TypeError(f"{name} must be a whole number, not '{value}'")


def main(suite=None, name=None, *words):
    if suite not in SUITES:
        summaries = [f"{one:14}{usage.splitlines()[0]}" for one, usage in SUITES.items()]
        show_usage("\n".join([__doc__, *summaries]), suite not in HELP and f"There is no suite '{suite}'.")
    os.environ.setdefault("APP", str(APPS / f"{suite}-bench"))
    os.environ["AWS_EC2_METADATA_DISABLED"] = "true"
    os.environ["PATH"] = os.pathsep.join(filter(None, [os.environ.get("DIVVY_ETCD"), os.environ["PATH"]]))
    sys.path.insert(0, str(BENCH / suite))
    commands = importlib.import_module("suite").COMMANDS
    if name in HELP or set(words) & set(HELP):
        show_usage(SUITES[suite])
    if name not in commands:
        show_usage(SUITES[suite], f"{suite} has no command '{name}'.")
    arguments = [int(word) if word.isdecimal() else word for word in words]
    try:
        check_arguments(commands[name], arguments)
    except TypeError as failure:
        show_usage(SUITES[suite], f"{name}: {failure}.")
    # An exit, unlike the signal's default action, stops the processes that the command has started.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    result = commands[name](*arguments)
    sys.exit(0 if result is None or result else 1)


if __name__ == "__main__":
    main(*sys.argv[1:])
