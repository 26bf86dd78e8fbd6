/*
 * append_errors.c - tests that no change is confirmed or applied if the journal
 * refuses its record. The test includes the source, to inject the refusal.
 *
 * files: in memory
 */
#include "bk-bookied/store/store_impl.h"
#include "t/lib/fixtures/store_fixture.h"
#include "t/lib/tap.h"

#include <errno.h>

static int refusal;

#define journal_append(...) \
	(refusal != 0 ? (errno = refusal, 0U) : journal_append(__VA_ARGS__))
static const char *why_full = "the disk is full";
#define store_why_full(s) why_full
#include "bk-bookied/store/store_journal.c"

static struct store_fixture f;

static void
test_refusal(int error)
{
	uint8_t entry[132], packet[16] = {[7] = 1};
	struct store_add add = {.master_key = st_key,
	    .recovery = true,
	    .entry = {entry, st_entry(entry, 1, 1, -1, 100, 0)}};
	struct store_ledger l;
	uint64_t position;

	refusal = error;
	ok(store_add(f.store, &add, &position) != BK_OK, "an add fails");
	ok(store_fence(f.store, 1, st_key, &position) != BK_OK,
	    "a fence fails");
	ok(store_fence(f.store, 1, st_key, &position) != BK_OK,
	    "a repeated fence fails");
	ok(store_fence(f.store, 3, st_key, &position) != BK_OK,
	    "a fence of an unknown ledger fails");
	ok(store_write_lac(f.store, st_key, (struct bk_bytes){packet, 16},
	       &position) != BK_OK,
	    "an explicit LAC fails");
	ok(store_remove(f.store, 1) != BK_OK, "a removal fails");
	is_int(store_limbo_end(f.store, 2), -1, "the end of limbo fails");
	refusal = 0;
	store_ledger(f.store, 2, &l);
	ok(l.in_limbo, "the ledger stays in limbo");
	is_str(st_list(&f, 1), "0", "the entries are unchanged");
}

int
main(void)
{
	tap_case("a change that the journal refuses is not confirmed");
	st_init(&f, 1);
	f.config.journal_max = 64 << 10;
	f.config.ballast_bytes = 4096;
	st_reopen(&f);
	is_int(st_add(&f, 1, 0), BK_OK, "a ledger is created");
	is_int(st_add(&f, 2, 0), BK_OK, "another ledger is created");
	is_int(store_limbo_begin(f.store, (int64_t[]){2}, 1), 0,
	    "limbo begins");
	test_refusal(ENOSPC);
	test_refusal(EAGAIN);
	test_refusal(EIO);
	st_fini(&f);
	return (tap_done());
}
