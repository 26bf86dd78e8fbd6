/* ledger_name.c - tests the bookie's lookup and caching of ledger names. */
#include "bk-bookied/server/ledger_name.h"
#include "meta/chain/chain.h"
#include "t/lib/fixtures/mem_fixture.h"
#include "t/lib/tap.h"

#include <err.h>

static struct fixture f;
static struct ledger_names *names;
static int64_t wanted;
static enum bk_status told; /* Status of the last lookup. */
static char name[BK_NAME_MAX + 1];

static enum bk_status
look_up(int64_t ledger_id)
{
	struct bk_bytes n = {NULL, 0};

	wanted = ledger_id;
	told = ledger_name(names, ledger_id, &n);
	(void)snprintf(name, sizeof(name), "%.*s", (int)n.len,
	    n.len > 0 ? (const char *)n.data : "");
	return (told);
}

static void
known(void *arg)
{
	(void)arg;
	(void)look_up(wanted);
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

int
main(void)
{
	struct fixture_loss away = {"get", "/L", 1, {.refuse = BK_ESESSION}};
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
	is_int(learn(3), BK_EUA, "a nonexistent ledger is EUA");
	make(3, "news");
	is_int(learn(3), BK_OK, "the lookup succeeds once the ledger exists");
	is_str(name, "news", "the new ledger's name is returned");
	is_int(learn(-1), BK_EUA, "a negative ledger id is EUA");

	tap_case("a failed lookup is retried");
	make(4, "late");
	fixture_lose(&f, &away);
	is_int(learn(4), BK_ETOOMANY,
	    "an unreachable metadata store is ETOOMANY");
	fixture_lose(&f, NULL);
	is_int(learn(4), BK_OK, "the next lookup succeeds");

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
	bk_meta_close(f.tree.meta);
	ledger_names_free(names);
	f.tree.meta = NULL;
	fixture_fini(&f);
	return (tap_done());
}
