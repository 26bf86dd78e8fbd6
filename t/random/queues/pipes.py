"""pipes.py SEED [RUNS]: lets real programs read hub-sub's pipe until they fail,
hub-sub is stopped, or the queue is empty.

Each reader prints the number of every line that it processes. The checker compares those
numbers with the lines that the queue still has. No unprocessed line may be lost, and
only a failed reader with a buffer may repeat any. The test needs a running hub.
"""

import random
import signal
import subprocess
import sys
from dataclasses import dataclass


@dataclass(frozen=True)
class Reader:
    """A shell command that exits after it has processed $LIMIT lines."""

    command: str
    reads_singly: bool = False
    # Some programs print nothing until they have more input.
    streams: bool = True


# The first job lasts until hub-sub has polled, so that the machine's speed is irrelevant.
LOOP = """%s -c 'i=0; while read -r n _; do echo "$n"; i=$((i + 1))
    [ $i != $LIMIT ] || break
    [ $i != 1 ] || while [ $(hub-sub -s x --lag $TOPIC) = $LAG ]; do :; done; done'"""
READERS = [
    Reader(LOOP % "bash", reads_singly=True),
    Reader(LOOP % "dash", reads_singly=True),
    Reader("head -n $LIMIT", streams=False),
    Reader("grep --line-buffered -m $LIMIT ."),
    Reader("awk -W interactive '{ print $1 } NR == ENVIRON[\"LIMIT\"] { exit 1 }'"),
    Reader("""python3 -c 'import os, sys, time
for i, line in enumerate(sys.stdin, 1):
    print(line.split()[0], flush=True)
    if i == int(os.environ["LIMIT"]):
        time.sleep(0.1)
        sys.exit(1)'"""),
    Reader("""xargs -d '\\n' -n 1 sh -c 'echo "$0"
    [ ${0%% *} != $LAST ] || exit 255'"""),
]
CAT = Reader("cat")
NO_LIMIT = 10**6


def hub_sub(*arguments: str) -> str:
    return subprocess.run(["hub-sub", "-s", "x", *arguments], check=True, text=True,
                          stdout=subprocess.PIPE, timeout=60).stdout


def numbers(lines: list[str]) -> list[int]:
    return [int(line.split()[0]) for line in lines]


def consume(topic: str, options: list[str], reader: Reader, queued: list[int], limit: int,
            stop_after: int) -> list[int]:
    """Return the processed lines. Send SIGTERM after `stop_after` lines, unless 0."""
    settings = [f"LIMIT={limit}", f"LAST={queued[0] + limit - 1}", f"LAG={len(queued)}",
                f"TOPIC={topic}"]
    command = ["env", *settings, "timeout", "-sKILL", "60", "sh", "-c", reader.command]
    with subprocess.Popen(["hub-sub", "-s", "x", "--drain", *options, topic],
                          stdout=subprocess.PIPE) as writer:
        with subprocess.Popen(command, stdin=writer.stdout, stdout=subprocess.PIPE,
                              text=True) as process:
            assert writer.stdout and process.stdout
            writer.stdout.close()
            lines = [process.stdout.readline() for _ in range(stop_after)]
            if stop_after:
                writer.terminate()
            lines += process.stdout.readlines()
        assert process.returncode != -signal.SIGKILL, "the reader has timed out"
    assert writer.returncode == 0 or limit != NO_LIMIT, writer.returncode
    assert writer.returncode in (0, -signal.SIGPIPE), writer.returncode
    return numbers(lines)


def run(rng: random.Random, topic: str) -> None:
    ending = rng.choice(["failure", "failure", "signal", "end"])
    reader = rng.choice([r for r in READERS if r.streams or ending != "signal"]
                        + [CAT] * (ending != "failure"))
    is_fast = reader.command.startswith(("cat", "grep", "python"))
    count = rng.choice([1, 2, 3, 40, 400] + [20000] * is_fast)
    width = rng.choice([0, 20, 400] + [9000] * (count < 400 and not reader.reads_singly))
    window = rng.choice([None, None, 1, 10, 5000] if count < 20000 else [None, 100, 5000])
    options = [f"--window={window}"] * bool(window) + ["--shared"] * (rng.random() < 0.25)
    point = rng.randint(1, count)
    print(f"{topic}: {ending} at {point} of {count}, width {width}, {options}:",
          reader.command[:12], flush=True)

    queued = list(range(1, count + 1))
    hub_sub("-c", "0", topic)
    subprocess.run(["hub-pub", topic], check=True, text=True, timeout=60,
                   input="".join(f"{n} {'x' * rng.randint(0, width)}\n" for n in queued))
    limit = point if ending == "failure" else NO_LIMIT
    stop_after = point if ending == "signal" else 0
    processed = consume(topic, options, reader, queued, limit, stop_after)
    remaining = numbers(hub_sub("--drain", "--ack=write", topic).splitlines())
    lost = set(queued) - set(processed) - set(remaining)
    repeated = set(processed) & set(remaining)

    assert processed == queued[:max(len(processed), point)], "wrong output"
    assert ending != "end" or processed == queued, "the output is incomplete"
    assert not lost, f"lost: {sorted(lost)}"
    if ending != "failure" or reader.reads_singly:
        assert not repeated, f"repeated: {sorted(repeated)}"
    assert window is None or len(repeated) <= window, f"repeated: {sorted(repeated)}"


def main(seed: str, runs: str = "40") -> None:
    rng = random.Random(int(seed))
    for i in range(int(runs)):
        run(rng, f"pipes-{seed}-{i}")


if __name__ == "__main__":
    main(*sys.argv[1:])
