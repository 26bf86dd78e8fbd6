/*
 * journal_fixture.c - runs a journal and records its events and replayed
 * records.
 */
#include "t/lib/journal_fixture.h"
#include "base/array.h"
#include "bk-bookied/io/disk.h"
#include "t/lib/test_dir.h"

#include <dirent.h>
#include <err.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define SHOWN 40 /* Bytes kept of each replayed record. */
#define LIMIT (30 * BK_SECOND)

static void
make_dirs(struct journal_fixture *f)
{
	int i;

	for (i = 0; i < FIXTURE_DIRS; i++) {
		test_dir_make(f->dirs[i], PATH_MAX);
		f->dir_list[i] = f->dirs[i];
	}
}

static void
empty_dir(const char *dir)
{
	char path[PATH_MAX];
	struct dirent *entry;
	DIR *d = opendir(dir);

	if (d == NULL)
		err(1, "%s", dir);
	while ((entry = readdir(d)) != NULL) {
		if (entry->d_name[0] == '.')
			continue;
		if (disk_path(path, dir, entry->d_name) == 0)
			(void)unlink(path);
	}
	(void)closedir(d);
}

void
journal_fixture_init(struct journal_fixture *f)
{
	memset(f, 0, sizeof(*f));
	f->loop = bk_loop_new();
	if (f->loop == NULL)
		err(1, "loop");
	make_dirs(f);
	f->config.dirs = f->dir_list;
	f->config.ndirs = 1;
	f->config.segment_min = 64 * 1024;
	f->config.segment_max = 64 * 1024;
}

void
journal_fixture_clear(struct journal_fixture *f)
{
	int i;

	for (i = 0; i < FIXTURE_DIRS; i++)
		empty_dir(f->dirs[i]);
}

static void
forget(struct journal_fixture *f)
{
	size_t i;

	for (i = 0; i < f->nreplayed; i++)
		free(f->replayed[i]);
	free(f->replayed);
	f->replayed = NULL;
	f->nreplayed = 0;
}

void
journal_fixture_fini(struct journal_fixture *f)
{
	int i;

	(void)journal_fixture_close(f);
	forget(f);
	journal_fixture_clear(f);
	for (i = 0; i < FIXTURE_DIRS; i++)
		(void)rmdir(f->dirs[i]);
	bk_loop_free(f->loop);
}

static void
keep(struct journal_fixture *f, char *text)
{
	if (BK_ARRAY_GROW(f->replayed, f->nreplayed) == -1)
		err(1, "replay");
	f->replayed[f->nreplayed++] = text;
}

static bool
on_record(void *arg, const struct journal_record *record)
{
	size_t len = record->bytes.len < SHOWN ? record->bytes.len : SHOWN;
	char *text;

	if (asprintf(&text, "%d:%.*s", (int)record->kind, (int)len,
		(const char *)record->bytes.data) == -1)
		err(1, "replay");
	keep(arg, text);
	return (true);
}

static void
on_synced(void *arg, uint64_t position)
{
	struct journal_fixture *f = arg;

	f->synced = position;
	f->event = true;
}

static void
on_failed(void *arg, const char *what)
{
	struct journal_fixture *f = arg;

	f->why = what;
	f->failures++;
	f->event = true;
}

static void
on_capacity(void *arg)
{
	struct journal_fixture *f = arg;

	f->rooms++;
	f->event = true;
}

enum bk_status
journal_fixture_open(struct journal_fixture *f)
{
	static const struct journal_events events = {on_synced, on_failed,
	    on_capacity};

	forget(f);
	f->synced = 0;
	f->failures = f->rooms = 0;
	f->status = journal_open(f->loop, &f->config, &events, f, on_record,
	    &f->journal, &f->found, &f->why);
	return (f->status);
}

int
journal_fixture_close(struct journal_fixture *f)
{
	int rc = journal_close(f->journal);

	f->journal = NULL;
	return (rc);
}

uint64_t
journal_fixture_put(struct journal_fixture *f, const char *text, size_t len)
{
	size_t n = strlen(text);
	uint8_t *pad = malloc(len + 1);
	struct bk_bytes pieces[2] = {{(const uint8_t *)text, n}, {pad, 0}};
	uint64_t position;
	int error;

	if (pad == NULL)
		err(1, "append");
	if (len > n) {
		memset(pad, text[n - 1], len);
		pieces[1].len = len - n;
	}
	position = journal_append(f->journal, JOURNAL_ENTRY, pieces, 2, false);
	error = errno;
	free(pad);
	errno = error;
	return (position);
}

/* Run the loop until there is an event. */
static void
run_on(struct journal_fixture *f)
{
	f->event = false;
	(void)bk_loop_run_until(f->loop, &f->event, bk_clock_now() + LIMIT);
}

bool
journal_fixture_wait(struct journal_fixture *f, uint64_t position)
{
	int64_t end = bk_clock_now() + LIMIT;

	journal_end_iteration(f->journal);
	while (f->synced < position && f->failures == 0 && bk_clock_now() < end)
		run_on(f);
	return (f->synced >= position && f->failures == 0);
}

uint64_t
journal_fixture_add(struct journal_fixture *f, const char *text, size_t len)
{
	uint64_t position = journal_fixture_put(f, text, len);

	while (position == 0 && errno == EAGAIN) {
		journal_end_iteration(f->journal);
		run_on(f);
		position = journal_fixture_put(f, text, len);
	}
	if (position != 0)
		(void)journal_fixture_wait(f, position);
	return (position);
}
