"""usage: compare.py RELEASE_BIN CURRENT_BIN FOLDER [SESSION...]

Runs the command lines in FOLDER/corpus with both sets of programs. It compares their
exit status, their standard output and the changes to what is stored. Each file of
the corpus is a session, which starts in an empty directory with a new local cluster.

The differences must be exactly those in FOLDER/differences. The exit status is 1 if
one is not listed, or if a listed one does not occur.
"""

import difflib
import os
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

REAP = Path(__file__).resolve().parents[2] / "lib/shell/reap"
# Only a hang should reach this limit, in seconds.
TIMEOUT = 180

# The release's programs run these commands after each command line, so the current
# programs must also store what the release can read.
LIST_LOGS = r"""bk-ledger list -J
    bk-ledger list --names -o '%n\n' | xargs -r bk-ledger show -J
    bk-ledger list -o '%l\n' | xargs -r bk-ledger show |
        awk '$1 == "ledger" { id = $2 } $1 == "property" { print id, $2 }' | sort
    bk-read --match '*' -o '%n %l:%e %s\n'"""
LIST_TOPICS = """hub-relay --list subscriptions | sort
    hub-relay -J --list topic news
    hub-sub --peek -J --match '*' | sort"""

# These values differ between two runs of the same programs, between machines, or with
# every release.
VARYING = [
    (r"\d{4}-\d\d-\d\dT[\d:.]+Z", "TIME"),
    (r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "UUID"),
    (r'\b[0-9a-f]{16}\b|(?<="hub":")[0-9a-f]+\b', "NUMBER"),
    (r'(?<!_size":)(?<!_ms":)-?\b\d{8,}', "NUMBER"),
    (r"^bk-add \d+\.\d+\.\d+", "bk-add VERSION"),
    (r'"host":"[^"]*"', '"host":"HOST"'),
    (r'"version":"\d+\.\d+\.\d+"', '"version":"VERSION"'),
    (r'"response_ms":\d+,"disk_ms":(\d+|null)', '"response_ms":NUMBER,"disk_ms":NUMBER'),
    (r"bk_cluster_bookie_\w+_seconds\{.*\n", ""),
    (r"free on b[123]", "free on BOOKIE"),
    (r'\b(pid"?[:\t]|id":\d+,"age_ms":)\d+', r"\1NUMBER"),
    (r'\bb[123](([,\t]|",")b[123])+\b', "BOOKIES"),
]

# A command line is identified as "SESSION$ COMMAND". Its result is a list of lines.
Results = dict[str, list[str]]


def refuse(problem: str) -> None:
    sys.exit(f"compare: {problem}")


class Session:
    """A directory and a local cluster, whose daemons the first command starts."""

    def __init__(self, home: str):
        self.home = home
        self.work = Path(home, "work")
        self.work.mkdir()

    def run(self, programs: str, command: str) -> tuple[int, list[str]]:
        settings = {"PATH": f"{programs}:{os.environ['PATH']}", "HOME": self.home,
                    "XDG_STATE_HOME": f"{self.home}/state", "TZ": "UTC",
                    "XDG_CONFIG_HOME": f"{self.home}/config"}
        result = subprocess.run(
            ["bash", "-o", "pipefail", "-c", command], cwd=self.work,
            env={**os.environ, **settings}, timeout=TIMEOUT, stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        return result.returncode, self.lines_of(result.stdout)

    def lines_of(self, output: bytes) -> list[str]:
        """Replace the varying values, and escape all but printable ASCII."""
        text = output.decode("latin-1").replace(self.home, "HOME")
        for pattern, replacement in VARYING:
            text = re.sub(pattern, replacement, text)
        *lines, rest = text.split("\n")
        if rest:
            lines.append(f"{rest} (no newline)")
        return [line.encode("unicode_escape").decode() for line in lines]

    def files(self) -> Iterator[str]:
        """Keys and exports contain random bytes, so their content is omitted."""
        for file in sorted(self.work.iterdir()):
            yield f"{file.name} has mode {file.stat().st_mode:o}"
            if file.is_file() and file.suffix not in (".key", ".export", ".dump"):
                for line in self.lines_of(file.read_bytes()):
                    yield f"{file.name}: {line}"


def changes(before: list[str], after: list[str]) -> list[str]:
    """Return the removed and the added lines, each after its sign."""
    diff = list(difflib.unified_diff(before, after, n=0, lineterm=""))
    return [line for line in diff[2:] if not line.startswith("@@")]


def play(script: Path, programs: str, release: str) -> Results:
    results: Results = {}
    listing = LIST_TOPICS if script.name.startswith("hub-") else LIST_LOGS
    with tempfile.TemporaryDirectory(prefix="bk-compare.") as home:
        session = Session(home)
        stored: list[str] = []
        try:
            for command in script.read_text().splitlines():
                if not command or command.startswith("#"):
                    continue
                key = f"{script.name}$ {command}"
                if key in results:
                    refuse(f"the corpus repeats {key}")
                status, output = session.run(programs, command)
                before = stored
                stored = [*session.run(release, listing)[1], *session.files()]
                if not results and (status != 0 or not stored):
                    refuse(f"{programs} cannot set up the session: {key}")
                results[key] = [f"status {status}",
                                *(f"output {line}" for line in output),
                                *(f"stored {line}" for line in changes(before, stored))]
        finally:
            subprocess.run([REAP, home], check=True)
    return results


def read_differences(file: Path) -> Results:
    listed: Results = {}
    for paragraph in file.read_text().strip().split("\n\n"):
        lines = [line for line in paragraph.splitlines() if not line.startswith("#")]
        if lines and not paragraph.startswith("# "):
            refuse(f"{file} gives no reason for {lines[0]}")
        difference: list[str] = []
        for line in lines:
            if line.startswith(("-", "+")):
                difference.append(line)
            elif line in listed:
                refuse(f"{file} repeats {line}")
            else:
                difference = listed[line] = []
    return listed


def main(release: str, current: str, folder: str, *names: str) -> int:
    listed = read_differences(Path(folder, "differences"))
    if names:
        listed = {key: listed[key] for key in listed if key.split("$")[0] in names}
    corpus = Path(folder, "corpus")
    for name in names:
        if not (corpus / name).is_file():
            refuse(f"{corpus} has no session {name}")
    found: Results = {}
    count = 0
    for script in [corpus / name for name in names] or sorted(corpus.iterdir()):
        # Unlike threads, processes receive Ctrl-C and then end their daemons.
        with ProcessPoolExecutor(2) as pool:
            old, new = pool.map(play, [script] * 2, [release, current], [release] * 2)
        count += len(old)
        found.update((key, changes(old[key], new[key]))
                     for key in old if old[key] != new[key])
    unlisted = [key for key in found if found[key] != listed.get(key)]
    absent = [key for key in listed if key not in found]
    for key in unlisted:
        print("This difference is not listed:", key, *found[key], "", sep="\n")
    for key in absent:
        print("This listed difference does not occur:", key, "", sep="\n")
    print(f"{count} command lines, {len(found)} with differences")
    return 1 if unlisted or absent else 0


if __name__ == "__main__":
    if len(sys.argv) < 4:
        print(__doc__, end="", file=sys.stderr)
        sys.exit(64)
    sys.exit(main(*[os.path.abspath(path) for path in sys.argv[1:4]], *sys.argv[4:]))
