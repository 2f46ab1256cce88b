"""Publishes the applications that this suite measures. They run with the runtime's defaults."""
import shutil
from harness.builds import APPS, BENCH, RELEASE, ROOT, feed, publish, release_sources, run

HERE = BENCH / "app"


def publish_new(name, files, source_feed=None, packages=("Divvy.Sdk",)):
    """As a user does: from the web template and the package."""
    shutil.rmtree(source := APPS / "source" / name, ignore_errors=True)
    run("dotnet", "new", "web", "-n", "app", "-o", source, "--no-restore")
    for file in HERE / "Allocations.cs", *files:
        shutil.copy(file, source)
    for package in packages if source_feed else ():
        run("dotnet", "add", source, "package", package, "--version", "0.*", "--no-restore")
    publish(source, APPS / name, source_feed)


def publish_version(is_release):
    root, suffix = (release_sources(), f"@{RELEASE}") if is_release else (ROOT, "")
    files = [*(HERE / "entities").glob("*.cs"), HERE / "entities" / ("release" if is_release else "current") / "Additions.cs"]
    publish_new(f"divvy{suffix}", [root / "samples/Scores/Program.cs"], feed(is_release))
    publish_new(f"entities{suffix}", files, feed(is_release))
    publish_new(f"postgres{suffix}", files, feed(is_release), ("Divvy.Sdk", "Divvy.PostgreSql"))


def peers():
    publish_new("empty", [])
    publish(HERE / "orleans", APPS / "orleans")


PARTS = {"current": lambda: publish_version(False), "release": lambda: publish_version(True), "peers": peers}
