/*
 * history.c - reads, checks and updates the bookie's history node in the
 * metadata store.
 *
 * Each update increments a sequence number in the node. Once the metadata store
 * has confirmed the update, the number is copied to a local file. A node with a
 * lower number than the file shows that the store was restored from a backup.
 * Only this bookie writes the node, so no other program can hide a restore.
 *
 * The node is updated after each new ledger, but a crash or a lost connection
 * can prevent that update. The local file lists the ledgers that missed their
 * update. Their ids are compared with the cluster's ledger id counter to decide
 * whether their metadata may have been lost.
 *
 * The local file is not synced, so a power failure can lose its content. The
 * node therefore also records the highest local ledger id. Any local ledger
 * with a higher id is known to have missed its update.
 */
#include "bk-bookied/cluster/history.h"

#include "base/log.h"
#include "bk-bookied/store/store.h"
#include "meta/ledger/tree_call.h"
#include "tool/connect/await.h"
#include "tool/opt/opt.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#define FILE_NAME "HISTORY"
#define NODE_PATH "-bk/history/%s"
#define RETRY_AFTER (2 * BK_SECOND)
/*
 * The maximum number of id ranges that record the ledgers whose metadata may
 * have been lost. Further ids are recorded by widening the last range.
 */
#define RANGES_MAX 64
/* Space for one decimal number and its separator. */
#define NUMBER_SIZE 22
#define TEXT_SIZE ((3 + 2 * RANGES_MAX) * NUMBER_SIZE)

/* An inclusive range of ledger ids. It is empty if low > high. */
struct range {
	int64_t low, high;
};
static const struct range no_ids = {INT64_MAX, -1};

struct suspects {
	struct range ranges[RANGES_MAX];
	size_t n;
};

/* The content of the history node, which the bookie keeps in the metadata store
 * to detect a restore from a backup. */
struct node {
	/* Incremented by each update of the history node; 0 if that node does
	 * not exist. */
	int64_t sequence;
	/* The creation time of the cluster's INSTANCEID node in the metadata
	 * store. A changed time shows that the cluster's metadata was deleted
	 * and reloaded from a dump. This detects a reload even if the dump
	 * included the latest history node. */
	int64_t created_ms;
	int64_t highest; /* The highest local ledger id, or -1. */
	struct suspects suspects;
};

struct history {
	struct history_config config;
	void (*suspected)(void *arg);
	void *arg;
	struct bk_timer *retry;
	char path[BK_PATH_MAX + 1];
	/* The content that the next update will write to the history node.
	 * next.sequence is incremented just before the write. */
	struct node next;
	/* The lowest acceptable sequence number in the history node. A lower
	 * number means that the metadata store was restored from a backup. */
	int64_t expected;
	/* Id ranges of the ledgers that were created on this bookie after the
	 * last confirmed update of the history node. `sent` holds the ledgers
	 * that the update in progress will cover. `unsent` holds the ledgers
	 * that wait for the next update. */
	struct range sent, unsent;
	/* Metadata store version of the history node, or -1 if the node does
	 * not exist. */
	int32_t version;
	/* The creation time of the cluster's INSTANCEID node in the metadata
	 * store, as read by the current check for a restore. */
	int64_t created_ms;
	enum bk_status status; /* The first error of the current check. */
	bk_done_cb *cb;        /* The callback of history_check(), or NULL. */
	void *cb_arg;
	/* history_check() has requested a check for a restore of the metadata
	 * store, but the check has not started yet. */
	bool is_requested;
	/* At least one check for a restore of the metadata store has read the
	 * history node since the bookie started. */
	bool was_read;
	/* The connection to the metadata store has not been interrupted since
	 * the last successful check for a restore. The history node is updated
	 * only while this is true. */
	bool is_continuous;
	bool is_dirty; /* `next` has yet to be written to the history node. */
	bool is_busy;
	bool is_stopped;
};

static void advance(struct history *h);

static struct range
join(struct range a, struct range b)
{
	return ((struct range){MIN(a.low, b.low), MAX(a.high, b.high)});
}

