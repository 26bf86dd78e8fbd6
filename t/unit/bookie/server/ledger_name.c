/* ledger_name.c - tests the bookie's lookup and caching of ledger names. */
#include "bk-bookied/server/ledger_name.h"
#include "base/os/clock.h"
#include "meta/chain/chain.h"
#include "t/lib/fixtures/mem_fixture.h"
#include "t/lib/tap.h"

#include <err.h>

static struct fixture f;
static struct ledger_names *names;
static int64_t wanted, arrival;
static enum bk_status told; /* Status of the last lookup. */
static char name[BK_NAME_MAX + 1];

static void
known(void *arg)
{
	struct ledger_owner owner = {};

	(void)arg;
	told = ledger_name(names, wanted, arrival, &owner);
	(void)snprintf(name, sizeof(name), "%.*s", (int)owner.log.len,
	    owner.log.len > 0 ? (const char *)owner.log.data : "");
}

static enum bk_status
look_up(int64_t ledger_id)
{
	wanted = ledger_id;
	arrival = bk_clock_now();
	known(NULL);
	return (told);
}

/* Look up a ledger's name, and wait for the final status. */
static enum bk_status
learn(int64_t ledger_id)
{
	if (look_up(ledger_id) == BK_ECANCELED)
		mem_store_run(f.store);
	return (told);
}

static void
make(int64_t ledger_id, const char *of)
{
	struct bk_ledger_meta m;

	fixture_record(&m);
	if (of != NULL &&
	    bk_ledger_meta_set_custom(&m, BK_NAME_KEY, of, strlen(of)) == -1)
		err(1, "record");
	if (bk_ledger_create_node(&f.tree, ledger_id, &m, &f.id) != BK_OK)
		errx(1, "ledger %" PRId64, ledger_id);
	bk_ledger_meta_fini(&m);
}

/* Like a lagging ZooKeeper leader, hide every node until a transaction has run. */
static struct mem_plan
lag(void *has_caught_up, const struct mem_call *call)
{
	bool *is_current = has_caught_up;

	*is_current |= strcmp(call->op, "multi") == 0;
	if (strcmp(call->op, "get") == 0 && !*is_current)
		return ((struct mem_plan){.refuse = BK_ENONODE});
	return ((struct mem_plan){0});
}

static void
test_lagging_store(void)
{
	bool has_caught_up = false;

	tap_case("a ledger is found although the store lags after a sync");
	make(6, "new");
	mem_store_plan(f.store, lag, &has_caught_up);
	is_int(learn(6), BK_OK, "the lagging store yields the ledger");
	is_str(name, "new", "the ledger has its name");
	mem_store_plan(f.store, NULL, NULL);
}

static void
test_earlier_lookup(void)
{
	struct fixture_loss slow = {"multi", "/L", 1,
	    {.response_delay = BK_SECOND}};
	struct bk_meta *bookie = f.tree.meta;

	tap_case("a request does not take the absence from an earlier lookup");
	fixture_lose(&f, &slow);
	is_int(look_up(7), BK_ECANCELED, "an early request starts a lookup");
	mem_store_run_for(f.store, BK_SECOND / 2);
	f.tree.meta = mem_client_new(f.store, NULL, NULL);
	make(7, "raced");
	bk_meta_close(f.tree.meta);
	f.tree.meta = bookie;
	is_int(look_up(7), BK_ECANCELED, "a later request joins it");
	mem_store_run(f.store);
	is_int(told, BK_OK, "the later request finds the ledger");
	fixture_lose(&f, NULL);
}

