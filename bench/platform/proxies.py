"""Puts nginx or HAProxy in front of every node's application port, as a sidecar would be."""
import os, statistics, subprocess, time
from harness.cluster import Cluster, KEYS
from harness.network import ask, free_port
from load import Load

# Both reject every upgrade but a WebSocket, as Istio's sidecar does, unless the name ends in -open.
NGINX = """
daemon off; master_process off; pid {directory}/nginx.pid; error_log stderr;
events {{}}
http {{
  access_log off; client_body_temp_path {directory}; proxy_temp_path {directory};
  fastcgi_temp_path {directory}; uwsgi_temp_path {directory}; scgi_temp_path {directory};
  map $http_upgrade $connection_upgrade {{ default upgrade; '' close; }}
  {servers}
}}
"""
NGINX_SERVER = """
  server {{
    listen 127.0.0.1:{front} {ssl}; ssl_certificate {pem}; ssl_certificate_key {pem};
    location / {{
      if ($http_upgrade ~* "{rejected}") {{ return 403; }}
      proxy_pass {scheme}://127.0.0.1:{back};
      proxy_http_version 1.1;
      proxy_set_header Host $http_host;
      proxy_set_header Upgrade $http_upgrade;
      proxy_set_header Connection $connection_upgrade;
    }}
  }}
"""
HAPROXY = """
defaults
  mode http
  timeout connect 5s
  timeout client 60s
  timeout server 60s
{servers}
"""
HAPROXY_SERVER = """
listen node{front}
  bind 127.0.0.1:{front} {certificate}
  http-request deny if {{ hdr(upgrade) -m reg {rejected} }}
  server node 127.0.0.1:{back} {unverified}
"""


def certificate(directory):
    key, public = directory / "key.pem", directory / "certificate.pem"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
                    "-subj", "/CN=node", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", public],
                   check=True, capture_output=True)
    (directory / "both.pem").write_text(public.read_text() + key.read_text())
    return public, key


def start(cluster, setup):
    """A setup is direct, nginx or haproxy, followed by -tls and -open where they apply."""
    proxy, *traits = setup.split("-")
    has_tls, servers = "tls" in traits, []
    scheme, (public, key) = "https" if has_tls else "http", certificate(cluster.directory)
    for node in cluster.nodes:
        back = free_port() if has_tls else node.port
        front = back if proxy == "direct" else free_port()
        node.flags.append(f"--Divvy:Address={scheme}://127.0.0.1:{front}")
        if has_tls:
            node.urls = f";https://127.0.0.1:{back}"
            node.flags += [f"--Kestrel:Certificates:Default:Path={public}", f"--Kestrel:Certificates:Default:KeyPath={key}"]
            node.environment["SSL_CERT_FILE"] = str(public)
        pem = cluster.directory / "both.pem"
        servers.append((NGINX_SERVER if proxy == "nginx" else HAPROXY_SERVER).format(
            front=front, back=back, scheme=scheme, pem=pem, ssl="ssl" * has_tls, certificate=f"ssl crt {pem}" * has_tls,
            unverified="ssl verify none" * has_tls, rejected="^nothing$" if "open" in traits else "^(?!websocket$)."))
    file = cluster.directory / "proxy.conf"
    file.write_text((NGINX if proxy == "nginx" else HAPROXY).format(directory=cluster.directory, servers="".join(servers)))
    os.environ["PATH"] += ":/usr/sbin"
    if proxy != "direct":
        cluster.spawn(proxy, proxy, *(["-e", "stderr", "-c"] if proxy == "nginx" else ["-db", "-f"]), file)
    cluster.start_all()


def restart(setup):
    """Restarts each node in turn under load. Returns whether no call failed, and none was lost or ran twice."""
    with Cluster() as cluster:
        start(cluster, setup)
        with Load(cluster.nodes, ["add", "owner"], 4) as load:
            time.sleep(2)
            for node in cluster.nodes:
                load.remove(node)
                node.stop(gently=True)
                cluster.start(node)
                cluster.wait_until_balanced()
                load.entries.append(node)
            time.sleep(1)
        stored = sum(int(ask(cluster.nodes[0].port, "GET", f"/balance/{key}")[1]) for key in KEYS)
        fallbacks = [cluster.count(f"does not pass the upgrade to divvy-{name}") for name in ("call", "request")]
        print(f"{setup}: {load.results['add', 200]} entity calls, {load.results['owner', 200]} forwarded requests,"
              f" {len(load.failures)} failed, {stored} stored; fallbacks logged for calls and tunnels: {fallbacks}",
              *load.failures[:5], sep="\n", flush=True)
        falls_back = not setup.startswith("direct") and not setup.endswith("-open")
        logs_once = all(0 < count <= 2 * len(cluster.nodes) if falls_back else count == 0 for count in fallbacks)
        return not load.failures and stored == load.results["add", 200] and logs_once


def speed(runs, setups):
    """Entity reads by call from one node. The clusters run in turns, and the first is the reference."""
    with Cluster(0) as everything:
        clusters = {setup: everything.enter_context(Cluster()) for setup in setups}
        for setup, cluster in clusters.items():
            start(cluster, setup)
        rate = lambda cluster, seconds: int(ask(cluster.nodes[0].port, "POST", f"/calls/{seconds}")[1])
        for _ in range(4):
            for cluster in clusters.values():
                rate(cluster, 4)
        rates = [[rate(cluster, 2) for cluster in clusters.values()] for _ in range(runs)]
        for index, setup in enumerate(setups):
            print(f"{setup}: {statistics.median(row[index] for row in rates):,.0f} calls/s,"
                  f" {statistics.median(row[index] / row[0] for row in rates):.2f} x {setups[0]}", flush=True)
    return True
