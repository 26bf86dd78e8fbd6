"""index_history.py SEED STEPS: changes the log "app" at random, and compares
searches with a model after each step.

The log grows by parked and closed ledgers, and is indexed, closed, recovered, truncated
and loaded.
"""

import random
import re
import subprocess
import sys

WORD = re.compile(r"\w\w", re.ASCII)
ESCAPE = re.compile(
    r"(?:\x1b|\\u001[bB]|#033)\[[0-9;:]*[mK]|\\[nrt]|\\u[0-9a-fA-F]{4}|#01[125]")
SEPARATORS = [
    " ", " ", ".", "=", "_", "", "\\n", "\\r", "\\t", "\\T", "\\b", "\\\\n", "\\u003c",
    "\\u00E9", "\\u00g9", "\\u003", "#011", "#012", "#015", "#013", "#033", "\x1b[m",
    "\x1b[1;31m", "\x1b[38:5:1m\x1b[K", "\x1b[2J", "\x1b[k", "\\u001b[0m", "\\u001B[32m",
    "\\u001c[0m", "#033[01m", "[31m", "é",
]
PADDING = "~" * 9000


class History:
    def __init__(self, seed: str) -> None:
        self.rng = random.Random(seed)
        self.lines: list[str] = []
        self.tokens: list[str] = []
        self.hits = self.escaped_hits = 0

    def run(self, *args: str, data: str = "") -> str:
        return subprocess.run(args, input=data, encoding="utf-8",
                              stdout=subprocess.PIPE, check=True).stdout

    def token(self) -> str:
        rng = self.rng
        self.tokens.append(rng.choice([
            f"{rng.getrandbits(32):x}", f"Id{rng.getrandbits(20)}",
            f"w{rng.getrandbits(20)}é", ".".join(str(rng.randrange(256)) for _ in "1234"),
        ]))
        return self.tokens[-1]

    def new_lines(self, count: int) -> str:
        first = len(self.lines)
        for _ in range(count):
            self.lines.append("".join(
                self.rng.choice(SEPARATORS) + self.token() for _ in range(4)))
        return "".join(f"{line}{PADDING}\n" for line in self.lines[first:])

    def crash_writer(self) -> None:
        """Claims the parked ledger, searches and indexes it, and kills the writer."""
        self.run("bk-add", "--reuse-ledger", "app", data=self.new_lines(1))
        with subprocess.Popen(["bk-add", "--reuse-ledger", "-o", "%e\n", "app"],
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              encoding="utf-8") as writer:
            assert writer.stdin and writer.stdout
            try:
                writer.stdin.write("\n")
                writer.stdin.flush()
                assert writer.stdout.readline()
                self.run("bk-ledger", "index", "app")
                self.search()
            finally:
                writer.kill()
        self.lines.append("")
        self.run("bk-read", "--recover", "-n0", "app")

    def change(self) -> None:
        rng = self.rng
        action = rng.choice(["park"] * 5 + ["add", "close", "crash", "truncate", "load"])
        print(action)
        if action in ("park", "add"):
            self.run("bk-add", *["--reuse-ledger"] * (action != "add"), "app",
                     data=self.new_lines(rng.choice([1, 9, 70])))
        elif action == "close":
            self.run("bk-ledger", "close", "-q", "app")
        elif action == "crash":
            self.crash_writer()
        elif action == "truncate":
            self.run("bk-ledger", "truncate", "-qy", "--count", "3", "app")
            deleted = len(self.lines) - len(self.run("bk-read", "-o", ".", "app"))
            del self.lines[:deleted]
        else:
            self.run("bk-ledger", "load", "-q", data=self.run("bk-ledger", "dump"))
        if rng.random() < 0.8:
            self.index()

    def index(self) -> None:
        print("index")
        self.run("bk-ledger", "index", "app")
        assert not self.run("bk-ledger", "index", "-n", "app")
        listed = self.run("bk-ledger", "list", "-o", "%l\n").split()
        shown = self.run("bk-ledger", "show", "-J", *listed)
        assert shown.count('"bk.index"') == shown.count('"bk.index.keys"')
        assert shown.count('"bk.index.parked"') <= 1

    def text(self, fold: bool) -> str:
        rng = self.rng
        recent = self.lines[-rng.choice([2, 80, len(self.lines)]):]
        line = rng.choice([line for line in recent if line])
        start = rng.choice([0, *escape_ends(line), rng.randrange(len(line))])
        text = rng.choice([line[start:], line[start:][: rng.randint(1, 20)],
                           rng.choice([t for t in self.tokens if t in line])])
        return (text.swapcase() if fold else text) or "absent"

    def search(self) -> None:
        rng = self.rng
        fold = rng.random() < 0.3
        count = rng.choice([1, 1, 2, 40])
        texts = [self.text(fold) for _ in range(count)]
        is_any = len(texts) > 2 or rng.random() < 0.6
        args = ["-i"] * fold + ["--any"] * is_any + [f"--find={text}" for text in texts]
        want = [line for line in self.lines if (any if is_any else all)(
            finds(text, line, fold, True) for text in texts)]
        self.hits += bool(want)
        self.escaped_hits += any(
            not any(finds(text, line, fold, False) for text in texts) for line in want)
        option = rng.choice(["-q", "-q", "-n2", "-c2", "--merge", "--since=2000-01-01"])
        want = want[-2:] if option == "-n2" else want[:2] if option == "-c2" else want
        output = self.run("bk-read", option, *args, "app")
        got = [line.rstrip("~") for line in output.split("\n")[:-1]]
        assert got == want, (option, set(got) ^ set(want), args)


def escape_ends(line: str) -> list[int]:
    return [m.end() for m in ESCAPE.finditer(line)]


def finds(text: str, line: str, fold: bool, knows_escapes: bool) -> bool:
    wanted, folded = (text.lower(), line.lower()) if fold else (text, line)
    at = folded.find(wanted)
    while at >= 0:
        begins = at == 0 or not WORD.match(line, at - 1) or (
            knows_escapes and at in escape_ends(line))
        if begins and not WORD.match(line, at + len(text) - 1):
            return True
        at = folded.find(wanted, at + 1)
    return False


def main() -> None:
    steps = int(sys.argv[2])
    history = History(sys.argv[1])
    history.run("bk-add", "--reuse-ledger", "app", data=history.new_lines(9))
    for _ in range(steps):
        history.change()
        for _ in range(5):
            history.search()
    assert history.hits > steps and history.escaped_hits > steps // 4


if __name__ == "__main__":
    main()
