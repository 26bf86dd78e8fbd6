/* index_rules.c - tests the conditions under which a search lets an index skip entries. */
#include "bk-ledger/index/index_plan.h"
#include "bk-ledger/index/index_update.h"
#include "bk-read/index/index_search.h"
#include "client/core/lost.h"
#include "client/index/index_stamp.h"
#include "client/ledger/parked.h"
#include "client/ledger/writer/writer_park.h"
#include "meta/ledger/tree.h"
#include "meta/store/node.h"
#include "t/lib/fixtures/stored_ledger.h"
#include "t/lib/fixtures/stored_log.h"

#include <stdlib.h>

#define ENTRIES 10
#define DAY_MS INT64_C(86400000)

static struct world w;
static const struct bk_bytes absent_word = {(const uint8_t *)"absent", 6};
static struct index_query query;
static int64_t index_id;

static void
update_index(void)
{
	struct indexer_update u = {.client = &w.p->client,
	    .name = "log",
	    .limits = INDEXER_LIMITS};
	struct bk_index_nodes nodes;

	u.limits.min_bytes = 1;
	require(indexer_update(&u));
	require(bk_index_nodes_list(&w.p->tree, query.chain_id, &nodes));
	index_id = nodes.n > 0 ? nodes.node[0].ledger_id : -1;
	free(nodes.node);
}

/* Return whether the search skips the entry of a ledger that has this metadata. */
static bool
skips(const struct bk_ledger_meta *m, int64_t entry)
{
	struct index_search *s = index_search_new(&query);
	struct bk_runs candidates = {0};
	bool is_skipped;

	require(index_search_ledger(s,
	    (struct bk_named_log_ledger){0, w.a.ledger_id}, m, &candidates));
	is_skipped = !bk_runs_contain(&candidates, entry);
	bk_runs_fini(&candidates);
	index_search_free(s);
	return (is_skipped);
}

static bool
skips_after(ledger_edit_fn *edit)
{
	struct bk_ledger_meta m;
	bool is_skipped;

	ok(bk_ledger_meta_copy(&m, stored(&w)) == 0 && edit(&m) == 0,
	    "the metadata is changed");
	is_skipped = skips(&m, 0);
	bk_ledger_meta_fini(&m);
	return (is_skipped);
}

static bool
is_ruled_out(void)
{
	struct index_search *s = index_search_new(&query);
	bool result = index_search_rules_out(s,
	    (struct bk_named_log_ledger){0, w.a.ledger_id});

	index_search_free(s);
	return (result);
}

/* Create and index a log with one ledger, which is closed or parked. */
static void
begin_indexed(bool is_parked)
{
	char path[BK_PATH_MAX + 1];

	begin(&w, 3, 2, 2, 2);
	w.a.entries = ENTRIES;
	sim_writer_start(&w.a);
	sim_cluster_advance(w.c, BK_SECOND);
	if (is_parked)
		bk_writer_park_on_close(w.a.w);
	require(bk_writer_finish(w.a.w));
	query = (struct index_query){.client = &w.p->client,
	    .chain_id = put_log(&w.p->tree, "log", (struct bk_chain){0},
		w.a.ledger_id, w.a.ledger_id),
	    .texts = &absent_word,
	    .ntexts = 1};
	(void)bk_named_log_path(&w.p->tree, "log", path);
	require(bk_node_exists(w.p->tree.meta, path, BK_NO_WATCH,
	    &query.name_stat));
	update_index();
	ok(skips(stored(&w), 0), "the fresh index skips entries");
	is_int(is_ruled_out(), !is_parked, "only a closed ledger is ruled out");
}

static void
edit_index(ledger_edit_fn *edit)
{
	edit_ledger(&(struct world){.c = w.c, .a.ledger_id = index_id}, edit);
}

static int
lose_entry(struct bk_ledger_meta *m)
{
	return (bk_ledger_meta_set_custom(m, BK_LOST_KEY, "1", 1));
}

static int
lose_end(struct bk_ledger_meta *m)
{
	return (bk_ledger_meta_set_number(m, BK_LOST_END_KEY, 1));
}

static int
create_later(struct bk_ledger_meta *m)
{
	m->ctime_ms++;
	return (0);
}

static int
roll_back(struct bk_ledger_meta *m)
{
	struct bk_parked note;

	if (!bk_parked_get(m, &note))
		return (-1);
	note.last_entry--;
	return (bk_parked_set(m, &note));
}

static int
drop_key_version(struct bk_ledger_meta *m)
{
	bk_ledger_meta_remove_custom(m, BK_INDEX_KEYS_KEY);
	return (0);
}