static void
suspects_add(struct suspects *s, struct range r)
{
	if (s->n == RANGES_MAX)
		r = join(r, s->ranges[--s->n]);
	s->ranges[s->n++] = r;
}

/* Functions that encode and decode the history node and the local file
 * HISTORY. */

static void
node_encode(const struct node *n, char text[TEXT_SIZE])
{
	char *end = text + TEXT_SIZE;

	text += snprintf(text, TEXT_SIZE, "%" PRId64 " %" PRId64 " %" PRId64,
	    n->sequence, n->created_ms, n->highest);
	for (size_t i = 0; i < n->suspects.n; i++)
		text += snprintf(text, (size_t)(end - text),
		    " %" PRId64 " %" PRId64, n->suspects.ranges[i].low,
		    n->suspects.ranges[i].high);
}

/* Parse one number at *text, and advance *text past the number and its
 * separator. Return false if there is no valid number. */
static bool
take_number(char **text, int64_t *value)
{
	const char *word = strsep(text, " \n");

	return (word != NULL && bk_parse_int(word, -1, INT64_MAX, value) == 0);
}

static bool
take_range(char **text, struct range *r)
{
	return (take_number(text, &r->low) && take_number(text, &r->high));
}

static bool
node_decode(struct bk_bytes data, struct node *n)
{
	char copy[TEXT_SIZE], *text = copy;
	struct range r;

	if (data.len == 0 || data.len >= sizeof(copy))
		return (false);
	*(char *)mempcpy(copy, data.data, data.len) = '\0';
	if (!take_number(&text, &n->sequence) ||
	    !take_number(&text, &n->created_ms) ||
	    !take_number(&text, &n->highest))
		return (false);
	while (text != NULL) {
		if (!take_range(&text, &r))
			return (false);
		suspects_add(&n->suspects, r);
	}
	return (n->sequence > 0 && n->sequence < INT64_MAX / 2);
}

static int
file_open(const struct history *h, int flags)
{
	char path[PATH_MAX];
	int n = snprintf(path, sizeof(path), "%s/" FILE_NAME, h->config.dir);

	if (n < 0 || (size_t)n >= sizeof(path))
		return (-1);
	return (open(path, flags | O_CLOEXEC, 0600));
}

/* Read the local file HISTORY. If it is valid, load the history node's last
 * confirmed sequence number into h->expected, and the id range of the newer
 * ledgers into h->unsent. */
static void
file_read(struct history *h)
{
	char copy[3 * NUMBER_SIZE] = "", *text = copy;
	int fd = file_open(h, O_RDONLY);
	int64_t sequence;
	struct range r;

	if (fd == -1)
		return;
	if (pread(fd, copy, sizeof(copy) - 1, 0) != -1 &&
	    take_number(&text, &sequence) && take_range(&text, &r) &&
	    sequence >= 0 && sequence < INT64_MAX / 2) {
		h->expected = sequence;
		h->unsent = r;
	}
	(void)close(fd);
}

/*
 * Write the local file HISTORY. It holds the last confirmed sequence number of
 * the history node, and the id range of the ledgers created since that update.
 * The file is overwritten in place, which works on a full disk. Errors are
 * ignored, because a restore can also be detected from the highest ledger id in
 * the history node.
 */
static void
file_write(const struct history *h)
{
	struct range r = join(h->sent, h->unsent);
	char text[3 * NUMBER_SIZE];
	int fd = file_open(h, O_WRONLY | O_CREAT);

	(void)snprintf(text, sizeof(text),
	    "%019" PRId64 " %019" PRId64 " %019" PRId64 "\n", h->expected,
	    r.low, r.high);
	if (fd == -1)
		return;
	if (pwrite(fd, text, strlen(text), 0) == -1)
		bk_log(BK_LOG_DEBUG, "%s/" FILE_NAME ": %s", h->config.dir,
		    strerror(errno));
	(void)close(fd);
}

/* Functions that update the history node in the metadata store. */

