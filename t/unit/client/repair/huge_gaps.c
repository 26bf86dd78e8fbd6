/* huge_gaps.c - tests that a repair's effort does not depend on the size of a gap. */
#include "bk-ledger/repair/copy/ledger_repair.h"
#include "client/core/lost.h"
#include "meta/underrep/underrep.h"
#include "t/lib/fixtures/stored_ledger.h"

#define ENTRIES 120
#define GAP_FIRST 10
#define GAP_LAST 99
#define FAR INT64_C(1000000000000000)

static struct world w;
static struct sim_process *repairer;

static int
close_far_away(struct bk_ledger_meta *m)
{
	m->last_entry = FAR;
	return (0);
}

static struct sim_bookie *
member(int position)
{
	return (w.c->bookies[sim_writer_member(&w.a, position)]);
}

/* The bookies keep the entries before and after a short gap, and a huge gap follows. */
static void
begin_with_gaps(int ensemble_size, enum bk_status list_error)
{
	begin(&w, ensemble_size, ensemble_size, 2, 2);
	w.a.entries = ENTRIES;
	sim_writer_start(&w.a);
	sim_cluster_advance(w.c, BK_SECOND);
	for (int i = 0; i < ensemble_size; i++) {
		sim_bookie_faults(member(i))->list_error = list_error;
		for (int64_t e = GAP_FIRST; e <= GAP_LAST; e++)
			(void)sim_bookie_drop(member(i), w.a.ledger_id, e);
	}
	is_int(bk_writer_finish(w.a.w), BK_OK, "the ledger closes");
	edit_ledger(&w, close_far_away);
	repairer = sim_process_new(w.c, 3);
	is_int(bk_underrep_open(&repairer->tree), BK_OK, "marks can be stored");
}

static enum bk_status
repair(bool may_lose)
{
	static const struct ledger_repair_events events;
	const struct ledger_repair_options options = {.lose = may_lose,
	    .check = {.deep = may_lose},
	    .who = "test pid 1"};
	struct ledger_repair_result result;

	return (ledger_repair_run(&repairer->client, w.a.ledger_id, &options,
	    &events, NULL, &result));
}

static void
expect_lost(const char *ranges)
{
	const struct bk_custom *lost;

	is_int(repair(true), BK_OK, "the loss is accepted");
	lost = bk_ledger_meta_custom(stored(&w), BK_LOST_KEY);
	ok(lost != NULL &&
		bk_bytes_equal((struct bk_bytes){lost->value, lost->len},
		    bk_text_bytes(ranges)),
	    "only the gaps are lost");
}

static void
test_gaps(const char *name, int ensemble_size, enum bk_status list_error)
{
	tap_case("%s", name);
	begin_with_gaps(ensemble_size, list_error);
	is_int(repair(false), BK_ENOENTRY, "the repair fails");
	expect_lost("10-99 120-1000000000000000");
	ok(sim_bookie_requests(w.c->bookies[0], BK_OP_READ) <
		(list_error == BK_OK ? 1000 : 200000),
	    "the number of reads is bounded");
	end(&w, "gaps");
}

static void
test_other_bookie(void)
{
	struct sim_bookie *spare = NULL;

	tap_case(
	    "entries after a gap are kept if only another bookie has them");
	begin(&w, 2, 1, 1, 1);
	w.a.entries = ENTRIES;
	sim_writer_start(&w.a);
	sim_cluster_advance(w.c, BK_SECOND);
	spare = w.c->bookies[1 - sim_writer_member(&w.a, 0)];
	for (int64_t e = GAP_FIRST; e <= GAP_LAST; e++)
		(void)sim_bookie_drop(member(0), w.a.ledger_id, e);
	is_int(bk_writer_finish(w.a.w), BK_OK, "the ledger closes");
	sim_bookie_move(w.c->bookies[spare == w.c->bookies[0]], spare,
	    w.a.ledger_id);
	repairer = sim_process_new(w.c, 3);
	is_int(bk_underrep_open(&repairer->tree), BK_OK, "marks can be stored");
	expect_lost("10-99");
	end(&w, "other bookie");
}

#define LONG_GAP_LAST 20000

static void
test_long_gap(void)
{
	tap_case("a single entry in a long gap is kept without lists");
	begin(&w, 1, 1, 1, 1);
	w.a.entries = LONG_GAP_LAST + 1000;
	sim_writer_start(&w.a);
	while (w.a.w == NULL || bk_writer_lac(w.a.w) < w.a.entries - 1)
		sim_cluster_advance(w.c, BK_SECOND);
	sim_bookie_faults(member(0))->list_error = BK_EBADREQ;
	for (int64_t e = GAP_FIRST; e <= LONG_GAP_LAST; e++)
		if (e != 19001)
			(void)sim_bookie_drop(member(0), w.a.ledger_id, e);
	is_int(bk_writer_finish(w.a.w), BK_OK, "the ledger closes");
	repairer = sim_process_new(w.c, 3);
	is_int(bk_underrep_open(&repairer->tree), BK_OK, "marks can be stored");
	expect_lost("10-19000 19002-20000");
	end(&w, "long gap");
}

int
main(void)
{
	test_gaps("a huge gap is skipped by the bookies' lists", 2, BK_OK);
	test_gaps("a huge gap is skipped in a striped ledger", 3, BK_OK);
	test_gaps("a huge gap is probed without lists", 2, BK_EBADREQ);
	test_gaps("a huge gap is probed in a striped ledger", 3, BK_EBADREQ);
	test_other_bookie();
	test_long_gap();
	return (tap_done());
}
