/* dead_shippers.c - reads the shippers' records, and compares them with their logs. */
#include "bk-ledger/common/health/dead_shippers.h"

#include "base/os/clock.h"
#include "base/xalloc.h"
#include "bk-ledger/common/command/store_error.h"
#include "client/ledger/parked.h"
#include "client/name/lock/writer_lock.h"
#include "client/name/shipper_state.h"
#include "format/format.h"

#include <fnmatch.h>
#include <stdlib.h>

#define WIDTH 64       /* The number of records that are examined at once. */
#define GRACE_MS 60000 /* The time that a shipper has to return. */
#define CRASH_LOOP 3   /* The number of restarts that make a crash loop. */
#define WRITE_TIMEOUT (2 * BK_SECOND)

struct scan {
	struct bk_runtime *s;
	struct shipper_list *list;
	struct bk_node names; /* The names of all logs. */
	int64_t now_ms;       /* The store's time. */
};

/* On this machine, the process itself is better evidence than its session. */
static enum bk_status
read_record(void *arg, size_t i)
{
	const struct scan *scan = arg;
	struct shipper_item *item = &scan->list->items[i];
	char path[BK_PATH_MAX + 1];
	enum bk_status status;
	bool runs;

	item->id = scan->list->ids.children[i];
	bk_tree_path(&scan->s->tree, path, BK_SHIPPER_RECORD, item->id);
	status = bk_node_get(scan->s->meta, path, BK_NO_WATCH, &item->node);
	if (!bk_shipper_record_decode(item->node.data, &item->record) ||
	    !bk_utf8_valid(bk_text_bytes(item->record.name)))
		return (store_error(status, SKIP_FORBIDDEN | SKIP_CORRUPT));
	runs = item->node.stat.nchildren > 0 ?
	    !bk_lock_owner_dead(item->record.process) :
	    bk_lock_owner_running(item->record.process);
	item->condition = runs ? SHIPPER_ALIVE : SHIPPER_ABSENT;
	return (BK_OK);
}

enum bk_status
shipper_list_read(struct bk_runtime *s, struct shipper_list *l)
{
	struct scan scan = {.s = s, .list = l};
	char path[BK_PATH_MAX + 1];
	enum bk_status status;

	*l = (struct shipper_list){0};
	bk_tree_path(&s->tree, path, BK_SHIPPERS);
	status = bk_node_children(s->meta, path, BK_NO_WATCH, &l->ids);
	if (l->ids.nchildren == 0)
		return (store_error(status, SKIP_FORBIDDEN | SKIP_CORRUPT));
	l->items = xcalloc(l->ids.nchildren, sizeof(*l->items));
	l->n = l->ids.nchildren;
	return (bk_fiber_each(s->env, l->n, WIDTH, read_record, &scan));
}

/* The store shows its time only in a write. If that fails, use this machine's clock. */
static int64_t
store_time(struct bk_runtime *s)
{
	int64_t outer = bk_fiber_limit(s->env, WRITE_TIMEOUT);
	char path[BK_PATH_MAX + 1];
	struct bk_node_stat stat;
	enum bk_status status;

	bk_tree_path(&s->tree, path, BK_SHIPPERS);
	status = bk_node_set(s->meta, path, (struct bk_bytes){0},
	    BK_ANY_VERSION, &stat);
	bk_fiber_unlimit(outer);
	return (status == BK_OK ? stat.modified_ms : bk_wall_ms());
}

/* Return whether another process has written this ledger after the time `seen_ms`.
 * Retention appends empty ledgers, and a ledger with a position may be the shipper's own
 * if it was created soon after that time. */
static bool
is_later_ledger(const struct scan *scan, int64_t id, int64_t seen_ms)
{
	struct bk_ledger_meta m;
	struct bk_node_stat stat;
	bool is_later = false;
	enum bk_status status =
	    bk_ledger_stat(&scan->s->tree, id, BK_NO_WATCH, &m, &stat);

	/* A parked ledger may be much older than its latest writer. */
	if (status == BK_OK && bk_parked_view_closed(&m))
		stat.created_ms = stat.modified_ms;
	if (status == BK_OK && m.state == BK_LEDGER_CLOSED &&
	    m.last_entry >= 0) {
		if (bk_ledger_meta_custom(&m, BK_SOURCE_KEY) != NULL ||
		    bk_ledger_meta_custom(&m, BK_JOURNAL_KEY) != NULL)
			seen_ms += GRACE_MS;
		is_later = stat.created_ms > seen_ms &&
		    stat.created_ms <= scan->now_ms;
	}
	bk_ledger_meta_fini(&m);
	return (is_later);
}

/* What has become of the logs of an absent shipper. A lock alone does not prove a later
 * writer, because a recovery takes it too. */
enum succession { ABANDONED, LOCKED, SUCCEEDED };