static void
on_written(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct history *h = arg;

	(void)reply;
	h->is_busy = false;
	if (status != BK_OK)
		h->unsent = join(h->sent, h->unsent);
	h->sent = no_ids;
	if (status == BK_ECANCELED)
		return;
	if (status == BK_OK) {
		h->version++;
		h->expected = h->next.sequence;
		file_write(h);
		advance(h);
		return;
	}
	h->is_dirty = true;
	if (bk_response_lost(status) || status == BK_EVERSION ||
	    status == BK_ENONODE || status == BK_EEXIST)
		h->is_continuous = false;
	bk_timer_set(h->retry, h->is_requested ? 0 : RETRY_AFTER);
}

static void
write_node(struct history *h)
{
	struct bk_meta *meta = h->config.tree->meta;
	char text[TEXT_SIZE];

	h->is_busy = true;
	h->is_dirty = false;
	h->next.sequence++;
	h->sent = h->unsent;
	h->unsent = no_ids;
	node_encode(&h->next, text);
	if (h->version == -1)
		bk_meta_create_path(meta, h->path, bk_text_bytes(text),
		    BK_NODE_PERSISTENT, BK_ACL_CONF, on_written, h);
	else
		bk_meta_set(meta, h->path, bk_text_bytes(text), h->version,
		    on_written, h);
}

/* Functions that check the history node for signs of a restore. */

/* Set h->next.highest to the highest id of the local ledgers. */
static enum bk_status
find_highest(struct history *h)
{
	int64_t *ids;
	size_t n;

	if (h->is_stopped)
		return (BK_ECANCELED);
	if (store_ledgers(h->config.store, &ids, &n) == -1)
		return (BK_ENOMEM);
	h->next.highest = n > 0 ? ids[n - 1] : -1;
	free(ids);
	return (BK_OK);
}

/* Record that the local ledgers with ids above `known` are newer than the last
 * update of the history node, by adding them to h->unsent. */
static void
unsent_add_above(struct history *h, int64_t known)
{
	if (h->next.highest > known)
		h->unsent =
		    join(h->unsent, (struct range){known + 1, h->next.highest});
}

/*
 * Mark the ledgers that are newer than the history node (h->unsent) as suspect,
 * which means that their metadata may have been lost. Skip the ledgers with ids
 * below `low`.
 */
static void
suspect_unsent(struct history *h, int64_t low)
{
	struct range r = {MAX(h->unsent.low, low), h->unsent.high};

	h->is_dirty = true;
	if (r.low <= r.high) {
		suspects_add(&h->next.suspects, r);
		h->suspected(h->arg);
	}
}

static void
check_end(struct history *h, enum bk_status status)
{
	bk_done_cb *cb = h->is_requested ? NULL : h->cb;

	h->is_busy = false;
	h->is_continuous = status == BK_OK;
	if (cb != NULL)
		h->cb = NULL;
	if (status == BK_OK)
		advance(h);
	else if (status != BK_ECANCELED)
		bk_timer_set(h->retry, h->is_requested ? 0 : RETRY_AFTER);
	if (cb != NULL)
		cb(h->cb_arg, status);
}

/*
 * Return whether the ledger id counter is in a later block of 2^32 ids than the
 * ledger `id`. The counter jumps to a later block when it is advanced after a
 * restore from a backup.
 */
static bool
has_jumped(int64_t counter, int64_t id)
{
	return (counter >> 32 > MAX(id, 0) >> 32);
}

/*
 * Handle the value of the cluster's ledger id counter on a bookie that has no
 * history node. A local ledger whose id the counter has not issued yet shows
 * that metadata may have been lost, so mark such ledgers as suspect. If the
 * counter was advanced after a restore, it no longer shows which ids were
 * issued, so mark all local ledgers.
 */
static void
on_first_counter(void *arg, enum bk_status status, int64_t counter)
{
	struct history *h = arg;

	if (status == BK_OK) {
		unsent_add_above(h,
		    has_jumped(counter, h->next.highest) ? -1 : counter - 1);
		suspect_unsent(h, 0);
		h->was_read = true;
	}
	check_end(h, status);
}

