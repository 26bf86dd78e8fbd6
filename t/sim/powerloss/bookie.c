/*
 * bookie.c - the power failure test of bk-bookied. The recording covers three
 * runs: the first ends with SIGKILL and the others with SIGTERM. Power failures
 * therefore fall under load, during journal replay and during shutdown. The
 * second run also pauses until the idle bookie has shrunk its journal, and is
 * followed by a recompression.
 */
#include "t/sim/powerloss/check.h"
#include "t/sim/powerloss/load.h"
#include "t/sim/powerloss/subject.h"

#include <err.h>
#include <fcntl.h>
#include <glob.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define REQUESTS 1200
#define FIXED_BYTES (16 << 20) /* Spare journal segments and the ballast. */
#define IDLE_SEGMENTS 3        /* Number of segments in a shrunken journal. */
/* Number of polls, 100 ms apart, after which an idle bookie must have begun to
 * shrink its journal. */
#define SHRINK_DUE 200

struct paths {
	char cluster[PATH_MAX + 16], journal[PATH_MAX], data[PATH_MAX];
	char socket[PATH_MAX], listen[PATH_MAX + 16];
	char journal_current[PATH_MAX + 16], data_current[PATH_MAX + 16];
};

static void
find_paths(const struct workspace *s, struct paths *p)
{
	const char *root = s->root;

	(void)snprintf(p->cluster, sizeof(p->cluster), "local:%s/meta", root);
	(void)snprintf(p->journal, sizeof(p->journal), "%.4000s/journal", root);
	(void)snprintf(p->data, sizeof(p->data), "%.4000s/data", root);
	(void)snprintf(p->socket, sizeof(p->socket), "%.4000s/socket", s->dir);
	(void)snprintf(p->listen, sizeof(p->listen), "unix:%s", p->socket);
	(void)snprintf(p->journal_current, sizeof(p->journal_current),
	    "%s/current", p->journal);
	(void)snprintf(p->data_current, sizeof(p->data_current), "%s/current",
	    p->data);
}

static pid_t
start(const struct workspace *s, bool recorded)
{
	struct paths p;
	const char *args[] = {"bin/bk-bookied", "--cluster", p.cluster,
	    "--journal", p.journal, "--data", p.data, "--listen", p.listen,
	    "--id", "b1", "--memory", "2M", "--journal-size", "1M", "--ballast",
	    "1M", NULL};

	find_paths(s, &p);
	return (workspace_spawn(s, args, recorded));
}

/* Wait until the idle bookie's journal has had only IDLE_SEGMENTS segments for
 * a second. If all unflushed records fit into one segment, the bookie keeps
 * that segment for minutes. After SHRINK_DUE polls, one extra segment is
 * therefore accepted. */
static void
await_shrink(const struct workspace *s, const struct paths *p)
{
	char pattern[PATH_MAX + 32];
	int unchanged = 0;
	glob_t g;

	(void)snprintf(pattern, sizeof(pattern), "%s/journal.*",
	    p->journal_current);
	for (int i = 0; unchanged < 10; i++) {
		if (i == 1200 || glob(pattern, 0, NULL, &g) != 0)
			errx(1, "the journal did not shrink; see %s/log",
			    s->dir);
		if (g.gl_pathc == IDLE_SEGMENTS ||
		    (g.gl_pathc == IDLE_SEGMENTS + 1 && i >= SHRINK_DUE))
			unchanged++;
		else
			unchanged = 0;
		globfree(&g);
		(void)poll(NULL, 0, 100);
	}
}

/* Kill the bookie and return its wait status. Lock the recording file first, so
 * that the bookie cannot die between making a change and recording it. */
static int
kill_recorded(const struct workspace *s, pid_t pid)
{
	int fd = open(s->recording, O_RDONLY | O_CLOEXEC), status;

	if (fd == -1 || flock(fd, LOCK_EX) == -1)
		err(1, "%s", s->recording);
	status = process_stop(pid, SIGKILL);
	(void)close(fd);
	return (status);
}

static void
record_run(struct workspace *s, int64_t first_ledger, uint64_t seed, int signo,
    bool pauses)
{
	struct wire_client c;
	struct paths p;
	pid_t pid = start(s, true);
	bool served;
	int status;

	find_paths(s, &p);
	served = wire_open(&c, p.socket) &&
	    load_bookie(&c, s->recording, first_ledger, seed, REQUESTS,
		&s->acks);
	if (served && pauses) {
		await_shrink(s, &p);
		served = load_bookie(&c, s->recording, first_ledger + 500, seed,
		    REQUESTS / 10, &s->acks);
	}
	if (!served)
		errx(1, "the bookie failed to serve the load; see %s/log",
		    s->dir);
	status =
	    signo == SIGKILL ? kill_recorded(s, pid) : process_stop(pid, signo);
	wire_close(&c);
	if (signo == SIGTERM && status != 0)
		errx(1, "the bookie exited with wait status 0x%x",
		    (unsigned)status);
}

