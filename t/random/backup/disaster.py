"""disaster.py SEED EPISODES: checks that a backup survives the loss of its cluster.

Each episode runs "bk-ledger backup" beside the clients of workload.py, and kills a
bookie, a hub, a writer or the backup, or only slows the backup down. A backup must
succeed unless it or a bookie was killed. No finished file may change, and every kept
backup must always pass "restore -n".

Then the cluster is destroyed, and one of the backups is restored into a cluster of
another size. The restore is killed and repeated. Everything that was acknowledged before
that backup began must be there, unless it expired or was consumed. All writers must be
able to continue, and the shipper must neither lose nor repeat a line. A new job must not
get the key of a lost one.

The clients outlive the cluster, and are suspended until new messages have reused the ids
of lost ones. The publishers must then continue, and the consumers must get every new
message or fail and name the restore. The writers of logs must acknowledge no new line.

The original cluster uses ZooKeeper if the seed is even, and the new cluster if it is a
multiple of three. A multiple of five restores the oldest backup that was kept. The seed
determines the steps, but not their timing.
"""

import os
import random
import shutil
import signal
import sys
import zlib
from pathlib import Path

from cluster import Bookie, Server, free_port
from consumers import Consumers
from process import (Failure, Process, attempt, check_survivors, output_of, step,
                     wait_until)
from seeds import run_seed
from workload import Contents, KeyedTopic, Workload

DIRECTORY = Path("backups")
EVENTS = ["nothing", "slowness", "bookie", "hub", "writer", "backup"]
# The bookies collect deleted ledgers while a backup may still need them.
BOOKIE_OPTIONS = ["--gc-interval", "1s"]
RECLAIM_SECONDS = 10  # A hub deletes the consumed ledgers of a shard this often.


class Site:
    """A cluster, which all later commands use. Its hubs are started separately."""

    def __init__(self, name: str, size: int, has_zookeeper: bool, hub_ports: list[int]):
        self.folder = Path(name).absolute()
        self.folder.mkdir()
        os.environ["BK_CLUSTER"] = f"local:{self.folder}/metadata"
        if has_zookeeper:
            self.start_zookeeper(name)
        step(f"the {name} cluster is {os.environ['BK_CLUSTER']}")
        self.bookies = [Bookie(f"{name}-b{number + 1}") for number in range(size)]
        for bookie in self.bookies:
            bookie.start(*BOOKIE_OPTIONS)
        self.hubs = [Server(f"{name}-h{number}", self.bookies[0].host, "hub-relay",
                            "hub-relay", "--listen", f"127.0.0.1:{port}",
                            "--shards", "32", "--ledger-size", "8k")
                     for number, port in enumerate(hub_ports, 1)]

    def start_zookeeper(self, name: str) -> None:
        address = f"127.0.0.1:{free_port()}"
        os.environ["BK_CLUSTER"] = f"zk://{address}/ledgers"
        Process(f"{name}-zookeeper", "bash", "-c",
                'write_zookeeper "$0" "$1" && run_zookeeper "$0"',
                str(self.folder), address)
        wait_until(lambda: attempt("bk-ledger", "cluster", "init").returncode
                   in (0, os.EX_CANTCREAT), "ZooKeeper")

    def start_hubs(self) -> None:
        for hub in self.hubs:
            if not hub.is_running():
                hub.start()

    def restart_killed(self) -> None:
        for bookie in self.bookies:
            if not bookie.is_running():
                bookie.start(*BOOKIE_OPTIONS)
                wait_until(bookie.is_registered, f"the registration of {bookie.name}")
        self.start_hubs()

    def destroy(self) -> list[Process]:
        """Kill the servers, and return the clients, which are suspended."""
        step("destroy the cluster")
        check_survivors()
        clients = []
        for process in Process.all:
            if process.name.startswith(f"{self.folder.name}-"):
                process.stop(signal.SIGKILL)
            elif process.is_running():
                process.may_exit = True
                process.child.send_signal(signal.SIGSTOP)
                clients.append(process)
        shutil.rmtree(self.folder)
        for bookie in self.bookies:
            bookie.erase_disk()
        return clients


def list_files() -> set[Path]:
    return set(DIRECTORY.glob("*/*"))


def require_success(process: Process) -> None:
    if (status := process.wait()) != 0:
        raise Failure(f"{process.name} exited {status}:\n{process.log()}")