/* After an error, the log counts as abandoned. */
static enum succession
examine_log(const struct scan *scan, const char *log, int64_t seen_ms)
{
	const struct bk_tree *tree = &scan->s->tree;
	struct bk_lock_holder holder;
	struct bk_chain_snapshot at;
	int64_t id;

	if (bk_named_log_lookup(tree, log, &id) != BK_OK ||
	    bk_writer_lock_read(tree, id, BK_NO_WATCH, &holder) != BK_OK)
		return (ABANDONED);
	if (bk_chain_open(tree, id, &at) == BK_OK &&
	    (id = bk_chain_last_ledger(&at)) != -1 &&
	    is_later_ledger(scan, id, seen_ms))
		return (SUCCEEDED);
	return (holder.is_alive ? LOCKED : ABANDONED);
}

static enum succession
examine_logs(const struct scan *scan, const struct shipper_item *item)
{
	const struct bk_shipper_record *r = &item->record;
	enum succession least = SUCCEEDED, one;
	bool had_logs = r->has_logs;
	const char *source = strrchr(r->name, ':');
	int64_t seen_ms = item->node.stat.modified_ms;

	/* The ledgers of a listener look like those of any other writer. */
	if (source != NULL && strcmp(source + 1, BK_SHIPPER_LISTEN) == 0)
		seen_ms += GRACE_MS;
	for (size_t i = 0; i < scan->names.nchildren && least != ABANDONED;
	     i++) {
		const char *log = scan->names.children[i];

		if (fnmatch(r->logs, log, 0) != 0)
			continue;
		if ((one = examine_log(scan, log, seen_ms)) < least)
			least = one;
		had_logs |= strcmp(r->logs, log) == 0;
	}
	return (had_logs ? least : ABANDONED);
}

static bool
has_error(const struct shipper_item *item, enum shipper_condition condition)
{
	return (item->condition == condition &&
	    item->record.input_error != NULL &&
	    bk_utf8_valid(bk_text_bytes(item->record.input_error)));
}

static bool
is_suspect(const struct shipper_item *item)
{
	return (item->condition == SHIPPER_ABSENT ||
	    (item->condition == SHIPPER_ALIVE &&
		item->record.restarts >= CRASH_LOOP));
}

/* The version protects the record of a shipper that has just returned. After a failure,
 * the next scan tries again. */
static void
discard(struct bk_runtime *s, struct shipper_item *item)
{
	int64_t outer = bk_fiber_limit(s->env, WRITE_TIMEOUT);
	char path[BK_PATH_MAX + 1];

	bk_tree_path(&s->tree, path, BK_SHIPPER_RECORD, item->id);
	(void)bk_node_remove(s->meta, path, item->node.stat.version);
	bk_fiber_unlimit(outer);
	item->condition = SHIPPER_IGNORED;
}

static enum bk_status
classify(void *arg, size_t i)
{
	const struct scan *scan = arg;
	struct shipper_item *item = &scan->list->items[i];
	const struct bk_shipper_record *r = &item->record;
	int64_t seen_ms = item->node.stat.modified_ms;
	bool crashes = r->restarts >= CRASH_LOOP;
	enum succession logs = ABANDONED;

	item->absent_ms = scan->now_ms - (crashes ? r->steady_ms : seen_ms);
	if (!is_suspect(item) || llabs(item->absent_ms) < GRACE_MS)
		return (BK_OK);
	if (item->condition == SHIPPER_ABSENT)
		logs = examine_logs(scan, item);
	if (logs == SUCCEEDED)
		discard(scan->s, item);
	else if (logs == ABANDONED)
		item->condition = crashes ? SHIPPER_CRASHING : SHIPPER_DEAD;
	return (BK_OK);
}

enum bk_status
shipper_list_find_dead(struct bk_runtime *s, struct shipper_list *l)
{
	struct scan scan = {.s = s, .list = l};
	enum bk_status status = shipper_list_read(s, l);
	bool has_suspect = false;

	for (size_t i = 0; i < l->n; i++) {
		struct shipper_item *item = &l->items[i];

		if (has_error(item, SHIPPER_ALIVE))
			item->condition = SHIPPER_INPUT_ERROR;
		if (has_error(item, SHIPPER_ABSENT) &&
		    *item->record.logs == '\0')
			item->condition = SHIPPER_FAILED_START;
		has_suspect |= is_suspect(item);
	}
	if (status != BK_OK || !has_suspect)
		return (status);
	scan.now_ms = store_time(s);
	if ((status = bk_named_logs_list(&s->client, &scan.names)) == BK_OK)
		status = bk_fiber_each(s->env, l->n, WIDTH, classify, &scan);
	bk_node_fini(&scan.names);
	return (store_error(status, SKIP_FORBIDDEN | SKIP_CORRUPT));
}

void
shipper_list_fini(struct shipper_list *l)
{
	for (size_t i = 0; i < l->n; i++)
		bk_node_fini(&l->items[i].node);
	free(l->items);
	bk_node_fini(&l->ids);
}
