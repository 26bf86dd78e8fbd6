/*
 * sync_order.c - checks every disk call of the ledger storage against two rules.
 *
 * - A temporary file is synced before it is renamed.
 * - After a thread has changed a directory or a file with its final name, it
 *   syncs that before it changes anything else. The exceptions are the lock file
 *   and the manifest's note of a synced journal batch.
 *
 * files: in memory
 */
#include "bk-bookied/io/disk.h"
#include "bk-bookied/io/filenames.h"
#include "bk-bookied/io/manifest.h"
#include "bk-bookied/io/presence.h"
#include "bk-bookied/journal/segment.h"
#include "bk-bookied/store/store_impl.h"
#include "t/lib/fixtures/store_fixture.h"
#include "t/lib/fixtures/sync_trace.h"
#include "t/lib/tap.h"

#include <pthread.h>

#define DIRTY_MAX 64
#define NAME_SIZE 64
#define SEGMENT "journal."
#define FIRST_SEGMENT SEGMENT "0000000000000001"

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static char dirty[DIRTY_MAX][NAME_SIZE]; /* The names with unsynced changes. */
static char violation[3 * NAME_SIZE];
static char trace[4096];    /* The first calls since the last reset. */
static const char *failing; /* The syncs of files with this suffix fail. */
static thread_local char awaited[NAME_SIZE];
static thread_local bool follows_batch;

static const char *
name_of(const char *path)
{
	return (strrchr(path, '/') + 1);
}

static bool
is_temporary(const char *name)
{
	return (has_suffix(name, FILENAME_TEMPORARY));
}

static char *
find_dirty(const char *name)
{
	for (size_t i = 0; i < DIRTY_MAX; i++)
		if (strcmp(dirty[i], name) == 0)
			return (dirty[i]);
	return (NULL);
}

static void
set_dirty(const char *name, bool is_dirty)
{
	char *slot = find_dirty(name);

	if (slot != NULL && !is_dirty)
		*slot = '\0';
	else if (slot == NULL && is_dirty && (slot = find_dirty("")) != NULL)
		(void)snprintf(slot, NAME_SIZE, "%s", name);
}

static void
record(const char *call, const char *name)
{
	size_t n = strlen(trace);

	(void)snprintf(trace + n, sizeof(trace) - n, "%s %.40s;", call, name);
}

static void
report_unsynced(const char *name)
{
	if (violation[0] == '\0')
		(void)snprintf(violation, sizeof(violation), "%.60s", name);
}

static int
on_sync(const char *path)
{
	const char *name = name_of(path);
	int error;

	(void)pthread_mutex_lock(&lock);
	error = failing != NULL && has_suffix(name, failing) ? EIO : 0;
	record("sync", name);
	if (error == 0)
		set_dirty(name, false);
	if (strcmp(awaited, name) == 0)
		awaited[0] = '\0';
	follows_batch = strncmp(name, SEGMENT, strlen(SEGMENT)) == 0;
	(void)pthread_mutex_unlock(&lock);
	return (error);
}

static void
await_sync(const char *name)
{
	(void)snprintf(awaited, sizeof(awaited), "%s", name);
	set_dirty(name, true);
}

static void
note_write(const struct disk_call *call)
{
	char path[PATH_MAX];
	const char *name;

	path_of_fd(call->fd, path);
	name = name_of(path);
	if (strcmp(name, FILENAME_LOCK) == 0)
		return;
	record(call->offset < SEGMENT_BEGIN ? "write" : "write body", name);
	if (is_temporary(name))
		set_dirty(name, true);
	else if (!follows_batch || strcmp(name, FILENAME_MANIFEST) != 0)
		await_sync(name);
	follows_batch = false;
}

static void
note_entry_change(const struct disk_call *call)
{
	const char *name = name_of(call->path);
	char dir[PATH_MAX];

	if (access(call->path, F_OK) == -1)
		return;
	record(call->op == DISK_RENAME ? "rename" : "remove", name);
	if (call->op == DISK_RENAME && find_dirty(name) != NULL)
		report_unsynced(name);
	set_dirty(name, false);
	(void)snprintf(dir, sizeof(dir), "%s", call->path);
	*strrchr(dir, '/') = '\0';
	await_sync(name_of(dir));
}

static int
on_call(void *arg, const struct disk_call *call)
{
	(void)arg;
	if (call->op != DISK_WRITE && call->op != DISK_RENAME &&
	    call->op != DISK_REMOVE)
		return (0);
	(void)pthread_mutex_lock(&lock);
	if (awaited[0] != '\0')
		report_unsynced(awaited);
	if (call->op == DISK_WRITE)
		note_write(call);
	else
		note_entry_change(call);
	(void)pthread_mutex_unlock(&lock);
	return (0);
}

