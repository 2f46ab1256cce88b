"""What the scripts share. Each is started with HOST PORT of an empty server, and prints a line for each check."""
import os
import sys
import traceback

HOST, PORT = sys.argv[1], int(sys.argv[2])
PATIENCE = 30

os.environ['no_proxy'] = HOST


def equal(found, expected):
    assert found == expected, f'{found!r} is not {expected!r}'


def run(*checks):
    code = 0
    try:
        for check in checks:
            check()
            print('OK', check.__name__, flush=True)
    except Exception:
        traceback.print_exc()
        code = 1
    # The clients' threads would keep the process alive.
    os._exit(code)
