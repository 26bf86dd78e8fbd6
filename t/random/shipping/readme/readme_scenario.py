"""readme_scenario.py SEED EPISODES: tests the README's bk-ship command in any directory.

The seed selects the programs that write to the directory, their rotation schemes and
their past. It also selects whether the pattern is quoted, and whether the command runs
from cron, with -F, or in both ways. In each episode the programs write and rotate, and
the shipper may be killed. Then stored_lines.py and promises.py judge all logs together.

The directory has the archives of twelve rotation schemes, and files that only look like
archives. No line may be stored twice, and each readable one must be stored. A warning may
replace an archive from before the first run, if the manual does not promise its import.
Without quotes, a file is not required until it or its program's current file is an
operand. Any other warning needs a deleted file or a clash of log names.

If $EARLIER_SHIPPER names the bk-ship of an earlier release, that program fills the logs
first. The script "run" provides the empty folder and the metadata store.
"""

import os
import random
import signal
import sys
import time
from pathlib import Path

from alarms import is_faultless
from applications import Application
from cluster import Bookie
from costs import Costs, check_cost
from process import TIMEOUT, Failure, check_survivors, step
from promises import Promises
from readme_command import Command, read_logs
from rotation_schemes import SCHEMES, Logrotate
from seeds import run_seed
from stored_lines import StoredLines
from time_skip import await_later_file_time, skip_time

CATCH_UP_SECONDS = float(os.environ.get("CATCH_UP_SECONDS", TIMEOUT))
EARLIER_SHIPPER = os.environ.get("EARLIER_SHIPPER")
LOGS, OTHER = Path("logs").absolute(), Path("other").absolute()
DAY = 24 * 3600
LINE_SIZE = 60
# In bytes: for the libraries and settings, and for identifying a file by its content.
FIXED_READS = 256 * 1024
READS_PER_FILE = 64 * 1024


