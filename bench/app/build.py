"""Publishes the applications that run.py measures. All of them are compiled with ReadyToRun, and run with the runtime's defaults."""
import os, pathlib, shutil, subprocess, tempfile

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
RELEASE = os.environ.get("RELEASE", "16519ce7")
APPS = pathlib.Path(os.environ.get("APPS", f"{tempfile.gettempdir()}/divvy-apps"))


def run(*command, **options):
    return subprocess.run(list(map(str, command)), check=True, stdout=subprocess.PIPE, text=True, **options).stdout


def publish(source, name, *flags):
    shutil.rmtree(APPS / name, ignore_errors=True)
    run("dotnet", "publish", source, "-o", APPS / name, "-p:PublishReadyToRun=true", "-p:NuGetAudit=false", *flags)


def publish_new(name, files, feed=None, packages=("Divvy.Sdk",)):
    """As a user does: from the web template and the package."""
    shutil.rmtree(source := APPS / "source" / name, ignore_errors=True)
    run("dotnet", "new", "web", "-n", "app", "-o", source, "--no-restore")
    for file in HERE / "Allocations.cs", *files:
        shutil.copy(file, source)
    for package in packages if feed else ():
        run("dotnet", "add", source, "package", package, "--version", "0.*", "--no-restore")
    publish(source, name, *[f"-p:RestoreAdditionalProjectSources={feed}", f"-p:RestorePackagesPath={feed}-packages"] * bool(feed))


def publish_version(root, suffix, feed):
    if not feed:
        shutil.rmtree(feed := APPS / f"feed{suffix}", ignore_errors=True)
        run(root / "eng/pack.sh", feed)
    for stale in pathlib.Path(f"{feed}-packages").glob("divvy*"):
        shutil.rmtree(stale)
    publish_new(f"divvy{suffix}", [root / "samples/Scores/Program.cs"], feed)
    publish_new(f"entities{suffix}", (HERE / "entities").glob("*.cs"), feed)
    publish_new(f"postgres{suffix}", (HERE / "entities").glob("*.cs"), feed, ("Divvy.Sdk", "Divvy.PostgreSql"))
    publish(root / "bench/nodes", f"writes{suffix}")
    publish(root / "bench/peers/divvy", f"peers/divvy{suffix}")


def current():
    publish_version(ROOT, "", os.environ.get("FEED"))


def release():
    (source := APPS / "source" / RELEASE).mkdir(parents=True, exist_ok=True)
    run("sh", "-c", f"git -C '{ROOT}' archive {RELEASE} | tar -x -C '{source}'")
    publish_version(source, f"@{RELEASE}", os.environ.get("RELEASE_FEED"))


def peers():
    publish_new("empty", [])
    publish(HERE / "orleans", "orleans")
    for name in "orleans", "bare":
        publish(HERE.parent / "peers" / name, f"peers/{name}")


def tools():
    run("dotnet", "build", HERE.parent / "gateway/Peer", "-c", "Release")
    run(ROOT / "divvy", "--version")


PARTS = {"current": current, "release": release, "peers": peers, "tools": tools}