/* The ledgers have no metadata, so this bypasses "bk-ledger compact", whose garbage
 * collection would remove them. */
static void
record_recompression(const struct workspace *s)
{
	struct paths p;
	const char *args[] = {"t/powerloss", "recompress", p.journal_current,
	    p.data_current, NULL};

	find_paths(s, &p);
	if (process_stop(workspace_spawn(s, args, true), 0) != 0)
		errx(1, "the recompression failed; see %s/log", s->dir);
}

static void
save_acks(const struct workspace *s)
{
	FILE *f = fopen(s->acks_path, "w");

	if (f == NULL ||
	    fwrite(s->acks.list, sizeof(struct ack), s->acks.n, f) !=
		s->acks.n ||
	    fclose(f) != 0)
		err(1, "%s", s->acks_path);
}

static void
reject_alarms(const struct workspace *s)
{
	char path[PATH_MAX + 8], line[1200];
	FILE *f;

	(void)snprintf(path, sizeof(path), "%s/log", s->dir);
	if ((f = fopen(path, "r")) == NULL)
		err(1, "%s", path);
	/* The disk of a busy machine may really stall. */
	while (fgets(line, sizeof(line), f) != NULL)
		if ((strstr(line, ": warning: ") != NULL ||
			strstr(line, ": error: ") != NULL) &&
		    strstr(line, "is not finishing") == NULL)
			errx(1, "an alarm before the first fault: %s", line);
	(void)fclose(f);
}

static void
record(struct workspace *s, uint64_t seed)
{
	record_run(s, 0, seed * 3, SIGKILL, false);
	reject_alarms(s);
	record_run(s, 1000, seed * 3 + 1, SIGTERM, true);
	record_recompression(s);
	record_run(s, 2000, seed * 3 + 2, SIGTERM, false);
	save_acks(s);
}

static void
load_acks(struct workspace *s)
{
	FILE *f = fopen(s->acks_path, "r");
	struct ack p;

	if (f == NULL)
		err(1, "%s", s->acks_path);
	while (fread(&p, sizeof(p), 1, f) == 1)
		acks_add(&s->acks, &p);
	(void)fclose(f);
}

struct check_args {
	const struct workspace *workspace;
	size_t size;
};

static void
run_store_check(void *arg)
{
	const struct check_args *q = arg;
	struct bookie_dirs dirs;
	struct paths p;

	find_paths(q->workspace, &p);
	dirs.journal = p.journal_current;
	dirs.ledgers = p.data_current;
	/* Create any missing directories, as bk-bookied does at startup. */
	(void)mkdir(p.journal, 0700);
	(void)mkdir(p.journal_current, 0700);
	(void)mkdir(p.data, 0700);
	(void)mkdir(p.data_current, 0700);
	check_store(&dirs, &q->workspace->acks, q->size);
}

static void
run_daemon_check(void *arg)
{
	const struct check_args *q = arg;
	struct paths p;

	find_paths(q->workspace, &p);
	check_served(p.socket, &q->workspace->acks, q->size);
}

static const char *
check_program(const struct check_args *q)
{
	pid_t pid = start(q->workspace, false);
	const char *why =
	    check_in_child(run_daemon_check, (void *)(uintptr_t)q);
	int status = process_stop(pid, SIGTERM);

	if (why[0] == '\0' && status != 0)
		return ("the bookie did not exit cleanly on SIGTERM");
	return (why);
}

/* Check a disk state. Run the daemon first, because the in-process check
 * modifies the files. */
static const char *
check(struct workspace *s, const struct recording *r, const struct cut *cut,
    bool thorough)
{
	struct check_args q = {s, recording_bytes(r, cut->at)};
	const char *why = "";

	if (thorough)
		why = check_program(&q);
	if (why[0] == '\0')
		why = check_in_child(run_store_check, &q);
	return (why);
}

/* An entry goes to a journal segment that was filled with zeros, and to an entry log. */
static struct disk_costs
limits(const struct workspace *s)
{
	static uint8_t entry[LOAD_ENTRY_MAX];
	size_t size = 0;

	for (const struct ack *p = s->acks.list; p < s->acks.list + s->acks.n;
	     p++)
		if (p->kind == ACK_ENTRY)
			size += load_entry(p->ledger_id, p->id, entry);
	return ((struct disk_costs){.written = 6 * size + FIXED_BYTES,
	    .left = 2 * size + FIXED_BYTES});
}

const struct subject subject_bookie = {record, load_acks, check, limits, 40};
