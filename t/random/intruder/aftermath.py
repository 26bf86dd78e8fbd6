"""Checks that an intruder's ledgers stop no backup or repair of another machine's logs.

The cluster grows to three bookies, and the intruder leaves malformed ledgers on them.
A backup, its restore and the repair of a killed bookie must then keep the logs of db.
"""

import os
import random
import signal
import time
from collections.abc import Callable

from process import (Failure, Process, attempt, output_of, run_as_step, start_daemon,
                     wait_until)

FAR_ENTRIES = (1, 40, 2**31, 10**15, 2**63 - 2)
LENGTHS = (0, 1, 1, 1, -7, -2**63, 2**63 - 1)

Send = Callable[..., tuple[str, str]]


def start_bookie(name: str, address: str, *options: str) -> Process:
    return start_daemon(name, "bk-bookied", "--listen", address, "--journal",
                        f"{name}/journal", "--data", f"{name}/data", *options)


def leave_bad_ledger(rng: random.Random, send: Send, template: str,
                     bookies: list[str]) -> None:
    """The servers may refuse any step. The ledger then stays as it is."""
    ledger = send("id")[1]
    first, second = rng.sample(bookies, 2)
    send(f"load {template}", "field state 1", "field last -1", "field length 0",
         f"field ack {rng.choice([1, 2])}", f"fragment 0 0 {first} {second}",
         f"create {ledger} .")
    last, length = rng.choice(FAR_ENTRIES), rng.choice(LENGTHS)
    now = int(time.time() * 1000) + 1000
    entries = sorted({*range(rng.randrange(3)), rng.randrange(last + 1), last})
    for bookie in rng.choice([[first], [first, second], [first, second]]):
        for entry in entries:
            send(f"load {ledger}",
                 f"add {bookie} {ledger} - {min(entry - 1, 0)} {entry} {now} x {length}")
        send(f"lac {bookie} {ledger} - {last}")
    if rng.random() < 0.7:
        send(f"load {ledger}", "field state 3", f"field last {last}",
             f"field length {length}", f"set {ledger} .")
    if rng.random() < 0.5:
        number = int(ledger)
        send(f"create /underreplication/ledgers/0000/0000/0000/{number:04x}"
             f"/urL{number:010d} ")


def require_logs(logs: dict[str, str], *options: str) -> None:
    for log, text in logs.items():
        if output_of("bk-read", *options, log) != text:
            raise Failure(f"bk-read {' '.join(options)} {log} has changed")


def check_backup(logs: dict[str, str], address: str) -> None:
    """The exit statuses must agree on whether the backup is complete."""
    is_complete = run_as_step("bk-ledger", "backup", "backups").returncode == 0
    verified = run_as_step("bk-ledger", "restore", "-n", "backups").returncode
    if verified != (0 if is_complete else 1):
        raise Failure(f"restore -n exited {verified}")
    elsewhere = ("-C", "/dev/null", "--cluster", f"local:{os.getcwd()}/restored")
    bookie = start_bookie("b4", address, *elsewhere)
    restored = run_as_step("bk-ledger", "restore", *elsewhere, "--age-limits", "keep",
                           *([] if is_complete else ["--lose-entries"]), "backups")
    if restored.returncode != verified:
        raise Failure(f"the restore exited {restored.returncode}")
    require_logs(logs, *elsewhere)
    bookie.stop(signal.SIGTERM)


def check_repair(rng: random.Random, logs: dict[str, str], victim: Process) -> None:
    def is_repaired() -> bool:
        return attempt("bk-ledger", "check", *logs).returncode == 0

    output_of("bk-ledger", "cluster", "set", "lost-delay=1s")
    victim.stop(signal.SIGKILL)
    if is_repaired():
        raise Failure("the killed bookie had no ledger of db")
    if rng.random() < 0.5:
        service = Process("repair", "bk-ledger", "replicate", "--follow")
        wait_until(is_repaired, "the repair service", pause=0.5)
        service.stop(signal.SIGTERM)
    else:
        wait_until(lambda: run_as_step("bk-ledger", "replicate") and is_repaired(),
                   "the repair", pause=0.5)
    require_logs(logs)


def check_aftermath(rng: random.Random, send: Send, foreign: tuple[str, ...]) -> None:
    second, third, fourth = os.environ["SPARE_ADDRESSES"].split()
    two_copies = ("-E", "2", "-W", "2", "-A", "2", "-m", "line")
    victim = start_bookie("b2", second)
    for machine in "web", "db":
        output_of("env", "-u", "BK_CLUSTER", f"BK_CONFIG={machine}.conf", "bk-add",
                  *two_copies, f"copies.{machine}")
    start_bookie("b3", third)
    template = output_of("bk-ledger", "list", "-o", "%l\\n", "copies.web").strip()
    for _ in range(rng.choice([0, 1, 4, 16])):
        leave_bad_ledger(rng, send, template, [os.environ["BOOKIE"], second, third])
    logs = {log: output_of("bk-read", log) for log in (*foreign, "copies.db")}
    check_backup(logs, fourth)
    check_repair(rng, logs, victim)
