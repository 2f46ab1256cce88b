"""Other work that takes the machine. It stays in the session of what is measured: Linux may share processors out by sessions."""
import contextlib, os, signal, subprocess

@contextlib.contextmanager
def running(*commands):
    processes = [subprocess.Popen(["sh", "-c", f"while :; do {command}; done"], preexec_fn=os.setpgrp,
                                  stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) for command in commands]
    try: yield
    finally:
        for process in processes: os.killpg(process.pid, signal.SIGKILL)
        for process in processes: process.wait()

@contextlib.contextmanager
def loops(count):
    """All wait for one pipe to close, so that they begin together, and they end together, too."""
    script = f"exec 3<&0; for i in $(seq {count}); do (read x <&3; while :; do :; done) & done; echo; wait"
    shell = subprocess.Popen(["sh", "-c", script], preexec_fn=os.setpgrp, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    try:
        shell.stdout.readline(); shell.stdin.close()
        yield
    finally:
        os.killpg(shell.pid, signal.SIGKILL); shell.wait()

@contextlib.contextmanager
def builds(checkout, folder):
    """Four compilers, and two writers of 512 MiB each on the disk that the store is on."""
    build = f"dotnet build '{checkout}/src/Divvy.Core' --no-incremental --disable-build-servers --artifacts-path '{folder}/build%d'"
    write = f"dd if=/dev/zero of='{folder}/ballast%d' bs=1M count=512 conv=fsync"
    with running(*[build % i for i in range(4)], *[write % i for i in range(2)]): yield
    for i in range(2): os.remove(f"{folder}/ballast{i}")