static void
begin(struct store_fixture *f)
{
	st_init(f, 1);
	f->config.journal_max = 64 << 10;
	f->config.ballast_bytes = 4096;
	st_reopen(f);
}

/* Close the storage, and check that it has kept the rules. */
static void
close_checked(struct store_fixture *f)
{
	st_close(f);
	for (size_t i = 0; i < DIRTY_MAX; i++)
		if (dirty[i][0] != '\0')
			report_unsynced(dirty[i]);
	is_str(violation, "", "every change is synced in time");
	memset(dirty, 0, sizeof(dirty));
	violation[0] = awaited[0] = trace[0] = '\0';
}

/* Return whether the trace has `first`, and later `second`. */
static bool
was_before(const char *first, const char *second)
{
	const char *a, *b;

	(void)pthread_mutex_lock(&lock);
	a = strstr(trace, first);
	b = strstr(trace, second);
	(void)pthread_mutex_unlock(&lock);
	return (a != NULL && b != NULL && a < b);
}

static size_t
count_listed_logs(const struct store_fixture *f)
{
	struct manifest *m = manifest_open(f->ledger_dirs[0]);
	struct manifest_file file = {0};
	size_t n = 0;

	while (manifest_next(m, &file))
		n += file.kind == MANIFEST_LOG;
	manifest_close(m);
	return (n);
}

static void
fail_syncs(const char *suffix)
{
	(void)pthread_mutex_lock(&lock);
	failing = suffix;
	(void)pthread_mutex_unlock(&lock);
}

static void
test_life(void)
{
	struct store_fixture f;

	tap_case("adds, flushes and compactions sync each change in time");
	begin(&f);
	st_add_run(&f, 1, 0, 20);
	st_add_run(&f, 2, 0, 500);
	is_int(manifest_set_generation(f.store->manifest, 5), 0,
	    "the generation advances");
	close_checked(&f);
	is_int(count_listed_logs(&f), 1, "the manifest lists the flushed log");
	st_reopen(&f);
	is_int(store_remove(f.store, 2), BK_OK, "a ledger is deleted");
	is_int(st_fence(&f, 1), BK_OK, "another is fenced");
	ok(st_compact(&f), "the logs are compacted");
	is_int(st_recompress(&f), RECOMPRESS_FINISHED, "and recompressed");
	close_checked(&f);
	is_int(count_listed_logs(&f), st_files(&f, ".log"),
	    "the manifest lists the compacted logs");
	st_fini(&f);
}

static void
test_failed_flush(const char *suffix)
{
	struct store_fixture f;

	tap_case("the journal is kept and synced if the sync of *%s fails",
	    suffix);
	begin(&f);
	is_int(st_add(&f, 1, 0), BK_OK, "an entry is added");
	fail_syncs(suffix);
	close_checked(&f);
	fail_syncs(NULL);
	st_reopen(&f);
	ok(f.replay.batches > 0, "the journal is replayed");
	ok(was_before("sync MANIFEST;", "write "),
	    "the start first syncs the manifest");
	ok(was_before("sync MANIFEST;sync 1;", "write "),
	    "the start first syncs the data directory");
	ok(was_before("sync MANIFEST;",
	       "write body " FIRST_SEGMENT ";sync " FIRST_SEGMENT),
	    "the replay rewrites the last batch and syncs it");
	is_int(st_check(&f, 1, 0), BK_OK, "the entry is readable");
	close_checked(&f);
	st_fini(&f);
}

static void
test_repairs(void)
{
	struct store_fixture f;
	struct manifest *m;

	tap_case(
	    "a start that adopts or rebuilds files syncs each change in time");
	begin(&f);
	st_add_run(&f, 1, 0, 20);
	close_checked(&f);
	m = manifest_open(f.ledger_dirs[0]);
	is_int(manifest_remove(m, MANIFEST_LOG, 1), 0, "the log is unlisted");
	manifest_close(m);
	st_reopen(&f);
	close_checked(&f);
	is_int(count_listed_logs(&f), 1, "the log is listed again");
	ok(st_remove(&f, ".index", 0) && st_damage(&f, ".log", 0, 300),
	    "the log is damaged and loses its index");
	st_reopen(&f);
	ok(store_has_preserved(f.store), "the damaged log is preserved");
	ok(st_compact(&f), "a compaction ends");
	ok(store_has_preserved(f.store),
	    "the compaction keeps the damaged log");
	close_checked(&f);

	tap_case("a restored file is synced before it is renamed");
	is_int(presence_write(-1, f.ledger_dirs[0], "VERSION",
		   bk_text_bytes("5")),
	    0, "the file is restored");
	close_checked(&f);
	st_fini(&f);
}

int
main(void)
{
	disk_set_hook(on_call, NULL);
	test_life();
	test_failed_flush(".log" FILENAME_TEMPORARY);
	test_failed_flush(".index" FILENAME_TEMPORARY);
	test_repairs();
	return (tap_done());
}
