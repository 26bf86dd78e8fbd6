/*
 * damage.c - corrupts each of a bookie's files at regular offsets.
 *
 * The storage must open, if necessary with the accept_damage setting. Each
 * acknowledged entry must then read correctly or fail with an error; it must
 * never be wrong or reported as absent. Fenced ledgers must refuse adds, and
 * any loss must be logged. The same must hold after another restart.
 *
 * Replay cannot tell damage in the last journal batch from a torn write, and
 * drops that batch. The test therefore never checks the entry in that batch.
 *
 * limit: 300 s
 *
 * suite: slow
 */
#include "base/log/log.h"
#include "t/lib/fixtures/store_fixture.h"
#include "t/lib/tap.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

/* Id of the ledger whose entry is in the last journal batch. */
#define LAST_BATCH 99

/* The acknowledged entries. */
static const struct {
	int64_t ledger_id, first, last;
} known[] = {
    {1, 0, 1499},
    {2, 0, 299},
    {3, 0, 9},
    {4, 0, 0},
    {5, 0, 99},
    {6, 0, 0},
};

enum kind { FLIP, ZERO };

static struct {
	char path[2 * ST_PATH]; /* The file to corrupt. */
	long offset;
	enum kind kind;
	/* The outcome of the current trial. */
	bool was_reported; /* The damage was reported. */
	char message[256];
	unsigned lost, absent, wrong;
	bool let_in;
} now;

static void
on_log(void *arg, enum bk_severity severity, const char *line)
{
	(void)arg;
	if (severity > BK_LOG_WARNING)
		return;
	now.was_reported = true;
	(void)snprintf(now.message, sizeof(now.message), "%s", line);
	if (getenv("STORE_FIXTURE_LOG") != NULL)
		fprintf(stderr, "# %s\n", line);
}

/* Write two logs and some unflushed journal records, then exit without
 * closing. */
static void
fill(struct store_fixture *f)
{
	pid_t pid = fork();
	int status;

	if (pid == 0) {
		f->loop = bk_loop_new();
		if (f->loop == NULL || st_open(f) != BK_OK)
			_exit(1);
		st_add_run(f, 1, 0, 499);
		st_add_run(f, 2, 0, 299);
		(void)st_add(f, 4, 0);
		(void)st_fence(f, 4);
		st_reopen(f);
		st_add_run(f, 1, 500, 999);
		st_add_run(f, 3, 0, 9);
		st_reopen(f);
		for (int64_t id = 1000; id < 1500; id += 100)
			st_add_run(f, 1, id, id + 99);
		st_add_run(f, 5, 0, 99);
		(void)st_add(f, 6, 0);
		(void)st_fence(f, 6);
		(void)st_add(f, LAST_BATCH, 0);
		_exit(0);
	}
	if (waitpid(pid, &status, 0) != pid || status != 0) {
		ok(false, "cannot create the test files: status %d", status);
		exit(1);
	}
}

static void
damage(void)
{
	static const uint8_t zeros[4096];
	int fd = open(now.path, O_RDWR);
	uint8_t byte;

	if (fd == -1)
		exit(1);
	if (now.kind == FLIP) {
		if (pread(fd, &byte, 1, now.offset) != 1)
			exit(1);
		byte ^= (uint8_t)(1 << (now.offset / 7 % 8));
		if (pwrite(fd, &byte, 1, now.offset) != 1)
			exit(1);
	} else if (pwrite(fd, zeros, sizeof(zeros),
		       now.offset & ~(long)(sizeof(zeros) - 1)) == -1)
		exit(1);
	(void)close(fd);
}

static void
check_entries(struct store_fixture *f)
{
	for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++)
		for (int64_t id = known[i].first; id <= known[i].last; id++)
			switch (st_check(f, known[i].ledger_id, id)) {
			case BK_OK:
				break;
			case BK_EIO:
			case BK_EUNKNOWNSTATE:
				now.lost++;
				break;
			case BK_ENOENTRY:
			case BK_ENOLEDGER:
				now.absent++;
				break;
			default:
				now.wrong++;
				break;
			}
	now.let_in =
	    now.let_in || st_add(f, 4, 1) == BK_OK || st_add(f, 6, 1) == BK_OK;
}

/* Open the storage, accepting the damage if necessary, and check all entries.
 * Then restart and check them again. */