class Scenario:
    def __init__(self, seed: int):
        self.rng = rng = random.Random(f"readme/{seed}")
        self.has_kills = not is_faultless(seed) and rng.random() < 0.4
        self.has_clash = rng.random() < 0.15
        self.has_direct_runs = rng.random() < 0.2
        self.has_late_writes = rng.random() < 0.2
        self.share_of_followers = rng.choice([0, 0, 0, 0.5, 1])
        folders = rng.sample([LOGS, OTHER], 2) if self.has_clash else [LOGS]
        for folder in folders:
            folder.mkdir()
        self.command = Command(folders, rng)
        self.applications: list[Application] = []
        self.stored = StoredLines(self.applications)
        self.promises = Promises(self.stored, self.command)
        self.bookies = [Bookie(name) for name in ("b1", "b2")]
        self.is_following = False
        self.intruder: Application | None = None
        skip_time(0)

    # The directory

    def new_banner(self, name: str) -> list[str]:
        return [f"2025-12-01 00:00:00 INFO {name} starts with setting {number}"
                for number in range(self.rng.choice([0, 0, 1, 3, 120]))]

    def add_applications(self) -> None:
        rng = self.rng
        for name in ["app", "db", "app-admin"][:rng.choice([1, 1, 1, 2, 3])]:
            path = LOGS / f"{name}.log"
            self.applications.append(
                Application(path, self.new_banner(name), rng.choice(SCHEMES)(path, rng)))
        if rng.random() < 0.3:
            self.add_workers()
        if self.has_clash:
            for path in LOGS / "error.log", OTHER / "orders.log":
                self.applications.append(Application(path, []))
                self.write(self.applications[-1])

    def add_workers(self) -> None:
        """These files look like the archives of worker.log, but are independent."""
        banner = self.new_banner("worker") or self.new_banner("worker")
        workers = [Application(LOGS / f"worker.{n}.log", banner) for n in (1, 2)]
        if (chance := self.rng.random()) < 0.6:
            path = LOGS / "worker.log"
            scheme = Logrotate("{0}.log.{1}", path, self.rng) if chance < 0.2 else None
            workers.append(Application(path, banner, scheme))
        self.applications += self.rng.sample(workers, len(workers))

    def write(self, program: Application) -> None:
        program.write(self.rng.choice([1, 2, 5, 40, 200]))

    def rotate(self, program: Application) -> None:
        """Afterwards the current file may be absent or empty, or have only a banner."""
        if not program.files[-1].lines or self.rng.random() < 0.6:
            self.write(program)
        program.rotate()
        if self.has_late_writes and not self.is_following and self.rng.random() < 0.3:
            program.write_late(2)
        if (chance := self.rng.random()) < 0.6:
            self.write(program)
        elif chance < 0.7:
            program.write(0)

    def skip_time(self, seconds: int) -> None:
        step(f"let {seconds} seconds pass")
        skip_time(seconds)

    def create_past(self) -> None:
        """Days pass between the rotations, or the files are backdated, or neither."""
        ageing = self.rng.choice(["days", "days", "backdated", "none"])
        rotations = {program: self.rng.choice([0, 1, 2, 3, 5]) if program.scheme else 0
                     for program in self.applications}
        for days_ago in range(max(rotations.values()), 0, -1):
            for program in self.applications:
                if rotations[program] >= days_ago:
                    self.write(program)
                    if ageing == "backdated":
                        step(f"date {program.files[-1]} {days_ago} day(s) back")
                        os.utime(program.current(), (time.time() - days_ago * DAY,) * 2)
                    program.rotate()
            if ageing == "days":
                self.skip_time(DAY)
        for program in self.applications:
            for file in program.files[:-1]:
                file.is_past = True
            if (chance := self.rng.random()) < 0.7:
                self.write(program)
            elif chance < 0.8:
                program.write(0)
        await_later_file_time()

    def change_files(self) -> None:
        for program in self.rng.sample(self.applications, len(self.applications)):
            if self.rng.random() < 0.6:
                self.write(program)
            for _ in range(self.rng.choice([0, 1, 1, 1, 2, 3]) if program.scheme else 0):
                self.rotate(program)
        await_later_file_time()

    def add_clash(self, is_first_run: bool) -> None:
        """At the first run, neither file was shipped before, so both are refused."""
        original = next(p for p in self.applications if p.path.name == "error.log")
        self.intruder = Application(OTHER / original.path.name, [])
        self.applications.append(self.intruder)
        self.write(self.intruder)
        self.promises.refused += [self.intruder] + [original] * is_first_run

    # The shipper

    def ship_from_cron(self, only: Path | None = None) -> None:
        self.command.start(only=only)
        status = self.command.wait()
        messages = self.command.take_messages()
        step(f"    exit status {status}")
        self.stored.check(read_logs())
        if problem := self.promises.problem():
            raise Failure(problem)
        self.accept(messages)
        self.promises.check_status(status, messages)

    def ship_one_archive(self) -> None:
        if archives := [file for program in self.applications
                        for file in program.archives()[-2:]]:
            file = self.rng.choice(archives)
            self.stored.shipped_directly.add(file)
            self.ship_from_cron(only=file.path)

    def await_follower(self) -> None:
        deadline = time.monotonic() + CATCH_UP_SECONDS
        messages = []
        pause = 0.03
        while True:
            time.sleep(pause)
            messages += self.command.take_messages()
            check_survivors()
            self.stored.check(read_logs())
            if not (problem := self.promises.problem()):
                break
            if time.monotonic() > deadline:
                raise Failure(problem)
            pause = min(2 * pause, 0.3)
        self.accept(messages)

    def start_follower(self) -> None:
        self.is_following = True
        self.command.start("-F")
        self.await_follower()

    def stop_follower(self) -> None:
        if self.has_kills and self.rng.random() < 0.5:
            self.command.stop(signal.SIGKILL)
        else:
            self.command.await_signal_handler()
            status = self.command.stop(signal.SIGTERM)
            if status not in (0, os.EX_USAGE * bool(self.promises.refused)):
                raise Failure(f"the wrong exit status: {status} after SIGTERM")
        self.is_following = False
        self.observe_interrupted_run()

    def kill_shipper(self) -> None:
        """Kill a run, if possible while it stores a backlog."""
        program = self.rng.choice(self.applications)
        program.write(self.rng.choice([5, 2000]))
        reads = self.rng.randrange(10, 150)
        if self.is_following:
            self.command.stop(signal.SIGKILL)
        else:
            self.command.start()
            self.command.kill_after(reads)
        self.is_following = False
        self.observe_interrupted_run()

    def observe_interrupted_run(self) -> None:
        messages = self.command.take_messages()
        self.stored.check(read_logs())
        self.promises.check_messages(messages)

    def accept(self, messages: list[str]) -> None:
        self.promises.check_messages(messages)
        self.promises.record_progress()
        step(f"CHECKED {self.stored.counts.total()} lines, {len(self.stored.logs)} logs")

    # The course of the test

    def run_earlier_release(self, shipper: str) -> None:
        program, self.command.program = self.command.program, shipper
        for run in range(self.rng.randint(2, 4)):
            if run > 0:
                self.change_files()
            self.command.start()
            self.command.wait()
            self.command.take_messages()
        self.command.program = program
        self.stored.inherit(read_logs())
        self.promises.excuse_earlier_release()
        step(f"the earlier release has stored {self.stored.counts.total()} lines, of "
             f"which {len(self.stored.counts)} differ")

    def ship(self) -> None:
        if self.is_following:
            self.await_follower()
        elif self.rng.random() < self.share_of_followers:
            self.start_follower()
        else:
            self.ship_from_cron()

    def run_episode(self) -> None:
        rng = self.rng
        if self.is_following and rng.random() < 0.4:
            self.stop_follower()
        if not self.is_following and rng.random() < 0.5:
            self.skip_time(rng.choice([300, 300, 3600, DAY]))
        if self.has_clash and self.intruder is None and rng.random() < 0.5:
            self.add_clash(is_first_run=False)
        self.change_files()
        if self.has_kills and rng.random() < 0.5:
            self.kill_shipper()
            if rng.random() < 0.5:
                self.change_files()
        if self.has_direct_runs and not self.is_following and rng.random() < 0.5:
            self.ship_one_archive()
        self.ship()

    def check_idle_run(self) -> None:
        """A run that finds nothing new must be cheap, however long the past is."""
        costs = Costs(os.environ["BK_CLUSTER"])
        ledgers = set(costs.list_ids())
        self.ship_from_cron()
        check_cost("new ledgers of an idle run", len(set(costs.list_ids()) - ledgers), 0)
        sizes = [file.path.stat().st_size for file in self.stored.files() if file.path]
        check_cost("bytes read by an idle run", self.command.bytes_read,
                   FIXED_READS + 4 * sum(sizes) + READS_PER_FILE * len(sizes))

    def check_costs(self) -> None:
        """Each run may start a ledger in each log, and so may each file."""
        costs = Costs(os.environ["BK_CLUSTER"])
        costs.sample(bookie.process for bookie in self.bookies)
        files, lines = len(self.stored.files()), self.stored.counts.total()
        costs.check(faults=self.command.kills, records=lines, size=lines * LINE_SIZE,
                    ledgers=len(self.stored.logs) * self.command.runs + 2 * files,
                    owners=files + len(self.bookies))

    def run(self, episodes: int) -> None:
        for bookie in self.bookies:
            bookie.start()
        self.add_applications()
        self.create_past()
        if EARLIER_SHIPPER:
            self.run_earlier_release(EARLIER_SHIPPER)
        elif self.has_clash and self.rng.random() < 0.2:
            self.add_clash(is_first_run=True)
        if self.has_kills and self.rng.random() < 0.3:
            self.kill_shipper()
        self.ship()
        for episode in range(1, episodes + 1):
            step(f"EPISODE {episode}")
            self.run_episode()
        step("END: every program has its current file, and a last run repeats nothing")
        if self.is_following:
            self.stop_follower()
        for program in self.applications:
            self.write(program)
        self.ship_from_cron()
        self.check_idle_run()
        self.check_costs()


if __name__ == "__main__":
    prefix = f"EARLIER_SHIPPER={EARLIER_SHIPPER} " if EARLIER_SHIPPER else ""
    sys.exit(run_seed(lambda seed, episodes: Scenario(seed).run(episodes),
                      f"{prefix}t/random/shipping/run readme"))
