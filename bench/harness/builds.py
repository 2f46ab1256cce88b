"""Packs this checkout or a release, and publishes applications from those packages, as a user does."""
import functools, os, pathlib, re, shutil, subprocess, sys, tempfile

BENCH = pathlib.Path(__file__).resolve().parents[1]
ROOT = BENCH.parent
FRAMEWORK = "net11.0"
DIVVY = os.environ.get("DIVVY") or str(ROOT / f"src/Divvy.Cli/bin/Release/{FRAMEWORK}/divvy")
RELEASE = os.environ.get("RELEASE", "f54430f5")
# Outside the checkout, whose build settings must not apply.
APPS = pathlib.Path(os.environ.get("APPS", f"{tempfile.gettempdir()}/divvy-apps")).resolve()


def run(*command, **options):
    """Returns the output, and shows it if the command fails."""
    ended = subprocess.run(list(map(str, command)), stdout=subprocess.PIPE, text=True, **options)
    if ended.returncode:
        print(ended.stdout, end="", file=sys.stderr)
    ended.check_returncode()
    return ended.stdout


def require(*programs):
    if missing := [str(program) for program in programs if not shutil.which(program)]:
        sys.exit(f"{', '.join(missing)}: not found. See bench/README.md, and run the suite's command 'build' if it has one.")


def name_versions(systems):
    """A name that ends with @ stands for the release."""
    return [system + RELEASE * system.endswith("@") for system in systems]


@functools.cache
def release_sources():
    """They are kept under their commit, because a name such as HEAD~1 moves.
    They get this checkout's framework, so that a ratio compares two versions of Divvy and not two runtimes."""
    commit = run("git", "-C", ROOT, "rev-parse", "--short=8", RELEASE).strip()
    sources = APPS / "source" / commit
    run(ROOT / "eng/extract-release.sh", commit, sources)
    for project in *sources.rglob("*.props"), *sources.rglob("*.csproj"):
        if "obj" not in project.relative_to(sources).parts:
            project.write_text(re.sub(r"(?<=<TargetFramework>)net\d+\.0", FRAMEWORK, project.read_text()))
    return sources


@functools.cache
def feed(is_release=False):
    """The directory with the packages of this checkout or of the release."""
    given = os.environ.get("RELEASE_FEED" if is_release else "FEED")
    directory = pathlib.Path(given).resolve() if given else APPS / ("release-feed" if is_release else "feed")
    if not given:
        shutil.rmtree(directory, ignore_errors=True)
        run((release_sources() if is_release else ROOT) / "eng/pack.sh", directory)
    # NuGet would keep using an earlier build with the same version.
    for stale in pathlib.Path(f"{directory}-packages").glob("divvy*"):
        shutil.rmtree(stale)
    return directory


def publish(source, output, packages=None, *flags):
    """Publishes a project with ReadyToRun. `packages` is a feed, or None if the project needs none."""
    shutil.rmtree(output, ignore_errors=True)
    with tempfile.TemporaryDirectory(prefix="divvy-build-") as work:
        if packages:
            flags += ("-p:FromPackages=true", f"-p:RestoreAdditionalProjectSources={packages}",
                      f"-p:RestorePackagesPath={packages}-packages", "--artifacts-path", work)
        run("dotnet", "publish", source, "-o", output, "-p:PublishReadyToRun=true", "-p:NuGetAudit=false", *flags)


def app_directory(is_release=False):
    """Where the application of the running suite is published."""
    return pathlib.Path(os.environ["APP"] + (f"@{RELEASE}" if is_release else ""))


def build_app(suite, is_release=False, *flags):
    publish(BENCH / suite, app_directory(is_release), feed(is_release), *flags)
