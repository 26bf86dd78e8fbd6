"""A new account on an otherwise empty machine, with a shell on a terminal."""

import os
import pty
import pwd
import re
import select
import signal
import subprocess
import sys
import termios
import time
import traceback
from collections.abc import Callable
from pathlib import Path

TIMEOUT = 120
HOME = "/home/ann"
PREFIX = "/run/prefix"
# The programs and their libraries come first, because the other mounts may hide them.
MOUNTS = f"""
    mount --make-rprivate /
    mount -t proc none /proc
    mount -t tmpfs none /run
    mkdir {PREFIX}
    mount --bind "$1/.." {PREFIX}
    for folder in /home /srv /tmp /var/log; do mount -t tmpfs none $folder; done
    [ ! -d /etc/bk ] || mount -t tmpfs none /etc/bk
    install -d -o nobody {HOME}
    ip link set lo up
"""
PROMPT = re.compile("\x1e([0-9]*)\x1f")
QUESTION = re.compile(r"\[y/N\] *$")
# The trap notices a failure that is not the last command of its line. The shell would
# report the end of each job that it has not disowned.
SHELL_SETTINGS = (r"set -o pipefail; trap 'failure=$?' ERR; PS2=$'\036\037';"
                  r" PS1=$'\036$result\037';"
                  " PROMPT_COMMAND='result=$?; result=${failure:-$result}; failure=;"
                  " disown -a'")


class Failure(Exception):
    pass


def in_child(function: Callable[[], bool]) -> bool:
    """Calls the function in a new process, and reaps any orphans meanwhile."""
    sys.stdout.flush()
    if (child := os.fork()) == 0:
        succeeded = False
        try:
            succeeded = function()
        except Exception:
            traceback.print_exc()
        finally:
            sys.stdout.flush()
            os._exit(not succeeded)
    while (ended := os.wait())[0] != child:
        pass
    return ended[1] == 0


def in_new_account(programs: Path, function: Callable[[], bool]) -> bool:
    """Calls the function as the user nobody, with private ports, folders and processes.

    An example can therefore use port 5140 or /var/log, and cannot harm the host or reach
    another one. All its processes end with the function.
    """
    def unshare() -> bool:
        os.unshare(os.CLONE_NEWNS | os.CLONE_NEWNET | os.CLONE_NEWPID)
        return in_child(init)

    def init() -> bool:
        subprocess.run(["sh", "-ec", MOUNTS, "sh", programs], check=True)
        return in_child(log_in)

    def log_in() -> bool:
        user = pwd.getpwnam("nobody")
        os.setgroups([])
        os.setgid(user.pw_gid)
        os.setuid(user.pw_uid)
        os.chdir(HOME)
        tunables = os.environ.get("GLIBC_TUNABLES", "")
        os.environ.clear()
        os.environ.update(HOME=HOME, PATH=f"{PREFIX}/bin:/usr/bin:/bin", LC_ALL="C.UTF-8",
                          TERM="dumb", TZ="CET-1", GLIBC_TUNABLES=tunables)
        return function()

    return in_child(unshare)


def is_any_process_dying() -> bool:
    """Tells whether a process has received SIGKILL and has not been reaped."""
    for status in Path("/proc").glob("[0-9]*/status"):
        try:
            pending = status.read_text().partition("ShdPnd:")[2].split()[0]
        except OSError:
            continue
        if int(pending, 16) & 1 << 8:
            return True
    return False


class Terminal:
    """An interactive bash. The user agrees to every question."""

    def __init__(self) -> None:
        child, self.master = pty.fork()
        if child == 0:
            settings = termios.tcgetattr(0)
            settings[3] &= ~termios.ECHO
            termios.tcsetattr(0, termios.TCSANOW, settings)
            termios.tcsetwinsize(0, (24, 80))
            for number in signal.SIGINT, signal.SIGPIPE:
                signal.signal(number, signal.SIG_DFL)
            os.execlp("bash", "bash", "--norc", "--noediting", "-i")
        self.output = ""
        self.type(SHELL_SETTINGS)
        self.await_prompt()

    def type(self, line: str) -> None:
        os.write(self.master, f"{line}\n".encode())

    def interrupt(self) -> None:
        os.write(self.master, b"\x03")
        self.await_prompt()

    def poll_prompt(self, seconds: float) -> int | None:
        """Collects output. At a prompt, returns the last command's exit status."""
        if select.select([self.master], [], [], seconds)[0]:
            text = os.read(self.master, 65536).decode(errors="replace")
            self.output += text.replace("\r", "")
        if QUESTION.search(self.output[-80:]):
            self.output += "y\n"
            self.type("y")
        if (prompt := PROMPT.search(self.output)) is None:
            return None
        self.output = PROMPT.sub("", self.output)
        return int(prompt[1] or 0)

    def await_prompt(self) -> int:
        deadline = time.monotonic() + TIMEOUT
        while (status := self.poll_prompt(1)) is None:
            if time.monotonic() > deadline:
                raise Failure(f"the command did not end within {TIMEOUT} s")
        # A person types the next command only after a killed process has gone.
        while is_any_process_dying() and time.monotonic() < deadline:
            time.sleep(0.01)
        return status
