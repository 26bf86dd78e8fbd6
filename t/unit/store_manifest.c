/* store_manifest.c - ledger storage after a lost file, a crash or a full disk. */
#include "bk-bookied/disk.h"
#include "bk-bookied/store_internal.h"
#include "loop/loop.h"
#include "t/lib/store_fixture.h"
#include "t/unit/tap.h"

#include <err.h>
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdatomic.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define UNKNOWN_LEDGER 99

/* Open ledger storage in a child process, run step and exit without closing it.
 * Return whether step succeeded. */
static bool
crash_after(struct store_fixture *f, bool (*step)(struct store_fixture *f))
{
	pid_t child = fork();
	int status;

	if (child == 0) {
		f->loop = bk_loop_new();
		_exit(
		    f->loop != NULL && st_open(f) == BK_OK && step(f) ? 0 : 1);
	}
	return (
	    child > 0 && waitpid(child, &status, 0) == child && status == 0);
}

/* Leave a journal record that ends the limbo of all ledgers. */
static bool
end_limbo(struct store_fixture *f)
{
	return (store_doubt_only(f->store, NULL, 0) == 0 &&
	    st_add(f, 1, 0) == BK_OK &&
	    st_check(f, UNKNOWN_LEDGER, 0) == BK_ENOLEDGER);
}

/* Wait until the limbo state is flushed. The event loop does not run, so the
 * journal keeps its old segments. */
static bool
flush_limbo(struct store_fixture *f)
{
	bool is_flushed = false;

	for (int i = 0; i < 6000 && !is_flushed; i++) {
		struct manifest *m = manifest_open(f->ledger_dirs[0]);

		is_flushed = m != NULL && !manifest_limbo(m);
		manifest_close(m);
		(void)poll(NULL, 0, 10);
	}
	return (
	    is_flushed && st_check(f, UNKNOWN_LEDGER, 0) == BK_EUNKNOWNSTATE);
}

static void
test_replayed_limbo(void)
{
	struct store_fixture f;

	st_init(&f, 1);
	st_reopen(&f);
	st_close(&f);
	f.config.accept_damage = true;
	ok(st_remove(&f, "MANIFEST", 0) && crash_after(&f, end_limbo),
	    "the limbo of a first loss ends");
	ok(st_remove(&f, "MANIFEST", 0) && crash_after(&f, flush_limbo),
	    "replay does not end the limbo of a second loss");
	f.config.accept_damage = false;
	st_reopen(&f);
	ok(f.replay.batches > 0, "the old records are replayed after a crash");
	is_int(st_check(&f, UNKNOWN_LEDGER, 0), BK_EUNKNOWNSTATE,
	    "the flushed limbo survives that replay");
	st_fini(&f);
}

static void
test_last_entry(void)
{
	struct store_fixture f;
	struct store_ledger ledger;

	st_init(&f, 1);
	st_reopen(&f);
	st_add_run(&f, 1, 0, 9);
	st_reopen(&f);
	st_add_run(&f, 1, 10, 19);
	st_close(&f);
	ok(st_remove(&f, ".log", 1), "the newer of two logs is deleted");
	st_reopen(&f);
	store_ledger(f.store, 1, &ledger);
	ok(ledger.in_doubt, "the ledger is in limbo");
	is_int(ledger.last_entry, 19, "the ledger keeps its last entry id");
	is_int(ledger.lac, 18, "the ledger keeps its last confirmed entry id");
	st_fini(&f);
}

/* A disk on which the manifest cannot grow while the ballast exists. */
struct full_disk {
	char ballast[PATH_MAX];
	struct stat manifest;
	atomic_bool is_released;
};

static int
refuse_growth(void *arg, const struct disk_call *call)
{
	struct full_disk *d = arg;
	struct stat st;

	if (call->op == DISK_REMOVE && strcmp(call->path, d->ballast) == 0)
		d->is_released = true;
	if (call->op != DISK_WRITE || d->is_released ||
	    fstat(call->fd, &st) == -1 || st.st_ino != d->manifest.st_ino ||
	    call->offset < (uint64_t)st.st_size)
		return (0);
	return (ENOSPC);
}

/* List absent logs until the manifest must grow to list another one. */
static void
fill_manifest(struct manifest *m)
{
	struct manifest_file log = {.kind = MANIFEST_LOG, .number = 1000};

	while (manifest_stage(m, &log) == 0)
		log.number++;
}

static void
test_full_manifest_disk(void)
{
	struct store_fixture f;
	struct full_disk d = {0};
	char path[PATH_MAX];

	st_init(&f, 2);
	f.config.ballast_bytes = DISK_BLOCK;
	st_reopen(&f);
	st_close(&f);
	if (disk_path(d.ballast, f.ledger_dirs[0], "ballast") == -1 ||
	    disk_path(path, f.ledger_dirs[0], "MANIFEST") == -1 ||
	    stat(path, &d.manifest) == -1)
		err(1, "%s", f.ledger_dirs[0]);
	disk_set_hook(refuse_growth, &d);
	st_reopen(&f);
	st_add_run(&f, 1, 0, 9);
	fill_manifest(f.store->manifest);
	/* Directories take turns, so the flush goes to the second one. */
	while (space_choose(f.store->space) != space_dir(f.store->space, 0))
		;
	st_close(&f);
	disk_set_hook(NULL, NULL);
	ok(d.is_released, "the manifest's directory releases its ballast");
	(void)disk_path(path, f.ledger_dirs[1], "ballast");
	ok(access(path, F_OK) == 0, "the log's directory keeps its ballast");
	is_int(st_files(&f, ".log"), 1, "the flush succeeds");
	st_fini(&f);
}

int
main(void)
{
	test_replayed_limbo();
	test_last_entry();
	test_full_manifest_disk();
	return (tap_done());
}
