/*
 * ledger_name.c - what a bookie learns of a ledger's name, from a store that has
 * it, does not have it yet, or is away.
 */
#include "bk-bookied/server/ledger_name.h"
#include "meta/chain/chain.h"
#include "t/lib/mem_fixture.h"
#include "t/lib/tap.h"

#include <err.h>

static struct fixture f;
static struct ledger_names *names;
static int64_t wanted;
static enum bk_status told; /* of the wanted one */
static char name[BK_NAME_MAX + 1];

static enum bk_status
ask(int64_t ledger_id)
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
	(void)ask(wanted);
}

/* What is told in the end. */
static enum bk_status
learn(int64_t ledger_id)
{
	if (ask(ledger_id) == BK_ECANCELED)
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
	bk_ledger_create_node(&f.tree, ledger_id, &m, fixture_on_id, &f);
	if (fixture_wait(&f) != BK_OK)
		errx(1, "ledger %" PRId64, ledger_id);
	bk_ledger_meta_fini(&m);
}

int
main(void)
{
	struct fixture_loss away = {"get", "/L", 1, {.refuse = BK_ESESSION}};

	fixture_init(&f);
	names = ledger_names_new(&f.tree, known, NULL);
	make(1, "orders");
	make(2, NULL);
	is_int(ask(1), BK_ECANCELED, "a name is asked for");
	is_int(learn(1), BK_OK, "and told");
	is_str(name, "orders", "as the record has it");
	is_int(ask(1), BK_OK, "then it is remembered");
	is_int(learn(2), BK_OK, "a ledger may have none");
	is_str(name, "", "that is told");

	is_int(learn(3), BK_EUA, "one that is not there is nobody's");
	make(3, "news");
	is_int(learn(3), BK_OK, "until it is made");
	is_str(name, "news", "for a name");
	is_int(learn(-1), BK_EUA, "a negative one never is");

	make(4, "late");
	fixture_lose(&f, &away);
	is_int(learn(4), BK_ETOOMANY, "a store that is away tells nothing");
	fixture_lose(&f, NULL);
	is_int(learn(4), BK_OK, "and is asked again");

	make(1 + 4096, "far");
	is_int(learn(1 + 4096), BK_OK, "one may drive out another");
	is_str(name, "far", "and has its own name");
	is_int(learn(1), BK_OK, "which is asked for again");
	is_str(name, "orders", "and is the same");
	bk_meta_close(f.tree.meta);
	ledger_names_free(names);
	f.tree.meta = NULL;
	fixture_fini(&f);
	return (tap_done());
}