static void
test_closed(void)
{
	tap_case("an index hides no lost entry");
	begin_indexed(false);
	ok(!skips_after(lose_entry), "the entries are read");

	tap_case("an index that lacks a kind of key is not used");
	edit_index(drop_key_version);
	ok(!skips(stored(&w), 0), "the entries are read");
	end(&w, "closed");

	tap_case("an index with an unreadable page is not used");
	begin_indexed(false);
	for (int i = 0; i < w.c->nbookies; i++)
		(void)sim_bookie_drop(w.c->bookies[i], index_id, 1);
	ok(!skips(stored(&w), 0), "the entries are read");
	end(&w, "page");
}

static void
test_parked(void)
{
	tap_case(
	    "the index of a parked ledger applies only to its own entries");
	begin_indexed(true);
	ok(!skips(stored(&w), ENTRIES), "a later entry is read");
	ok(!skips_after(create_later), "another ledger with that id is read");
	ok(!skips_after(roll_back), "a ledger that has shrunk is read");
	ok(!skips_after(lose_entry), "a ledger with lost entries is read");

	tap_case("the index of a parked ledger ends with its epoch");
	require(bk_index_void_stamps(&w.p->tree));
	ok(!skips(stored(&w), 0), "the entries are read");
	end(&w, "parked");
}

static struct mem_plan
hide_epoch(void *arg, const struct mem_call *call)
{
	bool is_hidden = *(bool *)arg && call->path != NULL &&
	    strstr(call->path, BK_FORCED_PATH) != NULL;

	return ((struct mem_plan){.refuse = is_hidden ? BK_ESYS : BK_OK});
}

static void
test_epoch(void)
{
	struct epoch_cache cache = {0};
	char path[BK_PATH_MAX + 1];
	bool hides = true;

	tap_case("a stamp is not trusted if the epoch cannot be read");
	begin_indexed(false);
	mem_store_plan(w.c->store, hide_epoch, &hides);
	ok(!is_ruled_out(), "the ledger is opened");
	hides = false;

	tap_case("a stamp is not trusted after its log was replaced");
	query.name_stat.version++;
	ok(!is_ruled_out(), "a changed name node counts");
	query.name_stat.version--;
	query.name_stat.created_ms++;
	ok(!is_ruled_out(), "a new name node counts");
	query.name_stat.created_ms--;

	tap_case("a cached epoch expires");
	query.epoch_cache = &cache;
	ok(is_ruled_out(), "the stamp is trusted at first");
	require(bk_index_void_stamps(&w.p->tree));
	sim_cluster_advance(w.c, MINUTE);
	ok(!is_ruled_out(), "the ledger is opened");
	query.epoch_cache = NULL;

	tap_case("a stamp is not trusted after it was voided");
	update_index();
	ok(is_ruled_out(), "an update renews the stamp");
	require(bk_index_void_stamps(&w.p->tree));
	ok(!is_ruled_out(), "the ledger is opened");

	tap_case("a stamp is not trusted after a forced deletion");
	update_index();
	bk_tree_path(&w.p->tree, path, BK_FORCED_PATH "/99");
	require(bk_tree_ensure(&w.p->tree, path, (struct bk_bytes){0}));
	ok(!is_ruled_out(), "the ledger is opened");
	end(&w, "epoch");
}

static void
test_stamps(void)
{
	struct bk_index_part parts[] = {{.source.ledger_id = 2},
	    {.source.ledger_id = 1}};
	struct bk_ledger_meta m;
	int64_t now_ms;

	tap_case("a table whose ledger ids do not ascend gets no stamp");
	is_int(bk_index_stamp(&(struct bk_index_table){.parts = parts,
				  .nparts = 2},
		   0),
	    BK_INDEX_NO_STAMP, "there is no stamp");

	tap_case("an update trusts a stamp only for a day");
	begin_indexed(false);
	now_ms = w.p->env->ops->wall_ms(w.p->env);
	require(bk_ledger_read(&w.p->tree, index_id, BK_NO_WATCH, &m, NULL));
	ok(bk_index_stamp_is_recent(&m, now_ms), "a new stamp is recent");
	ok(!bk_index_stamp_is_recent(&m, now_ms + 2 * DAY_MS),
	    "an old stamp has expired");
	ok(!bk_index_stamp_is_recent(&m, now_ms - 2 * DAY_MS),
	    "a stamp from the future has expired");
	bk_ledger_meta_fini(&m);

	tap_case("a ledger whose end may be lost is not ruled out");
	edit_ledger(&w, lose_end);
	update_index();
	ok(!is_ruled_out(), "the ledger is opened");
	end(&w, "stamps");
}

int
main(void)
{
	test_closed();
	test_parked();
	test_epoch();
	test_stamps();
	return (tap_done());
}
