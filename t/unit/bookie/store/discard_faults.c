/*
 * discard_faults.c - refuses each journal record with which the storage discards
 * a ledger, or recreates a deleted one. The ledger must stay fenced in every case.
 *
 * The test includes the source, to replace the function that appends the records.
 */
#include "bk-bookied/store/store_impl.h"

static int appends_left = -1;

static uint64_t faulty_append(struct store *s, enum journal_kind kind,
    int64_t ledger_id, struct bk_bytes rest, bool reserve);

#define store_append faulty_append
#include "bk-bookied/store/store_change.c"
#undef store_append

#include "t/lib/fixtures/store_fixture.h"
#include "t/lib/tap.h"

#include <sys/wait.h>
#include <unistd.h>

static uint64_t
faulty_append(struct store *s, enum journal_kind kind, int64_t ledger_id,
    struct bk_bytes rest, bool reserve)
{
	if (appends_left-- != 0)
		return (store_append(s, kind, ledger_id, rest, reserve));
	errno = EAGAIN;
	return (0);
}

static struct store_fixture f;

static void
open_with_fenced_ledger(void)
{
	st_init(&f, 1);
	f.config.journal_max = 64 << 10;
	f.config.ballast_bytes = 4096;
	st_reopen(&f);
	is_int(st_add(&f, 1, 0) | st_fence(&f, 1), BK_OK, "a ledger is fenced");
}

static void
test_discard(void)
{
	int n = 0;

	tap_case("a discarded ledger stays fenced if any record is refused");
	for (bool was_hit = true; was_hit; n++) {
		open_with_fenced_ledger();
		appends_left = n;
		(void)store_discard(f.store, 1);
		was_hit = appends_left < 0;
		appends_left = -1;
		for (int start = 0; start < 2; start++) {
			enum bk_status status = st_add(&f, 1, 1);

			/* A bookie without the key cannot check the writer. */
			ok(status == BK_EFENCED || status == BK_EIO,
			    "record %d: an add is refused", n);
			st_reopen(&f);
		}
		st_fini(&f);
	}
	ok(n > 3, "discarding takes several records");
}

static void
test_failed_copy(void)
{
	int n = 0;

	tap_case(
	    "a deleted ledger stays fenced if a record of its copy is refused");
	for (bool was_hit = true; was_hit; n++) {
		open_with_fenced_ledger();
		is_int(store_remove(f.store, 1), BK_OK, "it is removed");
		appends_left = n;
		(void)st_recovery_add(&f, 1, 1);
		was_hit = appends_left < 0;
		appends_left = -1;
		for (int start = 0; start < 2; start++) {
			enum bk_status status = st_add(&f, 1, 2);

			ok(status == BK_EFENCED || status == BK_EIO,
			    "record %d: an add is refused", n);
			st_reopen(&f);
		}
		is_int(st_recovery_add(&f, 1, 1), BK_OK,
		    "the copy can be repeated");
		is_int(st_add(&f, 1, 2), BK_EFENCED, "the ledger is fenced");
		st_fini(&f);
	}
	ok(n > 2, "recreating takes several records");
}

static void
test_copy(void)
{
	struct store_add recovery = {.master_key = st_key,
	    .recovery = true,
	    .high_priority = true};

	tap_case("a copy recreates a deleted ledger, which stays fenced");
	open_with_fenced_ledger();
	is_int(store_remove(f.store, 1), BK_OK, "it is removed");
	is_int(st_add_as(&f, &recovery, 1, 1, 10, 0), BK_EFENCED,
	    "a late recovery is refused");
	is_int(st_recovery_add(&f, 1, 1), BK_OK, "an entry is copied");
	for (int start = 0; start < 2; start++) {
		is_int(st_add(&f, 1, 2), BK_EFENCED,
		    "the old writer is refused");
		is_int(st_check(&f, 1, 1), BK_OK, "the copy is stored");
		is_int(st_check(&f, 1, 0), BK_ENOENTRY,
		    "the deleted entry is denied");
		st_reopen(&f);
	}
	st_fini(&f);
}

static void
test_crash_after_copy(void)
{
	int status = -1;
	pid_t pid;

	tap_case("a recreated ledger is fenced after a crash");
	open_with_fenced_ledger();
	is_int(store_remove(f.store, 1), BK_OK, "it is removed");
	st_close(&f);
	if ((pid = fork()) == 0) {
		f.loop = bk_loop_new();
		_exit(
		    st_open(&f) != BK_OK || st_recovery_add(&f, 1, 1) != BK_OK);
	}
	ok(pid > 0 && waitpid(pid, &status, 0) == pid && status == 0,
	    "an entry is copied");
	st_reopen(&f);
	is_int(st_add(&f, 1, 2), BK_EFENCED, "the old writer is refused");
	is_int(st_check(&f, 1, 0), BK_ENOENTRY, "the ledger is not in limbo");
	st_fini(&f);
}

int
main(void)
{
	test_discard();
	test_failed_copy();
	test_copy();
	test_crash_after_copy();
	return (tap_done());
}
