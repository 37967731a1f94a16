#!/usr/bin/env python3
"""Records the data directories of StoppedClustersTest with release 0.9.0.

Usage: record_stopped_clusters.py LAUNCHER_OF_0.9.0 OUTPUT [CLUSTER...]
Then:  (cd OUTPUT && tar -cf - *) | zstd -19 --long >cli/src/test/resources/released/stopped-clusters.tar.zst

A cluster whose name starts with "held-0.N" begins with the directories of that release, which 0.9.0 runs with
upgrade.hold. The others are new clusters of 0.9.0. Ring changes and votes are stopped by timing, so check the
metadata log of a new recording. Uses 127.0.0.1:11101-11104, 11201-11204 and 11301.
"""
import json, os, pathlib, shutil, signal, subprocess, sys, tempfile, time, urllib.error, urllib.request, zipfile

LAUNCHER, OUTPUT = sys.argv[1], pathlib.Path(sys.argv[2])
RESOURCES = pathlib.Path(__file__).resolve().parent.parent / "resources"
HTTP, PEER, DEBUGGER = 11100, 11200, 11301
MEMBERS = "--cluster=" + ",".join(f"n{node}=127.0.0.1:{PEER + node}" for node in (1, 2, 3))
NEW = ["--partitions=8", "--storage.shards=1"]
BRIEFLY = {"Coterie-Timeout-Ms": "300"}
BUCKETS = {"one": 1, "two": 2, "three": 3}


def send(method, path, body=None, node=1, headers=None):
    headers = {"Content-Type": "application/json", "Coterie-Timeout-Ms": "25000", **(headers or {})}
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(f"http://127.0.0.1:{HTTP + node}{path}", data, headers, method=method)
    try:
        with urllib.request.urlopen(request, timeout=30) as response:
            return response.status, json.loads(response.read() or "null")
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()
    except OSError as error:
        return 599, str(error)


def until(condition, pause=0.2):
    deadline = time.time() + 600
    while not (result := condition()):
        if time.time() > deadline:
            raise TimeoutError()
        time.sleep(pause)
    return result


def call(*request, **options):
    """Retries until the request succeeds, and returns the response's body."""
    return until(lambda: (response := send(*request, **options))[0] < 300 and response)[1]


def read(path, value):
    return [["GET", path, None, {}], [200, value]]


class Cluster:
    def __init__(self, work, is_debugged):
        self.work, self.data, self.is_debugged, self.processes = work, work / "data", is_debugged, {}
        self.expected = {"written": []}
        self.size = 3

    def hold(self, release, source):
        with zipfile.ZipFile(RESOURCES / f"released/{release}.zip") as archive:
            archive.extractall(self.work / "release")
        shutil.move(self.work / "release" / source, self.data)
        self.recorded = json.loads((self.work / "release/expected.json").read_text())
        self.start(1, 2, 3)
        if source == "data":
            self.expected["released"] = self.recorded["always"] + self.recorded["after the backups"]
            token = {"Authorization": "Bearer " + self.recorded["admin token"]}
            roles = {"roles": ["admin"]}
            until(lambda: send("PUT", "/v1/tokens/anonymous", roles, headers=token)[0] in (200, 201, 409))

    def options(self, node):
        return [f"--id=n{node}", f"--data={self.data}/n{node}"]

    def bootstrap(self, *nodes):
        for node in nodes:
            options = [*self.options(node), MEMBERS, *NEW]
            subprocess.run([LAUNCHER, "bootstrap", *options], check=True, capture_output=True)

    def launch(self, node, *options):
        java = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx512m"
        if node == 1 and self.is_debugged:
            java += f" -agentlib:jdwp=transport=dt_socket,server=y,suspend=n,address=127.0.0.1:{DEBUGGER}"
        with open(self.work / f"n{node}.log", "a") as log:
            self.processes[node] = subprocess.Popen(
                [LAUNCHER, "serve", *self.options(node), *options, f"--http=127.0.0.1:{HTTP + node}",
                 f"--peer=127.0.0.1:{PEER + node}", "--upgrade.hold=true", "--storage.reserve=0", "--ring.lease=3s"],
                stdout=log, stderr=log, env={**os.environ, "COTERIE_JAVA_OPTS": java})

    def start(self, *nodes):
        for node in nodes:
            self.launch(node, MEMBERS, *[] if (self.data / f"n{node}").exists() else NEW)
        for node in nodes:
            until(lambda: send("GET", "/v1/cluster", node=node)[0] in (200, 401))

    def send_signal(self, number, *nodes):
        for node in nodes:
            self.processes[node].send_signal(number)

    def kill(self, *nodes, number=signal.SIGKILL):
        nodes = nodes or list(self.processes)
        self.send_signal(number, *nodes)
        for node in nodes:
            self.processes.pop(node).wait()

    def await_safe(self):
        until(lambda: call("GET", "/v1/cluster/safety")["verdict"] == "safe")

    def write(self, prefix, count=8):
        for path in (f"/v1/{kind}/recorded/{prefix}{i}" for kind in ("kv", "strong") for i in range(count)):
            call("PUT", path, path)
            self.expected["written"].append(read(path, path))

    def fill(self):
        if not self.processes:
            self.start(1, 2, 3)
        self.await_safe()
        self.write("k")
        for kind in "kv", "strong":
            call("PUT", f"/v1/{kind}/recorded/deleted", "deleted")
            call("DELETE", f"/v1/{kind}/recorded/deleted")
            self.expected["written"].append([["GET", f"/v1/{kind}/recorded/deleted", None, {}], [404, None]])
        return self

    def step(self):
        state = call("GET", "/v1/cluster")
        return state["change"]["step"] if state.get("change") else "drop" if state.get("dropping") else None

    def join(self):
        self.launch(4, f"--join=127.0.0.1:{PEER + 1}", "--storage.shards=1")
        self.size = 4

    def grow(self):
        self.join()
        until(lambda: len((state := call("GET", "/v1/cluster"))["members"]) == 4
              and not state.get("change") and not state.get("dropping"))

    def save(self, name):
        shutil.rmtree(OUTPUT / name, ignore_errors=True)
        shutil.copytree(self.data, OUTPUT / name / "data", ignore=shutil.ignore_patterns("native"))
        (OUTPUT / name / "expected.json").write_text(json.dumps(self.expected))


