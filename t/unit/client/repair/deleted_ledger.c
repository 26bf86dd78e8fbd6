/* deleted_ledger.c - tests that a check reports no fault for a ledger that is deleted meanwhile. */
#include "bk-ledger/repair/check/replica_check.h"
#include "meta/ledger/tree.h"
#include "t/lib/fixtures/stored_ledger.h"

/* The check of a closed ledger calls await_turn only from this size on. */
#define ENTRIES 5000

struct scenario {
	const char *name;
	int emptied; /* The number of bookies that lack the entries. */
	bool is_deleted;
};

static struct world w;
static struct sim_process *checker;

/* This runs after the check has read the metadata, and before it asks the bookies. */
static enum bk_status
interfere(void *arg, bool *waited)
{
	const struct scenario *s = arg;

	*waited = false;
	for (int i = 0; i < s->emptied; i++)
		for (int64_t e = 0; e < ENTRIES; e++)
			(void)sim_bookie_drop(w.c->bookies[i], w.a.ledger_id,
			    e);
	return (s->is_deleted ?
		bk_ledger_remove(&checker->tree, w.a.ledger_id) :
		BK_OK);
}

static void
test_check(struct scenario s)
{
	const struct replica_check_options options = {.confirms_existence =
							  true,
	    .await_turn = interfere,
	    .arg = &s};
	struct check_result *found;
	enum bk_status status;

	tap_case("%s", s.name);
	begin(&w, 2, 2, 2, 2);
	w.a.entries = ENTRIES;
	sim_writer_start(&w.a);
	sim_cluster_advance(w.c, 10 * BK_SECOND);
	is_int(bk_writer_finish(w.a.w), BK_OK, "the ledger closes");
	checker = sim_process_new(w.c, 3);
	status = replica_check_run(&checker->client, w.a.ledger_id, &options,
	    &found);
	if (s.is_deleted)
		is_int(status, BK_ENOLEDGER, "the check reports the deletion");
	else
		ok(status == BK_OK && found->nfragments == 1,
		    "the check reports the missing entries");
	check_result_free(found);
	end(&w, "check");
}

int
main(void)
{
	test_check((struct scenario){"a deleted ledger is not lost", 2, true});
	test_check(
	    (struct scenario){"a deleted ledger lacks no copy", 1, true});
	test_check((struct scenario){"a remaining ledger is lost", 2, false});
	return (tap_done());
}
