/*
 * bookie_golden.c - replays conversations recorded with Apache BookKeeper
 * 4.17.3 against bk-bookied. Each response must be identical to the recorded
 * one, or be explained in the list of intended differences.
 */
#include "t/lib/bookie_process.h"
#include "t/lib/golden.h"
#include "t/lib/replay.h"
#include "t/lib/tap.h"
#include "t/lib/test_dir.h"

#include <err.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#define DIFFERENCES "peer/differences.txt"
#define NOT_REPLAYED "not replayed"

static struct {
	char dir[PATH_MAX - 128];
	struct bookie_process bookies[REPLAY_BOOKIES];
	struct replay replay;
	char **differences; /* "FILE | SECTION | CASE | OURS | REASON" */
	bool used[1024];
	char **before; /* Requests that set up each section. */
	char **whole;
} t;

struct place {
	const char *file;
	const char *section;
	const char *title;
};

/* If the next field of *line equals want, skip it and return true. */
static bool
field_is(const char **line, const char *want)
{
	size_t len = strlen(want);

	if (strncmp(*line, want, len) != 0 ||
	    strncmp(*line + len, " | ", 3) != 0)
		return (false);
	*line += len + 3;
	return (true);
}

/* Look up a case in the list of intended differences. Return the last two
 * fields of its line, "OUR RESULT | REASON", or NULL. Several cases may have
 * the same title, so each line is returned only once. */
static const char *
listed(const struct place *p)
{
	for (size_t i = 0; t.differences[i] != NULL; i++) {
		const char *line = t.differences[i];

		if (t.used[i] || !field_is(&line, p->file) ||
		    !field_is(&line, p->section) || !field_is(&line, p->title))
			continue;
		t.used[i] = true;
		return (line);
	}
	return (NULL);
}

static bool
all_equal(const char *verdict)
{
	for (; *verdict != '\0'; verdict++)
		if (*verdict != '=' && *verdict != ' ')
			return (false);
	return (true);
}

/* Check `verdict`, which is replay_case()'s comparison of one case with the
 * capture. Increment counts[0] if the responses are identical, or counts[1] if
 * they differ as intended. Otherwise fail the test. */
static void
judge(const struct place *p, const char *verdict, int counts[2])
{
	const char *ours;

	if (*verdict == '\0')
		return; /* The case has no traffic. */
	if (all_equal(verdict)) {
		counts[0]++;
		return;
	}
	ours = listed(p);
	if (ours != NULL && field_is(&ours, verdict)) {
		counts[1]++;
		return;
	}
	ok(false, "%s | %s | %s | %s | ?", p->file, p->section, p->title,
	    verdict);
	if (ours != NULL)
		printf("# expected difference: %s\n", ours);
}

/* Return whether the section is listed as needing a feature that bk-bookied
 * lacks. */
static bool
skipped(struct place *p)
{
	const char *ours;

	p->title = "all";
	ours = listed(p);
	return (ours != NULL && field_is(&ours, NOT_REPLAYED));
}

static char **
next_section(char **lines)
{
	while (*lines != NULL && strncmp(*lines, "## ", 3) != 0)
		lines++;
	return (lines);
}

/*
 * Replay the cases up to the next section heading of the capture. Return the
 * position of that heading in `lines`, or the end of `lines`.
 */
static char **
replay_section(struct place *p, char **lines, bool keep_open, int counts[2])
{
	char *verdict;

	while (*lines != NULL && strncmp(*lines, "## ", 3) != 0) {
		if (strncmp(*lines, "# ", 2) != 0) {
			lines++;
			continue;
		}
		p->title = *lines + 2;
		lines = replay_case(&t.replay, lines + 1, &verdict);
		judge(p, verdict, counts);
		free(verdict);
		if (!keep_open)
			replay_close_all(&t.replay);
	}
	return (lines);
}

static void
start_bookies(int n)
{
	char id[16];

	test_dir_make(t.dir, sizeof(t.dir));
	for (int i = 0; i < n; i++) {
		(void)snprintf(id, sizeof(id), "b%d", i + 1);
		bookie_process_init(&t.bookies[i], t.dir, id);
		bookie_process_start(&t.bookies[i]);
	}
	replay_init(&t.replay, t.bookies, t.whole);
}

static void
stop_bookies(int n)
{
	replay_close_all(&t.replay);
	for (int i = 0; i < n; i++)
		bookie_process_stop(&t.bookies[i], SIGKILL);
	test_dir_remove(t.dir);
}

