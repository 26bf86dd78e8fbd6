"""Three machines that are set up as in bk-tour(7), and secured with keys.

Each machine is a host of hosts.py with a small data disk. The test and most of its
clients run on a fourth host. In a site with gates, only the gates and the checkers use
ZooKeeper.
"""

import os
import signal
from pathlib import Path

from cluster import Server, zookeeper_mode
from conditions import Conditions
from disks import MIB, Disk
from hosts import LOCAL_ADDRESS, Host, LocalHost, RemoteHost
from process import Process, output_of, step, wait_until

NAMES = ["one", "two", "three"]
CLUSTER = f"zk://{','.join(NAMES)}/ledgers"
GATES = f"bk://{','.join(NAMES)}"
DISK_SIZE = 192 * MIB


def replace_file(path: Path, text: str) -> None:
    path.with_suffix(".new").write_text(text)
    path.with_suffix(".new").replace(path)


class Identity:
    """The configuration and the key of one machine."""

    def __init__(self, name: str, peer: str, has_gates: bool, rights: str = ""):
        self.name = name
        self.peer = peer  # the first column in the peers file
        self.rights = rights
        self.folder = Path(name).absolute()
        self.folder.mkdir()
        self.config = self.folder / "config"
        self.config.write_text(f"cluster {GATES if has_gates else CLUSTER}\n"
                               "bk-gate.cluster zk://127.0.0.1/ledgers\n"
                               f"bk-gate.key-file {Path('gates.key').absolute()}\n"
                               f"bk-gate.servers {','.join(NAMES)}\n"
                               f"key-file {self.folder}/key\n"
                               f"peers-file {Path('peers').absolute()}\n")
        self.public_keys: list[str] = []
        self.generate_key()
        self.install_key()

    def generate_key(self) -> None:
        self.public_keys.append(
            output_of("bk-bookied", "--keygen", f"{self.folder}/key.new").strip())

    def install_key(self) -> None:
        (self.folder / "key.new").replace(self.folder / "key")


class Machine(RemoteHost):
    def __init__(self, number: int, has_gate: bool):
        super().__init__(NAMES[number - 1], number)
        self.number = number
        self.has_gate = has_gate
        self.identity = Identity(self.name, f"{self.address}:*", has_gate)
        self.folder = self.identity.folder
        self.bookie_id = f"{self.address}:3181"
        self.disk = Disk(self.folder / "srv", DISK_SIZE)
        self.services: list[Server] = []
        self.zookeeper: Process | None = None
        self.configure_zookeeper()

    def configure_zookeeper(self) -> None:
        """Use the timeouts of Debian's package."""
        (self.folder / "zookeeper").mkdir()
        (self.folder / "zookeeper/myid").write_text(f"{self.number}\n")
        (self.folder / "zoo.cfg").write_text("\n".join([
            "tickTime=2000", "initLimit=10", "syncLimit=5", "clientPort=2181",
            f"dataDir={self.folder}/zookeeper", "admin.enableServer=false",
            *(f"server.{i}={name}:2888:3888" for i, name in enumerate(NAMES, 1)), ""]))

    def power_on(self) -> None:
        """Boot the host, and start ZooKeeper on it."""
        step(f"power on {self.name}")
        self.boot()
        self.enter.append(f"BK_CONFIG={self.identity.config}")
        self.zookeeper = Process(f"{self.name}-zookeeper", *self.enter, "bash", "-c",
                                 'run_zookeeper "$0"', str(self.folder))
        self.services = [
            Server(f"{self.name}-bookie", self, "bk-bookied",
                   "bk-bookied", "--data", f"{self.disk.path}/bk"),
            Server(f"{self.name}-hub", self, "hub-relay", "hub-relay"),
            Server(f"{self.name}-repair", self, "bk-replicate",
                   "bk-ledger", "replicate", "--follow")]
        self.bookie = self.services[0]
        self.gate = Server(f"{self.name}-gate", self, "bk-gate", "bk-gate")
        if self.has_gate:
            self.services.insert(0, self.gate)

    def start_services(self) -> None:
        for service in self.services:
            service.start()

    def power_off(self) -> None:
        """The link goes first, so that no peer sees a connection end."""
        step(f"power off {self.name}")
        self.remove_link()
        for service in self.services:
            service.stop(signal.SIGKILL)
        for process in filter(None, [self.zookeeper, self.kernel]):
            process.stop(signal.SIGKILL)

    def shut_down(self) -> None:
        for service in reversed(self.services):
            service.stop()
        assert self.zookeeper is not None
        self.zookeeper.stop(signal.SIGTERM)
        self.power_off()

    def signal_gate(self, how: signal.Signals) -> None:
        assert self.gate.process is not None
        step(f"send {how.name} to {self.gate.name}")
        self.gate.process.child.send_signal(how)

    def block_ports(self, ports: str) -> None:
        """Drop the packets of these ports. TCP delivers them after unblock_ports()."""
        step(f"block the ports {ports} of {self.name}")
        output_of(*self.enter, "nft", "table inet cut { chain input { type filter hook "
                  f"input priority 0; tcp dport {{ {ports} }} drop; "
                  f"tcp sport {{ {ports} }} drop; }}; }}")

    def unblock_ports(self) -> None:
        step(f"unblock the ports of {self.name}")
        output_of(*self.enter, "nft", "delete table inet cut")

    def fill_disk(self) -> None:
        step(f"fill the disk of {self.name}")
        self.disk.fill("filler", 1)

    def free_disk(self) -> None:
        step(f"free the disk of {self.name}")
        (self.disk.path / "filler").unlink()