def ring(cluster, _):
    """n4 joins and leaves. Each step is copied while all nodes are paused, which leaves the same files as kill -9."""
    cluster.fill().join()
    until(cluster.step, pause=0.02)
    cluster.send_signal(signal.SIGSTOP, 4, 1, 2, 3)
    cluster.save(name.replace("ring", "join-accepted"))
    cluster.send_signal(signal.SIGCONT, 1, 2, 3, 4)
    until((cluster.data / "n4/shard-0/log-0").exists, pause=0.02)
    for change, last_step in ("join", None), ("leave", "switch"):
        step = until(cluster.step, pause=0.02)
        while step:
            cluster.send_signal(signal.SIGSTOP, 4)
            # The step waits for n4, so there is time for a write to both rings.
            path = f"/v1/kv/recorded/{change}-{step}"
            if send("PUT", path, path, headers=BRIEFLY)[0] < 300:
                cluster.expected["written"].append(read(path, path))
            cluster.send_signal(signal.SIGSTOP, 1, 2, 3)
            cluster.save(name.replace("ring", f"{change}-{step}"))
            if step == last_step:
                return
            cluster.send_signal(signal.SIGCONT, 1, 2, 3, 4)
            step, = until(lambda: (now := cluster.step()) != step and [now], pause=0.02)
        if change == "join":
            call("POST", "/v1/cluster/members/n4/leave")


def dead(cluster, role):
    """The last member's directory is gone. Of three members it is a voter, and of four it is not."""
    cluster.fill()
    if role != "voter":
        cluster.grow()
    last = cluster.size
    cluster.kill(last)
    shutil.rmtree(cluster.data / f"n{last}")
    cluster.write("later", 4)


def undecided(cluster, _):
    """One follower lacks the last entries, and only the leader has voted for one more."""
    cluster.fill()
    leader = int(call("GET", "/v1/cluster")["leader"][1:])
    behind, follower = {1, 2, 3} - {leader}
    cluster.send_signal(signal.SIGSTOP, behind)
    call("PUT", "/v1/buckets/decided", {"conflict": "last-write-wins"}, node=leader)
    cluster.expected["written"].append(read("/v1/buckets/decided", {"conflict": "last-write-wins"}))
    cluster.send_signal(signal.SIGSTOP, follower)
    send("PUT", "/v1/buckets/undecided", {"conflict": "last-write-wins"}, node=leader, headers=BRIEFLY)


