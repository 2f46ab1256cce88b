"""Builds samples/Notebooks from packages in two versions, and replaces one with the other while two tenants use it."""
import collections, http.client, random, shutil, threading, time, uuid
from harness.builds import APPS, ROOT, feed, publish
from harness.cluster import Cluster
from harness.network import call, free_port, until

SAMPLE = ROOT / "samples" / "Notebooks"
PROJECTS = {
    "Contracts": ("", '<PackageReference Include="Divvy.Entities" Version="*-*" />'),
    "Host": (".Web", '<PackageReference Include="Divvy.Sdk" Version="*-*" /><ProjectReference Include="../Contracts/Contracts.csproj" />'),
    "Front": (".Web", '<ProjectReference Include="../Contracts/Contracts.csproj" />'),
}

# The second version has one more method, and one more member in its state.
CHANGES = [
    ("Contracts/INotebook.cs", "void Erase();", "void Erase(); int Star();"),
    ("Host/Notebook.cs", "public void Erase()", "public int Star() => (State = State with { Stars = State.Stars + 1 }).Stars; public void Erase()"),
    ("Host/Notebook.cs", "string? LastAuthor)", "string? LastAuthor, int Stars = 0)"),
    ("Front/Program.cs", "app.Run();", 'notebook.MapPut("", (string tenant, Guid id, ClaimsPrincipal user) => Open(tenant, id, user).StarAsync()); app.Run();'),
]


def build(version):
    work = APPS / f"notebooks-{version}"
    shutil.rmtree(work, ignore_errors=True)
    shutil.copytree(SAMPLE, work, ignore=shutil.ignore_patterns("bin", "obj", "divvy-data", "*.csproj"))
    for name, (sdk, references) in PROJECTS.items():
        (work / name / f"{name}.csproj").write_text(
            f'<Project Sdk="Microsoft.NET.Sdk{sdk}"><PropertyGroup><TargetFramework>net11.0</TargetFramework><Nullable>enable</Nullable>'
            f"<ImplicitUsings>enable</ImplicitUsings><NuGetAudit>false</NuGetAudit></PropertyGroup><ItemGroup>{references}</ItemGroup></Project>")
    for file, old, new in CHANGES if version == 2 else []:
        text = (work / file).read_text()
        assert old in text, old
        (work / file).write_text(text.replace(old, new))
    for name in "Host", "Front":
        publish(work / name, work / f"{name}-out", feed())
    return work


def status_of(port, method, path, tenant):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=40)
    try:
        connection.request(method, path, headers={"Authorization": f"Bearer ann@{tenant}"})
        return connection.getresponse().status
    except OSError as failure:
        return repr(failure)
    finally:
        connection.close()


def upgrade():
    builds = {version: build(version) for version in (1, 2)}
    books = [(tenant, f"/{tenant}/notebooks/{uuid.UUID(int=number)}") for tenant in "ab" for number in range(20)]
    results, added, stopped, front = collections.Counter(), collections.Counter(), threading.Event(), []

    def use(own_books):
        while not stopped.is_set():
            tenant, path = random.choice(own_books)
            results["add", status_of(front[-1][0], "POST", f"{path}?text={added[path]}", tenant)] += 1
            added[path] += 1
            results["foreign", status_of(front[-1][0], random.choice(["GET", "DELETE"]), path, "b" if tenant == "a" else "a")] += 1
            time.sleep(0.02)

    with Cluster() as cluster:
        def start_host(node, version):
            cluster.start(node, builds[version] / "Host-out" / "Host.dll")
            until(lambda: call(node.admin, "GET", "/health"), node.name)

        def start_front(version):
            port = free_port()
            servers = [f"--Divvy:Servers:{index}=http://127.0.0.1:{node.admin}" for index, node in enumerate(cluster.nodes)]
            process = cluster.spawn(f"front-{version}", "dotnet", builds[version] / "Front-out" / "Front.dll", f"--urls=http://127.0.0.1:{port}",
                                    "--Logging:LogLevel:Microsoft=Warning", *servers)
            until(lambda: all(status_of(port, "GET", path, tenant) == 200 for tenant, path in books), "the front")
            front.append((port, process))

        for node in cluster.nodes:
            cluster.start(node, builds[1] / "Host-out" / "Host.dll")
        start_front(1)
        threads = [threading.Thread(target=use, args=[books[first::4]], daemon=True) for first in range(4)]
        for thread in threads:
            thread.start()
        for node in cluster.nodes:
            time.sleep(4)
            node.stop(gently=True)
            start_host(node, 2)
        start_front(2)
        time.sleep(2)
        front[0][1].terminate()
        results.update(("star", status_of(front[-1][0], "PUT", path, tenant)) for tenant, path in books)
        cluster.nodes[1].process.kill()
        time.sleep(8)
        stopped.set()
        for thread in threads:
            thread.join()

        def notes_of(tenant, path):
            return [int(note["text"]) for note in call(front[-1][0], "GET", path, headers={"Authorization": f"Bearer ann@{tenant}"})]
        wrong = [path for tenant, path in books if notes_of(tenant, path) != list(reversed(range(added[path])))[:100]]
        print(f"calls by kind and status: {dict(results)}; {len(wrong)} notebooks differ from what was added")
        return not wrong and set(results) == {("add", 200), ("foreign", 403), ("star", 200)}