static void
try(struct store_fixture *f)
{
	enum bk_status status;
	const char *what = now.kind == FLIP ? "a bit" : "a block";

	f->config.accept_damage = false;
	status = st_open(f);
	if (status == BK_EDAMAGE) {
		now.was_reported = strstr(f->why, "journal.") != NULL;
		(void)snprintf(now.message, sizeof(now.message), "%s", f->why);
		f->config.accept_damage = true;
		status = st_open(f);
	}
	if (status != BK_OK) {
		ok(false, "%s of %s at %ld: cannot open the storage: %s", what,
		    now.path, now.offset, f->why);
		return;
	}
	check_entries(f);
	st_close(f);
	f->config.accept_damage = false;
	if (st_open(f) == BK_OK)
		check_entries(f);
	else
		now.wrong++;
	st_close(f);
	if (now.absent + now.wrong > 0 || now.let_in ||
	    (now.lost > 0 && !now.was_reported))
		ok(false,
		    "%s of %s at %ld: %u lost, %u absent, %u wrong%s, "
		    "reported: %s",
		    what, now.path, now.offset, now.lost, now.absent, now.wrong,
		    now.let_in ? ", a fence was lost" : "",
		    now.was_reported ? now.message : "nothing");
}

/* Run one trial for every step-th byte of a file, with a bit of that byte
 * flipped. At every fourth of these offsets, run another trial that zeroes a
 * block. */
static void
try_file(struct store_fixture *f, const char *path, long size, long step)
{
	int before = tap_failed, n = 0;
	unsigned lost = 0;

	tap_case("damage to %s never yields a wrong or absent entry",
	    strrchr(path, '/') + 1);
	for (long at = step / 3; at < size; at += step)
		for (enum kind kind = FLIP; kind <= ZERO; kind++) {
			if (kind == ZERO && n++ % 4 != 0)
				continue;
			memset(&now, 0, sizeof(now));
			(void)snprintf(now.path, sizeof(now.path), "%s", path);
			now.offset = at;
			now.kind = kind;
			st_restore(f);
			damage();
			try(f);
			lost += now.lost;
		}
	ok(tap_failed == before, "%s: no entry is wrong or reported as absent",
	    strrchr(path, '/') + 1);
	ok(n > 0, "damaged at %d offsets; %u entries could not be read", n,
	    lost);
}

/* Return the length of a file without its trailing zeros. */
static long
used(const char *path)
{
	static uint8_t buffer[1 << 16];
	int fd = open(path, O_RDONLY);
	long at = 0, end = 0;
	ssize_t n;

	while (fd != -1 && (n = pread(fd, buffer, sizeof(buffer), at)) > 0) {
		for (ssize_t i = 0; i < n; i++)
			if (buffer[i] != 0)
				end = at + i + 1;
		at += n;
	}
	(void)close(fd);
	return (end);
}

static bool
ends_in(const char *name, const char *suffix)
{
	size_t n = strlen(name), m = strlen(suffix);

	return (n >= m && strcmp(name + n - m, suffix) == 0);
}

static void
try_dir(struct store_fixture *f, int i)
{
	char kept[ST_PATH + sizeof(ST_KEPT)], path[2 * ST_PATH],
	    from[2 * ST_PATH];
	struct dirent *e;
	DIR *d;

	(void)snprintf(kept, sizeof(kept), "%s" ST_KEPT, f->paths[i]);
	d = opendir(kept);
	while (d != NULL && (e = readdir(d)) != NULL) {
		(void)snprintf(path, sizeof(path), "%s/%.64s", f->paths[i],
		    e->d_name);
		(void)snprintf(from, sizeof(from), "%s/%.64s", kept, e->d_name);
		if (ends_in(e->d_name, ".log"))
			try_file(f, path, used(from), 2719);
		else if (ends_in(e->d_name, ".index"))
			try_file(f, path, used(from), 331);
		else if (strncmp(e->d_name, "journal.", 8) == 0 &&
		    used(from) > 0)
			try_file(f, path, used(from), 2971);
	}
	if (d != NULL)
		(void)closedir(d);
}

int
main(void)
{
	struct store_fixture f;

	tap_case("undamaged files hold all acknowledged entries");
	st_init(&f, 1);
	bk_log_to(on_log, NULL);
	f.config.journal_max = 1 << 20;
	f.config.ballast_bytes = 0;
	fill(&f);
	st_save(&f);
	try(&f);
	ok(now.absent + now.wrong + now.lost == 0, "all entries are readable");
	try_dir(&f, 0);
	try_dir(&f, 1);
	st_fini(&f);
	return (tap_done());
}
