/*
 * backup_snapshot.c - tests the order in which a backup takes its snapshots.
 *
 * This file replaces the catalog and the owners with a model, in which the writers go on
 * after each step of the backup.
 */
#include "bk-ledger/backup/snapshot.c"
#include "t/lib/tap.h"

#define LEDGERS 2

static struct catalog_item items[LEDGERS];
static int64_t ledger_ids[LEDGERS] = {0, 1};
static int64_t stored[LEDGERS]; /* The last entry of each ledger. */
static int64_t delay; /* The time that the next read of an owner takes. */
static int64_t now;
static unsigned owner_reads;

static int64_t
read_clock(struct bk_env *env)
{
	(void)env;
	return (now);
}

enum bk_status
ledger_owner_read(struct ledger_owner *o, const struct bk_tree *t)
{
	(void)t;
	o->ledgers = ledger_ids;
	o->nledgers = LEDGERS;
	owner_reads++;
	now += delay;
	delay = 0;
	return (BK_OK);
}

void
ledger_owner_fini(struct ledger_owner *o)
{
	(void)o;
}

struct catalog_item *
catalog_find(const struct catalog *c, int64_t id)
{
	(void)c;
	return (&items[id]);
}

enum bk_status
catalog_load(struct catalog *c, int64_t id)
{
	(void)c;
	items[id] = (struct catalog_item){.id = id, .state = ITEM_LOADED};
	return (BK_OK);
}

/* Afterwards, the writer completes the first ledger and begins the second. */
enum bk_status
catalog_measure(struct catalog *c, struct catalog_item *item)
{
	(void)c;
	item->end.stored = stored[item->id];
	stored[0] = 9;
	stored[1] = 0;
	return (BK_OK);
}

enum bk_status
catalog_copy(struct catalog *c, struct catalog_item *item)
{
	(void)c;
	item->state = ITEM_COPIED;
	return (BK_OK);
}

void
catalog_put(struct catalog *c, struct catalog_item *item)
{
	(void)c;
	item->state = ITEM_IN_MANIFEST;
}

enum bk_status
catalog_report(struct catalog *c, int64_t id, enum bk_status status)
{
	(void)c;
	(void)id;
	return (status);
}

void
catalog_pin(struct catalog *c, struct catalog_item *item)
{
	(void)c;
	item->is_pinned = true;
}

void
catalog_unpin(struct catalog *c, int64_t id)
{
	(void)c;
	items[id].is_pinned = false;
}

static void
save_shards(struct catalog *c, size_t n)
{
	static const char *const names[] = {"0", "1"};

	stored[0] = 4;
	stored[1] = -1;
	owner_reads = 0;
	is_int(save_group(c, names, n, true), BK_OK, "the backup succeeds");
}

int
main(void)
{
	struct bk_loop *loop = bk_loop_new();
	struct bk_runtime s = {.env = bk_loop_env(loop)};
	struct catalog c = {.s = &s,
	    .dir = &(struct directory){.path = "saved"}};
	struct bk_env_ops ops = *s.env->ops;

	ops.now = read_clock;
	s.env->ops = &ops;

	tap_case("a snapshot during a rollover has no hole");
	save_shards(&c, 1);
	ok(items[1].end.stored == -1 || items[0].end.stored == stored[0],
	    "a ledger with entries follows only a complete one");

	tap_case(
	    "the snapshots of the shards are taken again if they were slow");
	save_shards(&c, 2);
	is_int(owner_reads, 2, "fast snapshots are taken once");
	delay = WINDOW + 1;
	save_shards(&c, 2);
	is_int(owner_reads, 4, "slow snapshots are taken twice");
	bk_loop_free(loop);
	return (tap_done());
}