class Backups:
    def __init__(self, site: Site, workload: Workload, keep: int):
        self.site = site
        self.workload = workload
        self.keep = keep
        self.contents: dict[str, Contents] = {}  # by manifest, the oldest first
        self.checksums: dict[Path, int] = {}

    def kept(self) -> list[str]:
        return list(self.contents)[-self.keep:]

    def take(self, rng: random.Random, event: str) -> None:
        earlier = list_files()
        contents = self.workload.acknowledged()
        backup = Process("backup", "bk-ledger", "backup", "-v", "--keep", str(self.keep),
                         str(DIRECTORY))
        backup.may_exit = True
        files = rng.choice([1, 5, 15, 30])

        def is_under_way() -> bool:
            new = list_files() - earlier
            has_manifest = any("manifest" in path.name for path in new)
            return (not backup.is_running() or has_manifest
                    or event != "slowness" and len(new) >= files)

        self.workload.run_until(is_under_way, "the first files of the backup")
        self.cause(rng, event, backup)
        self.workload.run_until(lambda: not backup.is_running(), "the backup")
        contents.release_expired()
        status = backup.wait()
        step(f"the backup exited {status}: {backup.log().strip()}")
        if event not in ("bookie", "backup"):
            require_success(backup)
        # Even the manifest of a killed run must describe a complete backup.
        if manifests := set(DIRECTORY.glob("manifests/*")) - earlier:
            self.contents[manifests.pop().name] = contents
        elif status == 0:
            raise Failure("the backup exited 0 without a new manifest")
        self.check_files()

    def cause(self, rng: random.Random, event: str, backup: Process) -> None:
        if event == "slowness":
            self.slow_down(backup)
        elif event == "bookie":
            for bookie in rng.sample(self.site.bookies, rng.choice([1, 1, 2])):
                bookie.stop(signal.SIGKILL)
        elif event == "hub":
            rng.choice(self.site.hubs).stop(signal.SIGKILL)
        elif event == "writer":
            for stream in rng.sample(self.workload.streams, 5):
                step(f"kill and restart the writer of {stream.name}")
                stream.kill()
                stream.start()
        elif event == "backup":
            backup.stop(signal.SIGKILL)

    def slow_down(self, backup: Process) -> None:
        """Suspend the backup after its snapshots, until their ledgers are collected."""
        files = list_files()
        wait_until(lambda: not backup.is_running() or list_files() - files,
                   "the next file of the backup", 0)
        backup.child.send_signal(signal.SIGSTOP)
        self.workload.run_for(RECLAIM_SECONDS + 1)
        # The suspended backup may hold a lock, so the test must not wait for this.
        Process("compact", "bk-ledger", "compact").may_exit = True
        self.workload.run_for(2)
        backup.child.send_signal(signal.SIGCONT)

    def check_files(self) -> None:
        checksums = {path: zlib.crc32(path.read_bytes()) for path in list_files()
                     if not path.name.startswith("unfinished-")}
        for path, checksum in checksums.items():
            if self.checksums.get(path, checksum) != checksum:
                raise Failure(f"the finished file {path} has changed")
        self.checksums = checksums
        for manifest in self.kept():
            output_of("bk-ledger", "restore", "-n", "--from", manifest, str(DIRECTORY))


def restore(rng: random.Random, *options: str) -> None:
    command = ("bk-ledger", "restore", *options, str(DIRECTORY))
    for ledgers in sorted(rng.sample(range(1, 30), 2)):
        process = Process("restore", *command)
        wait_until(lambda: not process.is_running()
                   or output_of("bk-ledger", "list").count("\n") >= ledgers,
                   "the first ledgers of the restore", 0)
        process.stop(signal.SIGKILL)
        if process.wait() != -signal.SIGKILL:
            require_success(process)
            return
        step(f"killed the restore after at least {ledgers} ledgers")
        probe = attempt("bk-add", "-m", "line", "probe")
        if probe.returncode == 0:
            step("the cluster accepts writers, so the restore must be complete")
            return
        if probe.returncode != os.EX_TEMPFAIL:
            raise Failure(f"a refused writer exited {probe.returncode}: {probe.stderr}")
    output_of(*command)


def run_test(seed: int, episodes: int) -> None:
    rng = random.Random(seed)
    old_size, new_size = rng.sample([3, 4, 5], 2)
    hub_ports = [free_port(), free_port()]
    site = Site("old", old_size, seed % 2 == 0, hub_ports)
    site.start_hubs()
    workload = Workload(rng)
    backups = Backups(site, workload, keep=rng.randint(1, 3))
    keyed = KeyedTopic()
    keyed.add_job()
    consumers = Consumers()
    events = rng.sample(EVENTS, len(EVENTS))
    for episode in range(episodes + 1):
        event = events[(episode - 1) % len(events)] if episode else "nothing"
        step(f"EPISODE {episode}: {event}")
        site.restart_killed()
        workload.add_jobs(rng)
        consumers.publish(rng.randint(1, 5))
        workload.advance(rng.choice([10, 20, 40]))
        workload.abandoned.abandon()
        backups.take(rng, event)
    workload.run_for(0.3)  # The shipper gets ahead of its position in the backup.
    site.restart_killed()
    keyed.add_job()
    consumers.await_messages(consumers.publish(10))
    consumers.publish(rng.choice([0, 5]))  # These may still be unacknowledged.
    clients = site.destroy()

    site = Site("new", new_size, seed % 3 == 0, hub_ports)
    is_newest = seed % 5 != 0
    manifest = backups.kept()[-1 if is_newest else 0]
    step(f"restore {manifest}")
    restore(rng, *([] if is_newest else ["--from", manifest]))
    output_of("bk-ledger", "check")
    site.start_hubs()
    backups.contents[manifest].verify()
    keyed.add_job()
    messages = consumers.publish(60)
    for client in clients:
        client.child.send_signal(signal.SIGCONT)
    consumers.await_messages(messages)
    for stream in workload.streams:
        stream.resume()
    check_survivors()


if __name__ == "__main__":
    sys.exit(run_seed(run_test, "t/random/backup/run"))
