"""Writes the messages of t/random/rules/run, and checks what is stored of them.

    print SEED                              print a batch
    part 0|1                                send a container's next part; 1 cuts it
    send SEED PORT HTTP_PORT required|optional WAY...   send a batch in each way
    check journal|listen LOG                compare the log with all batches
    search PATH...                          fail if a file reveals a secret or a rule

The file "sent" has a line for each batch. The checker uses no expression of the rules.
"""

import http.client
import json
import random
import re
import socket
import subprocess
import sys
from pathlib import Path

SENT = Path("sent")
HEALTH_CHECK = "GET /healthz"
SECRET = "SECRET"
MARGIN = 1024
# The first and last text of a container's part, if it is cut there.
REST, CUT = f"debug {SECRET}", " token="
PADDING = "~" * MARGIN


def lines_of(path: Path) -> list[str]:
    return path.read_text().splitlines() if path.exists() else []


def read_batches() -> list[tuple[bool, list[str]]]:
    return list(map(json.loads, lines_of(SENT)))


def record(is_required: bool, lines: list[str]) -> None:
    with SENT.open("a") as file:
        print(json.dumps([is_required, lines]), file=file)


def new_batch(rng: random.Random, is_required: bool) -> list[str]:
    """Each message but a health check has a name, which no mask matches."""
    batch, lines = len(read_batches()), []
    noise = rng.choice([0, 0.3, 0.9, 1])
    for i in range(rng.choice([1, 5, 60])):
        name = f"[{batch}.{i}]"
        lines.append(HEALTH_CHECK if rng.random() < noise else rng.choice([
            f"{name} {HEALTH_CHECK}", f"debug {name}", f"{name} pin 123456",
            f'{name} "\u00e9" token={SECRET}{rng.randrange(99999)} end']))
    record(is_required, lines)
    return lines


def send_part(is_cut: bool) -> None:
    batches = read_batches()
    parts = [lines[0] for _, lines in batches if PADDING in lines[0]]
    start = REST if parts and parts[-1].endswith(CUT) else ""
    line = f"{start}{PADDING}[{len(batches)}.0]{PADDING}{CUT if is_cut else ''}"
    record(True, [line])
    fields = f"SYSLOG_IDENTIFIER=test\nCONTAINER_ID=1\nMESSAGE={line}\n"
    if is_cut:
        fields += "CONTAINER_PARTIAL_MESSAGE=true\n"
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as peer:
        peer.sendto(fields.encode(), "/run/systemd/journal/socket")


def send(way: str, lines: list[str], port: int, http_port: int) -> None:
    body = "\n".join(lines).encode()
    if way == "http":
        client = http.client.HTTPConnection("127.0.0.1", http_port, timeout=180)
        client.request("POST", "/", body)
        assert client.getresponse().status == 200
        return
    kind = socket.SOCK_DGRAM if way == "udp" else socket.SOCK_STREAM
    with socket.socket(type=kind) as peer:
        peer.settimeout(180)
        peer.connect(("127.0.0.1", port))
        if way == "udp":
            for line in lines:
                peer.send(line.encode())
            return
        if way == "octets":
            frames = map(str.encode, ["<1>", *lines])
            body = b"".join(b"%d %s" % (len(frame), frame) for frame in frames)
        peer.sendall(body)
        peer.shutdown(socket.SHUT_WR)
        assert way == "unconfirmed" or peer.recv(1) == b""


def secret_hashes() -> set[str]:
    """Return the hashes in the journal's cursors of the messages with a secret."""
    entries = map(json.loads, set(lines_of(Path("journal.json"))))
    return {e["__CURSOR"].partition(";x=")[2] for e in entries if SECRET in e["MESSAGE"]}


def check_hidden(text: str, where: str) -> None:
    for word in {SECRET, "token=\\K", *secret_hashes()}:
        assert word not in text, f"FAILED: {where} has {word}"


def stored_forms(line: str) -> set[str]:
    if PADDING in line:
        head, tail = MARGIN * line.startswith(REST), MARGIN * line.endswith(CUT)
        return {"*" * head + line[head:len(line) - tail] + "*" * tail}
    words = ["token=".ljust(len(w), "*") if SECRET in w else w for w in line.split(" ")]
    masked = " ".join(words)
    return {masked, masked.replace("123456", "******")}


def name_of(message: str) -> tuple[int, int]:
    found = re.search(r"\[(\d+)\.(\d+)]", message)
    assert found, f"FAILED: the log has {message!r}"
    return int(found[1]), int(found[2])


def check(program: str, log: str) -> None:
    text = subprocess.check_output(["bk-read", log], text=True)
    check_hidden(text, "the log")
    if program == "journal":
        entries = [json.loads(line) for line in text.splitlines()]
        messages = [e["MESSAGE"] for e in entries if e.get("SYSLOG_IDENTIFIER") == "test"]
    else:
        messages = [line.removeprefix("127.0.0.1 ") for line in text.splitlines()]
        messages = [message for message in messages if message != "<1>"]
    batches, names = read_batches(), list(map(name_of, messages))
    assert len(set(names)) == len(names), "FAILED: a message is stored twice"
    in_turns = names if program == "journal" else sorted(names, key=lambda n: n[0])
    assert in_turns == sorted(names), "FAILED: the messages are out of order"
    for (batch, i), message in zip(names, messages, strict=True):
        line = batches[batch][1][i]
        assert message in stored_forms(line), f"FAILED: {line!r} became {message!r}"
    for is_required, lines in batches:
        for line in lines:
            is_noise = line == HEALTH_CHECK or line.startswith("debug ")
            if is_required and (PADDING in line or not is_noise):
                assert name_of(line) in names, f"FAILED: {line!r} is lost"


def main() -> None:
    match sys.argv[1:]:
        case ["print", seed]:
            print(*new_batch(random.Random(seed), True), sep="\n")
        case ["part", is_cut]:
            send_part(is_cut == "1")
        case ["send", seed, port, http_port, need, *ways]:
            rng = random.Random(seed)
            for way in ways:
                send(way, new_batch(rng, need == "required"), int(port), int(http_port))
        case ["check", program, log]:
            check(program, log)
        case ["search", *paths]:
            for top in map(Path, paths):
                for path in filter(Path.is_file, [top, *top.rglob("*")]):
                    check_hidden(path.read_text("latin-1"), str(path))
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    main()