class Site:
    def __init__(self, conditions: Conditions, has_gates: bool):
        self.conditions = conditions
        self.has_gates = has_gates
        self.client = LocalHost()
        self.machines = [Machine(number, has_gates) for number in (1, 2, 3)]
        Path("hosts").write_text("127.0.0.1 localhost\n" + "".join(
            f"{machine.address} {machine.name}\n" for machine in self.machines))
        output_of("mount", "--bind", "hosts", "/etc/hosts")
        self.identities = [machine.identity for machine in self.machines]
        # The gates apply their rules to this key.
        self.limited = Identity("limited", "limited", has_gates, "add=own* read=own*")
        self.identities.append(Identity("client", "client", has_gates))
        os.environ["BK_CONFIG"] = str(self.identities[-1].config)
        # Gates accept each other's tickets only if they have the same key.
        self.gates_key = output_of("bk-bookied", "--keygen", "gates.key").strip()
        self.write_peers()
        conditions.prepare([*self.machines, self.client])
        for machine in self.machines:
            machine.power_on()
        self.await_zookeeper()
        output_of("bk-ledger", "cluster", "init", "--cluster", CLUSTER)
        for services in zip(*(machine.services for machine in self.machines)):
            for service in services:
                service.start()
        if conditions.has_full_disks:
            for machine in self.machines:
                machine.disk.fill("other-files", conditions.disk_share)

    def await_zookeeper(self) -> None:
        for machine in self.machines:
            wait_until(lambda: zookeeper_mode(machine), f"ZooKeeper on {machine.name}")

    def find_leader(self) -> Host:
        leaders: list[Host] = []

        def has_leader() -> bool:
            leaders.extend(m for m in self.machines if zookeeper_mode(m) == "leader")
            return bool(leaders)

        wait_until(has_leader, "a leader of ZooKeeper")
        step(f"the leader of ZooKeeper is {leaders[0].name}")
        return leaders[0]

    def change_conditions(self) -> None:
        self.conditions.change(self.find_leader, self.client, self.machines)

    def write_peers(self) -> None:
        """All machines share the file. Its last line admits the checker of copies."""
        lines = [f"{identity.peer} {key} {identity.rights}\n"
                 for identity in [*self.identities, self.limited]
                 for key in identity.public_keys]
        lines += [f"{machine.name}:3180 {self.gates_key}\n" for machine in self.machines]
        replace_file(Path("peers"), "".join(lines) + f"{LOCAL_ADDRESS} plain read\n")

    def reload(self) -> None:
        """Send SIGHUP to the daemons. The running clients get no signal."""
        for machine in self.machines:
            for service in filter(Server.is_running, machine.services):
                service.reload()

    def renew_key(self, identity: Identity) -> None:
        """List both keys as bk(7) says, change the key, and revoke the old one."""
        step(f"renew the key of {identity.name}")
        identity.generate_key()
        self.write_peers()
        self.reload()
        identity.install_key()
        self.reload()
        del identity.public_keys[0]
        self.write_peers()
        self.reload()