/* Send the requests that set up a section's initial state. */
static void
send_before(const struct place *p)
{
	char head[256], *verdict;

	(void)snprintf(head, sizeof(head), "## %s %s", p->file, p->section);
	for (char **line = t.before; *line != NULL; line++) {
		if (strcmp(*line, head) != 0)
			continue;
		(void)replay_case(&t.replay, line + 1, &verdict);
		ok(all_equal(verdict), "the setup of %s succeeds (%s)", head,
		    verdict);
		free(verdict);
		replay_close_all(&t.replay);
	}
}

/* Return whether the bookie accepts an add to a ledger that no capture uses. */
static bool
takes_adds(const struct bookie_process *b)
{
	static const char add[] =
	    "0000003c 02010000 e793cbc379107648537183605cd361d3bb789a39"
	    "00000000000f4240 0000000000000000 ffffffffffffffff"
	    "0000000000000000 00000000";
	uint8_t response[28] = {0}, *bytes;
	int fd = bookie_process_dial(b);
	size_t len;

	bytes = golden_bytes(add, &len);
	if (send(fd, bytes, len, MSG_NOSIGNAL) != (ssize_t)len ||
	    recv(fd, response, sizeof(response), MSG_WAITALL) !=
		sizeof(response))
		errx(1, "no response to an add");
	free(bytes);
	(void)close(fd);
	return (bk_be32_get(response + 8) == 0);
}

static void
toggle_readonly(struct bookie_process *b)
{
	struct timespec moment = {.tv_nsec = 10000000};
	bool before = takes_adds(b);
	int tries = 1000;

	(void)kill(b->pid, SIGUSR2);
	while (takes_adds(b) == before && tries-- > 0)
		(void)nanosleep(&moment, NULL);
	ok(tries > 0, "the bookie is %s now",
	    before ? "read-only" : "writable");
}

/* Put the bookie in the state that a section expects. */
static void
prepare(const struct place *p)
{
	struct bookie_process *b = &t.bookies[0];

	if (!takes_adds(b))
		toggle_readonly(b);
	send_before(p);
	if (strncmp(p->section, "read-only bookie", 16) == 0) {
		toggle_readonly(b);
	} else if (strstr(p->section, "after a clean restart") != NULL) {
		bookie_process_stop(b, SIGTERM);
		bookie_process_start(b);
	}
}

/* Replay t/lib/data/peer/NAME.txt. If keep_open is false, each case uses new
 * connections. */
static void
replay_file(const char *name, int bookies, bool keep_open)
{
	struct place p = {.file = name, .section = "-"};
	char path[64], **lines, **at;
	int counts[2] = {0, 0};

	tap_case("the responses match the capture %s", name);
	(void)snprintf(path, sizeof(path), "peer/%s.txt", name);
	at = lines = golden_lines(path);
	start_bookies(bookies);
	if (strncmp(at[1], "# ", 2) == 0)
		at += 2; /* Skip the file's description. */
	prepare(&p);
	at = replay_section(&p, at, keep_open, counts);
	while (*at != NULL) {
		p.section = *at + 3;
		if (skipped(&p)) {
			counts[1]++;
			at = next_section(at + 1);
			continue;
		}
		prepare(&p);
		at = replay_section(&p, at + 1, keep_open, counts);
	}
	stop_bookies(bookies);
	golden_free(lines);
	ok(counts[0] > 0, "%s: %d cases are identical, %d differ as intended",
	    name, counts[0], counts[1]);
}

/* Check that every entry in the list of intended differences has occurred. */
static void
check_list(void)
{
	size_t i, stale = 0;

	tap_case("the list of intended differences has no obsolete line");
	for (i = 0; t.differences[i] != NULL; i++) {
		if (t.differences[i][0] == '#' || t.differences[i][0] == '\0' ||
		    t.used[i])
			continue;
		printf("# listed difference did not occur: %s\n",
		    t.differences[i]);
		stale++;
	}
	is_int(stale, 0, "no listed difference is obsolete");
}

int
main(void)
{
	t.differences = golden_lines(DIFFERENCES);
	t.before = golden_lines("peer/before.txt");
	t.whole = golden_lines("peer/whole.txt");
	replay_file("bookie-v2", 1, true);
	replay_file("bookie-v3", 1, true);
	replay_file("quorum", 4, true);
	replay_file("old-clients", 4, true);
	replay_file("malformed", 1, false);
	replay_file("semantics", 1, false);
	check_list();
	golden_free(t.whole);
	golden_free(t.before);
	golden_free(t.differences);
	return (tap_done());
}
