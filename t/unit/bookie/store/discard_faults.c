/*
 * discard_faults.c - refuses each journal record with which the storage discards
 * a ledger. The ledger must stay fenced in every case.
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

static uint64_t
faulty_append(struct store *s, enum journal_kind kind, int64_t ledger_id,
    struct bk_bytes rest, bool reserve)
{
	if (appends_left-- != 0)
		return (store_append(s, kind, ledger_id, rest, reserve));
	errno = EAGAIN;
	return (0);
}

int
main(void)
{
	struct store_fixture f;
	int n = 0;

	tap_case("a discarded ledger stays fenced if any record is refused");
	for (bool was_hit = true; was_hit; n++) {
		st_init(&f, 1);
		f.config.journal_max = 64 << 10;
		f.config.ballast_bytes = 4096;
		st_reopen(&f);
		is_int(st_add(&f, 1, 0) | st_fence(&f, 1), BK_OK,
		    "a ledger is fenced");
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
	return (tap_done());
}
