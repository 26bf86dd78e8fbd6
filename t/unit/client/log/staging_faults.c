/*
 * staging_faults.c - disturbs each metadata request with which an import publishes
 * or discards its log. A published log must keep its ledger, and the ledger of
 * any other import must be deleted in the end.
 */
#include "bk-ledger/transfer/staging.h"
#include "meta/store/node.h"
#include "t/lib/fixtures/meta_fault.h"
#include "t/lib/fixtures/stored_log.h"
#include "t/lib/tap.h"
#include "t/sim/sim_actor.h"

enum { LEDGER = 1000 };

struct world {
	struct sim_cluster *c;
	struct sim_process *other;
	struct staging st;
	struct bk_fiber *rival;
};

static enum bk_update
add_keys(void *arg, struct bk_ledger_meta *m, enum bk_status *status)
{
	const struct staging *st = arg;
	char id[24];
	int len = snprintf(id, sizeof(id), "%" PRId64, st->chain_id);

	if (bk_ledger_meta_set_custom(m, BK_CHAIN_KEY, id, (size_t)len) != 0 ||
	    bk_ledger_meta_set_custom(m, IMPORT_KEY, "1", 1) != 0)
		err(1, "ledger");
	*status = BK_OK;
	return (BK_UPDATE_WRITE);
}

static void
world_init(struct world *w)
{
	struct bk_ledger_meta m;
	int32_t version = -1;

	*w = (struct world){.c = sim_cluster_new(1, 1), .st.name = "log"};
	w->other = sim_process_new(w->c, 3);
	w->st.tree = &sim_process_new(w->c, 3)->tree;
	require(staging_begin(&w->st));
	put_closed_ledger(w->st.tree, LEDGER, sim_bookie_id(w->c->bookies[0]),
	    NULL);
	bk_ledger_meta_init(&m);
	require(bk_ledger_update(w->st.tree, LEDGER, add_keys, &w->st, &m,
	    &version));
	bk_ledger_meta_fini(&m);
	staging_append(&w->st, LEDGER);
}

/* Like a second import, remove the remains of the first unless the log exists. */
static void
abandon(void *arg)
{
	const struct world *w = arg;

	is_int(staging_abandon(
		   &(struct staging){.tree = &w->other->tree, .name = "log"}),
	    BK_OK, "another client removes any remains");
}

static void
start_rival(void *arg)
{
	struct world *w = arg;

	sim_process_run(w->other, &w->rival, abandon, w);
}

static bool
run_once(enum meta_fault_kind kind, int n)
{
	struct world w;
	struct meta_fault fault = {.kind = kind,
	    .skip = n,
	    .start_rival = start_rival,
	    .rival_time = BK_SECOND,
	    .arg = &w};
	char path[BK_PATH_MAX + 1];
	enum bk_status status;
	bool is_published;
	int64_t id;

	world_init(&w);
	meta_fault_arm(&fault, w.c->store, w.st.tree->meta);
	if ((status = staging_publish(&w.st, &(struct bk_chain){0})) != BK_OK)
		(void)staging_discard(&w.st);
	fault.client = NULL;
	abandon(&w);
	is_published = bk_named_log_lookup(w.st.tree, "log", &id) == BK_OK;
	is_int(is_published, status == BK_OK, "request %d: the result is true",
	    n);
	(void)bk_ledger_path(w.st.tree, LEDGER, path);
	is_int(bk_node_exists(w.st.tree->meta, path, BK_NO_WATCH, NULL),
	    is_published ? BK_OK : BK_ENONODE,
	    "request %d: only a published log keeps its ledger", n);
	if (kind == META_LOSE_REQUEST || kind == META_LOSE_RESPONSE)
		is_int(status, BK_OK, "request %d: it is repeated", n);
	staging_fini(&w.st);
	sim_cluster_free(w.c);
	return (meta_fault_was_hit(&fault));
}

static void
test_other_imports(void)
{
	struct staging later = {.name = "log"}, other = {.name = "other"};
	const struct bk_chain settings = {0};
	char path[BK_PATH_MAX + 1];
	struct world w;

	tap_case(
	    "discarding an import spares other imports and published logs");
	world_init(&w);
	later.tree = other.tree = &w.other->tree;
	require(staging_begin(&other));
	require(staging_discard(&other));
	is_int(staging_publish(&w.st, &settings), BK_OK,
	    "the other import is published");
	(void)staging_discard(&w.st);
	(void)bk_ledger_path(w.st.tree, LEDGER, path);
	is_int(bk_node_exists(w.st.tree->meta, path, BK_NO_WATCH, NULL), BK_OK,
	    "its ledger exists");
	staging_fini(&w.st);
	sim_cluster_free(w.c);

	tap_case("a superseded import does not disturb its successor");
	w = (struct world){.c = sim_cluster_new(1, 1), .st.name = "log"};
	later.tree = w.st.tree = &sim_process_new(w.c, 3)->tree;
	require(staging_begin(&w.st));
	require(staging_begin(&later));
	is_int(staging_publish(&w.st, &settings), BK_EVERSION,
	    "it is not published");
	(void)staging_discard(&w.st);
	is_int(staging_publish(&later, &settings), BK_OK,
	    "its successor is published");
	sim_cluster_free(w.c);
}

int
main(void)
{
	for (enum meta_fault_kind k = 0; k < META_FAULT_KINDS; k++) {
		int n = 0;

		tap_case("an import is published or removed despite %s",
		    meta_fault_name(k));
		while (run_once(k, n))
			n++;
		ok(n > 3, "publishing makes several requests");
	}
	test_other_imports();
	return (tap_done());
}
