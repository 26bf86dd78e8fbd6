/* reader_tail.c - tests which entries after the LAC a reader may take as confirmed. */
#include "client/ledger/reader/reader.h"
#include "client/ledger/recovery/recover.h"
#include "t/lib/fixtures/stored_ledger.h"

#define LAST 9

static struct world w;
static struct sim_process *observer;
static struct sim_intercept *requests;
static struct bk_reader *reader;

static void
create_ledger(int nbookies, int e, int qw, int qa)
{
	begin(&w, nbookies, e, qw, qa);
	sim_writer_start(&w.a);
	ok(sim_cluster_run(w.c, &w.a.created, MINUTE), "a ledger is created");
}

static void
cut_bookie(int bookie)
{
	sim_env_cut(w.p->env, sim_bookie_id(w.c->bookies[bookie]), true);
}

/* Add the entries up to `last` at once, so that none of them confirms another. */
static void
crash_after(int64_t last)
{
	sim_writer_more(&w.a, last + 1);
	ok(all_acked(&w, MINUTE), "the entries are acknowledged");
	sim_writer_stop(&w.a);
	sim_cluster_advance(w.c, BK_SECOND);
	observer = sim_process_new(w.c, 3);
	requests = sim_intercept(observer);
	is_int(bk_reader_open(&observer->client, w.a.ledger_id, NULL, &reader),
	    BK_OK, "the ledger is opened");
	ok(bk_reader_lac(reader) < last, "the last entry is unconfirmed");
}

/* Leave the entries on the first two bookies of a 3/3/2 ledger. */
static void
begin_with_two_copies(void)
{
	create_ledger(3, 3, 3, 2);
	cut_bookie(2);
	crash_after(LAST);
}

static void
expect(enum bk_status status, int64_t lac)
{
	int64_t last;

	is_int(bk_reader_confirm_tail(reader), status, "the verdict is right");
	is_int(bk_reader_lac(reader), lac, "only safe entries are confirmed");
	is_int(requests->seen & (SIM_FENCES | SIM_ADDS), 0,
	    "no bookie is changed");
	bk_reader_free(reader);
	*requests = (struct sim_intercept){0};
	is_int(bk_recover(&observer->client, w.a.ledger_id, NULL, &last, NULL),
	    BK_OK, "the ledger is recovered");
	ok(last >= lac, "the recovery keeps those entries");
	end(&w, "tail");
}

static void
test_error(enum bk_status error)
{
	tap_case("%s leaves an entry with one copy in doubt",
	    bk_status_name(error));
	begin_with_two_copies();
	sim_fail_requests(SIM_READS, 1, error);
	expect(BK_EUNDECIDED, -1);

	tap_case("%s does not matter beside an ack quorum",
	    bk_status_name(error));
	begin_with_two_copies();
	sim_fail_requests(SIM_READS, 4, error);
	expect(BK_OK, LAST);
}

static void
test_copies(void)
{
	int64_t began;

	tap_case("an entry that only one bookie stores is not confirmed");
	begin_with_two_copies();
	sim_fail_requests(SIM_READS, 1, BK_ENOENTRY);
	expect(BK_OK, -1);

	tap_case("a hung bookie delays nothing");
	begin_with_two_copies();
	began = sim_now(w.c->sim);
	sim_bookie_pause(w.c->bookies[2], began + 2 * BK_SECOND);
	(void)bk_reader_confirm_tail(reader);
	ok(sim_now(w.c->sim) - began < BK_SECOND, "the others suffice");
	expect(BK_OK, LAST);

	tap_case("each entry of a striped ledger has its own write set");
	create_ledger(5, 5, 2, 2);
	crash_after(LAST);
	expect(BK_OK, LAST);
}

static void
test_changed_ensemble(void)
{
	tap_case("the copies are counted in the last ensemble");
	create_ledger(4, 3, 3, 3);
	sim_writer_more(&w.a, 3);
	ok(all_acked(&w, MINUTE), "the first entries are acknowledged");
	for (int i = 0; i < 4; i++)
		if (strcmp(sim_bookie_id(w.c->bookies[i]),
			stored(&w)->fragments[0].bookies[0]) == 0)
			cut_bookie(i);
	crash_after(LAST);
	is_int(stored(&w)->nfragments, 2, "a bookie was replaced");
	expect(BK_OK, LAST);
}

static int
begin_recovery(struct bk_ledger_meta *m)
{
	m->state = BK_LEDGER_IN_RECOVERY;
	return (0);
}

static void
test_recovery(void)
{
	tap_case("copies do not count if a recovery has begun meanwhile");
	begin_with_two_copies();
	edit_ledger(&w, begin_recovery);
	expect(BK_EVERSION, -1);

	tap_case("copies do not count in a ledger that is in recovery");
	begin_with_two_copies();
	edit_ledger(&w, begin_recovery);
	is_int(bk_reader_refresh(reader), BK_OK, "the reader sees the state");
	expect(BK_EVERSION, -1);

	tap_case("a single replica counts even during a recovery");
	create_ledger(2, 2, 1, 1);
	crash_after(LAST);
	edit_ledger(&w, begin_recovery);
	is_int(bk_reader_refresh(reader), BK_OK, "the reader sees the state");
	expect(BK_OK, LAST);
}

int
main(void)
{
	test_error(BK_EUNREACHABLE);
	test_error(BK_EUNKNOWNSTATE);
	test_error(BK_EIO);
	test_copies();
	test_changed_ensemble();
	test_recovery();
	return (tap_done());
}