/*
 * Receive the cluster's ledger id counter, and use it to judge the ledgers in
 * h->unsent, which are too new to be recorded in the history node. Mark a
 * ledger as suspect (its metadata may have been lost) if the counter has not
 * issued its id yet.
 *
 * Mark all of these ledgers if the counter was advanced after a restore. Also
 * mark all of them if the cluster uses 31-bit ledger ids, because such an
 * advance then cannot be recognized.
 */
static void
on_counter(void *arg, enum bk_status status, int64_t counter)
{
	struct history *h = arg;
	bool is_trusted = bk_idgen_is_long(h->config.tree) &&
	    !has_jumped(counter, h->unsent.low);

	if (status == BK_OK)
		suspect_unsent(h, is_trusted ? counter : 0);
	check_end(h, status);
}

static void
on_node(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct history *h = arg;
	bool exists = status == BK_OK, is_first = !h->was_read, is_restored;
	struct node stored = {0};

	if (h->status != BK_OK || (!exists && status != BK_ENONODE)) {
		check_end(h, h->status != BK_OK ? h->status : status);
		return;
	}
	if (!exists || !node_decode(reply->data, &stored)) {
		stored = (struct node){0};
		is_restored = h->expected > 0 || (exists && is_first);
	} else
		is_restored = stored.sequence < h->expected ||
		    (is_first ? stored.created_ms : h->next.created_ms) !=
			h->created_ms;
	if ((is_first || is_restored) && (status = find_highest(h)) != BK_OK) {
		check_end(h, status);
		return;
	}
	h->version = exists ? reply->stat.version : -1;
	h->is_dirty = h->is_dirty || is_restored || !exists ||
	    h->next.highest < stored.highest;
	h->next.created_ms = h->created_ms;
	h->next.sequence = MAX(h->next.sequence, stored.sequence);
	h->expected = stored.sequence;
	if (is_restored) {
		unsent_add_above(h, -1);
		suspect_unsent(h, 0);
	} else if (is_first && !exists) {
		bk_id_counter_read(h->config.tree, on_first_counter, h);
		return;
	} else if (is_first) {
		unsent_add_above(h, stored.highest);
		h->next.suspects = stored.suspects;
		if (stored.suspects.n > 0)
			h->suspected(h->arg);
	}
	h->was_read = true;
	if (!is_restored && !h->is_continuous &&
	    h->unsent.low <= h->unsent.high)
		bk_id_counter_read(h->config.tree, on_counter, h);
	else
		check_end(h, BK_OK);
}

static void
on_instance(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct history *h = arg;
	const char *ours = h->config.instance_id;

	h->created_ms = status == BK_OK ? reply->stat.created_ms : 0;
	if (status == BK_ENONODE)
		status = ours == NULL ? BK_OK : BK_ECONFIG;
	else if (status == BK_OK &&
	    (ours == NULL || !bk_bytes_equal(reply->data, bk_text_bytes(ours))))
		status = BK_ECONFIG;
	if (h->status == BK_OK)
		h->status = status;
}

static void
on_synced(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct history *h = arg;

	(void)reply;
	h->status = status;
}

/*
 * Sync with the metadata store, then read the INSTANCEID node and the history
 * node. The three requests are sent together, and their callbacks run in the
 * same order.
 */
static void
read_node(struct history *h)
{
	const struct bk_tree *tree = h->config.tree;
	char path[BK_PATH_MAX + 1];

	h->is_busy = true;
	h->is_requested = false;
	bk_tree_path(tree, path, "/INSTANCEID");
	bk_meta_sync(tree->meta, tree->root, on_synced, h);
	bk_meta_get(tree->meta, path, BK_NO_WATCH, on_instance, h);
	bk_meta_get(tree->meta, h->path, BK_NO_WATCH, on_node, h);
}

/* Start the next read or write of the bookie's history node in the metadata
 * store, if one is needed. */
static void
advance(struct history *h)
{
	if (h->is_busy)
		return;
	if (!h->is_stopped && (h->is_requested || !h->is_continuous))
		read_node(h);
	else if (h->is_continuous && h->is_dirty)
		write_node(h);
}