static void
test_failures(void)
{
	static const enum bk_status errors[] = {BK_ESTORE, BK_ESESSION,
	    BK_ETIMEOUT, BK_ETOOBIG, BK_EACCESS};
	struct fixture_loss check = {"multi", "/L", 1, {.refuse = BK_ESTORE}};

	tap_case("a failed lookup is retried");
	make(4, "late");
	for (size_t i = 0; i < sizeof(errors) / sizeof(*errors); i++) {
		struct fixture_loss away = {"get", "/L", 1,
		    {.refuse = errors[i]}};

		fixture_lose(&f, &away);
		is_int(learn(4), BK_ETOOMANY, "a failed read is ETOOMANY");
	}
	fixture_lose(&f, &check);
	is_int(learn(8), BK_ETOOMANY, "an unconfirmed absence is ETOOMANY");
	fixture_lose(&f, NULL);
	is_int(learn(4), BK_OK, "the next lookup succeeds");
}

static const struct bk_meta_ops *store_ops;
static int nunwatched;

static void
count_unwatch(struct bk_meta *m, bk_watch_cb *fn, void *arg)
{
	nunwatched++;
	store_ops->unwatch(m, fn, arg);
}

/* A stopping bookie still uses the metadata store, which may then report an event. */
static void
test_free(void)
{
	struct bk_meta_ops ops = *(store_ops = f.tree.meta->ops);
	const struct append_rules *rules;
	struct bk_ledger_meta m;

	tap_case("a freed cache leaves no watch behind");
	fixture_record(&m);
	m.has_password = true;
	ok(bk_ledger_set_chain_id(&m, 1) == 0 &&
		bk_ledger_create_node(&f.tree, 9, &m, &f.id) == BK_OK,
	    "an open ledger of a log exists");
	bk_ledger_meta_fini(&m);
	is_int(learn(9), BK_OK, "its name is cached");
	is_int(ledger_rules(names, 9, arrival, &rules), BK_ECANCELED,
	    "its rules need a lookup with a watch");
	mem_store_run(f.store);
	ops.unwatch = count_unwatch;
	f.tree.meta->ops = &ops;
	ledger_names_free(names);
	f.tree.meta->ops = store_ops;
	is_int(nunwatched, 1, "the watch is removed");
}

int
main(void)
{
	struct fixture_loss sync = {"sync", "/", 1, {.fate = MEM_DO}};

	fixture_init(&f);
	names = ledger_names_new(&f.tree, "b1", known, NULL);
	make(1, "orders");
	make(2, NULL);
	tap_case("a ledger's name is looked up and cached");
	is_int(look_up(1), BK_ECANCELED, "the first call starts a lookup");
	is_int(learn(1), BK_OK, "the lookup succeeds");
	is_str(name, "orders", "the name comes from the ledger's metadata");
	is_int(look_up(1), BK_OK, "the name is cached");
	is_int(learn(2), BK_OK, "the lookup of an unnamed ledger succeeds");
	is_str(name, "", "an unnamed ledger has an empty name");

	tap_case("the absence of a ledger is not cached");
	is_int(learn(3), BK_ENOLEDGER, "a nonexistent ledger is ENOLEDGER");
	make(3, "news");
	is_int(learn(3), BK_OK, "the lookup succeeds once the ledger exists");
	is_str(name, "news", "the new ledger's name is returned");
	is_int(learn(-1), BK_EUA, "a negative ledger id is EUA");

	test_lagging_store();
	test_earlier_lookup();
	test_failures();

	tap_case("a lookup syncs with the metadata store");
	make(5, "fresh");
	fixture_lose(&f, &sync);
	is_int(learn(5), BK_OK, "the lookup succeeds");
	is_int(sync.times, 0, "it has sent a sync");
	fixture_lose(&f, NULL);

	tap_case("ledgers that share a cache slot keep their own names");
	make(1 + 4096, "far");
	is_int(learn(1 + 4096), BK_OK, "a colliding ledger is looked up");
	is_str(name, "far", "the colliding ledger has its own name");
	is_int(learn(1), BK_OK, "the evicted ledger is looked up again");
	is_str(name, "orders", "the evicted ledger's name is unchanged");
	test_free();
	bk_meta_close(f.tree.meta);
	f.tree.meta = NULL;
	fixture_fini(&f);
	return (tap_done());
}