def transaction(cluster, state):
    """A debugger stops the coordinator when all intents are placed: before or after it records the decision."""
    keys = [f"/v1/strong/recorded/k{i}" for i in range(6)]
    body = {"keys": [{"bucket": "recorded", "key": path.split("/")[-1], "json": "changed"} for path in keys]}
    body["keys"].append({"bucket": "recorded", "key": "created", "ifAbsent": True, "json": "changed"})
    cluster.fill()
    java = subprocess.check_output([LAUNCHER, "--java-home"], text=True).strip()
    method = "decide" if state == "open" else "continueFrom"
    with subprocess.Popen([java + "/bin/jdb", "-attach", f"127.0.0.1:{DEBUGGER}"],
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as jdb:
        coordinator = "coterie.replication.strong.transaction.TransactionCoordinator"
        print(f"stop in {coordinator}.{method}", file=jdb.stdin, flush=True)
        next(line for line in jdb.stdout if "breakpoint" in line)
        with subprocess.Popen(["curl", "-s", "-X", "PUT", "-d", json.dumps(body),
                               f"http://127.0.0.1:{HTTP + 1}/v1/transactions/interrupted"]):
            next(line for line in jdb.stdout if "Breakpoint hit" in line)
            cluster.kill()
    written, created = cluster.expected["written"], "/v1/strong/recorded/created"
    changed = [read(path, "changed") for path in [*keys, created]]
    if state == "open":
        written.append([["GET", created, None, {}], [404, None]])
    else:
        written[:] = [entry for entry in written if entry[0][1] not in keys] + changed
    # The client's resend succeeds in both cases. If it ran a second time, its ifAbsent would fail.
    written += [[["PUT", "/v1/transactions/interrupted", body, {}], [200, {}]], *changed]


def lost(cluster, what):
    primaries = {}
    for bucket, n in BUCKETS.items():
        call("PUT", f"/v1/buckets/{bucket}", {"n": n, "quorum": "strict"})
    cluster.await_safe()
    for bucket in BUCKETS:
        for i in range(12):
            path = f"/v1/kv/{bucket}/k{i}"
            call("PUT", path, f"<{path}>", headers={"Coterie-W": "all"})
            placement = call("GET", f"/v1/cluster/preference-list?bucket={bucket}&key=k{i}")
            primaries[path] = placement["partition"], {int(node[1:]) for node in placement["primaries"]}
    cluster.kill(number=signal.SIGTERM)
    if what == "keys":
        paths = [f"/v1/kv/{bucket}/k0" for bucket in BUCKETS]
        for file in cluster.data.glob("*/shard-0/data.mdb"):
            for path in paths:
                file.write_bytes(file.read_bytes().replace(f"<{path}>".encode(), f"({path})".encode()))
        named = {"keys": [path.removeprefix("/v1/kv/") for path in paths]}
    else:
        damaged = {1, 2, 3} if what == "ranges" else {1, 2}
        for node in damaged:
            (cluster.data / f"n{node}/shard-0/data.mdb").unlink()
        paths = [path for path, (_, nodes) in primaries.items() if nodes <= damaged]
        named = {"partitions": sorted({primaries[path][0] for path in paths})}
    # Without n3, the others cannot assess their damage.
    cluster.start(*[1, 2] if what == "unassessed" else [1, 2, 3])
    for path in paths * (what != "unassessed"):
        until(lambda: "data-lost" in str(send("GET", path, headers=BRIEFLY)[1]))
    time.sleep(10)
    kept = [read(path, f"<{path}>") for path in primaries if path not in paths]
    cluster.expected = {"losses": {"named": named, "lost": paths, "kept": kept}}


def held_losses(cluster, _):
    until(lambda: send("GET", cluster.recorded["losses"]["kept"][0][0][1])[0] == 200)
    time.sleep(10)
    cluster.expected["losses"] = cluster.recorded["losses"]


SCENARIOS = {"ring": ring, "dead": dead, "undecided": undecided, "lost": lost,
             "transaction": transaction, "losses": held_losses,
             "bootstrapped": lambda cluster, _: cluster.bootstrap(1, 2, 3)}
CLUSTERS = """
    bootstrapped ring held-0.8-ring dead-member held-0.5-dead-voter undecided-bucket held-0.8-undecided-bucket
    transaction-open transaction-committed held-0.8-transaction-open held-0.8-transaction-committed
    held-0.6-losses held-0.7-lost-keys held-0.7-lost-ranges held-0.7-lost-unassessed""".split()

for name in sys.argv[3:] or CLUSTERS:
    words = name.split("-")
    release, words = (words[1] + ".0", words[2:]) if words[0] == "held" else (None, words)
    with tempfile.TemporaryDirectory() as work:
        cluster = Cluster(pathlib.Path(work), is_debugged=words[0] == "transaction")
        try:
            if release:
                cluster.hold(release, "losses" if words[0] == "losses" else "data")
            SCENARIOS[words[0]](cluster, words[-1])
            cluster.kill()
            if words[0] != "ring":
                cluster.save(name)
        finally:
            cluster.kill()