static void
on_retry(void *arg)
{
	advance(arg);
}

/* Functions declared in history.h. */

struct history *
history_new(struct bk_loop *loop, const struct history_config *config,
    void (*suspected)(void *arg), void *arg)
{
	struct history *h = calloc(1, sizeof(*h));

	if (h == NULL || (h->retry = bk_timer_new(loop, on_retry, h)) == NULL) {
		free(h);
		return (NULL);
	}
	h->config = *config;
	h->suspected = suspected;
	h->arg = arg;
	h->sent = h->unsent = no_ids;
	file_read(h);
	h->next.sequence = h->expected;
	bk_tree_path(config->tree, h->path, NODE_PATH, config->bookie_id);
	return (h);
}

void
history_stop(struct history *h)
{
	h->is_stopped = true;
}

void
history_free(struct history *h)
{
	if (h == NULL)
		return;
	bk_timer_free(h->retry);
	free(h);
}

void
history_check(struct history *h, bk_done_cb *cb, void *arg)
{
	h->cb = cb;
	h->cb_arg = arg;
	h->is_requested = true;
	advance(h);
}

void
history_ledger_added(struct history *h, int64_t ledger_id)
{
	h->unsent = join(h->unsent, (struct range){ledger_id, ledger_id});
	if (ledger_id > h->next.highest)
		h->next.highest = ledger_id;
	else
		/*
		 * Record in the local file HISTORY that this ledger is newer
		 * than the last update of the history node, so that this is
		 * still known after a crash. A ledger with the highest id so
		 * far needs no such record, because its id exceeds the highest
		 * id in the node.
		 */
		file_write(h);
	h->is_dirty = true;
	advance(h);
}

void
history_reconnected(struct history *h)
{
	h->is_continuous = false;
	advance(h);
}

bool
history_is_suspect(const struct history *h, int64_t ledger_id)
{
	const struct suspects *s = &h->next.suspects;

	for (size_t i = 0; i < s->n; i++)
		if (s->ranges[i].low <= ledger_id &&
		    ledger_id <= s->ranges[i].high)
			return (true);
	return (false);
}

void
history_narrow(struct history *h, struct ids local, struct ids kept)
{
	struct suspects *old = &h->next.suspects, s = {0};

	for (size_t i = 0, k = 0; i < local.n && k < kept.n; i++) {
		if (local.id[i] != kept.id[k])
			continue;
		if (k > 0 && local.id[i - 1] == kept.id[k - 1])
			s.ranges[s.n - 1].high = kept.id[k];
		else
			suspects_add(&s,
			    (struct range){kept.id[k], kept.id[k]});
		k++;
	}
	if (s.n == old->n &&
	    memcmp(s.ranges, old->ranges, s.n * sizeof(s.ranges[0])) == 0)
		return;
	*old = s;
	h->is_dirty = true;
	advance(h);
}

enum bk_status
history_rename(struct bk_loop *loop, const struct bk_tree *tree,
    const char *old_id, const char *new_id)
{
	/* This variable is static because a signal can interrupt the wait for
	 * the metadata store. The callback then writes to the variable after
	 * this function has returned. */
	static struct bk_await w;
	char path[BK_PATH_MAX + 1];
	enum bk_status status;

	bk_tree_path(tree, path, NODE_PATH, old_id);
	bk_meta_get(tree->meta, path, BK_NO_WATCH, bk_await_copy_reply, &w);
	if ((status = bk_await(&w, loop)) != BK_OK)
		return (status == BK_ENONODE ? BK_OK : status);
	bk_tree_path(tree, path, NODE_PATH, new_id);
	bk_tree_delete(tree, path, BK_ANY_VERSION, bk_await_done, &w);
	if ((status = bk_await(&w, loop)) == BK_OK) {
		bk_tree_ensure(tree, path, bk_await_data(&w), bk_await_done,
		    &w);
		status = bk_await(&w, loop);
	}
	bk_await_fini(&w);
	return (status);
}
