/*
 * ledger_name.c - a direct-mapped cache that gives the named log to which a
 * ledger belongs. A collision only costs another metadata read.
 *
 * Each metadata read is preceded by a ZooKeeper sync, because the ledger may
 * just have been created through another ZooKeeper server. A failed lookup is
 * reported to the waiting requests. The failure is not cached, because the
 * ledger may be created at any moment.
 */
#include "bk-bookied/server/ledger_name.h"

#include "base/os/clock.h"
#include "base/xalloc.h"
#include "bk-bookied/store/store.h"
#include "client/core/credentials.h"
#include "client/ledger/ledger_times.h"
#include "meta/chain/chain.h"
#include "meta/hub/hub_tree.h"
#include "meta/store/node.h"

#include <stdlib.h>
#include <string.h>

#define SLOTS 4096

struct slot {
	enum { EMPTY, PENDING, RESOLVED } state;
	enum bk_status status;
	int64_t ledger_id;
	int64_t began; /* When the lookup started. */
	struct ledger_names *names;
	struct bk_fiber *lookup;
	/* The lookup sets a watch, and `has_changed` is true once that has fired. */
	bool is_watched, has_changed;
	bool is_hub, has_rules;
	struct append_rules rules;
	size_t len;
	uint8_t name[BK_NAME_MAX];
};

struct ledger_names {
	const struct bk_tree *tree;
	const char *bookie_id;
	void (*known)(void *arg);
	void *arg;
	struct slot slots[SLOTS];
};

struct ledger_names *
ledger_names_new(const struct bk_tree *tree, const char *bookie_id,
    void (*known)(void *arg), void *arg)
{
	struct ledger_names *n = xcalloc(1, sizeof(*n));

	n->tree = tree;
	n->bookie_id = bookie_id;
	n->known = known;
	n->arg = arg;
	return (n);
}

static void
on_change(void *slot, enum bk_watch_event event, const char *path)
{
	(void)event;
	(void)path;
	((struct slot *)slot)->has_changed = true;
}

static void
unwatch(struct slot *s)
{
	if (s->is_watched)
		bk_meta_unwatch(s->names->tree->meta, on_change, s);
}

void
ledger_names_free(struct ledger_names *n)
{
	for (size_t i = 0; n != NULL && i < SLOTS; i++) {
		bk_fiber_cancel(&n->slots[i].lookup);
		unwatch(&n->slots[i]);
	}
	free(n);
}

static void
copy_name(struct slot *s, const struct bk_ledger_meta *m)
{
	struct bk_bytes name = bk_ledger_log_name(m);

	if (name.len > 0)
		memcpy(s->name, name.data, name.len);
	s->len = name.len;
	s->is_hub = bk_ledger_meta_custom(m, BK_SHARD_KEY) != NULL;
}

static bool
is_in_every_fragment(const struct bk_ledger_meta *m, const char *bookie)
{
	for (size_t i = 0; i < m->nfragments; i++)
		if (!bk_fragment_has_bookie(m, &m->fragments[i], bookie))
			return (false);
	return (true);
}

static void
copy_rules(struct slot *s, const struct bk_ledger_meta *m)
{
	struct bk_ledger_keys keys;

	s->has_rules = bk_ledger_has_chain(m) &&
	    bk_ledger_keys_derive(m, NULL, &keys) == BK_OK;
	if (!s->has_rules)
		return;
	s->rules = (struct append_rules){.digester = keys.digester,
	    .lag_ms = bk_ledger_declared_lag(m),
	    .is_closed = m->state == BK_LEDGER_CLOSED,
	    .gets_every_entry = m->ack_quorum == m->ensemble_size &&
		is_in_every_fragment(m, s->names->bookie_id)};
	memcpy(s->rules.master_key, keys.key, sizeof(keys.key));
}

static enum bk_status
read_ledger(struct slot *s)
{
	struct bk_ledger_meta m;
	enum bk_status status = bk_ledger_read(s->names->tree, s->ledger_id,
	    s->is_watched ? (struct bk_watch){on_change, s} : BK_NO_WATCH, &m,
	    NULL);

	if (status == BK_OK) {
		copy_name(s, &m);
		copy_rules(s, &m);
	}
	bk_ledger_meta_fini(&m);
	return (status);
}

/* ZooKeeper's leader responds to a sync at once, even if it has not applied a write that a
 * follower has already reported to its client. A transaction is ordered after that write. */
static enum bk_status
read_after_transaction(struct slot *s)
{
	const struct bk_tree *tree = s->names->tree;
	char path[BK_PATH_MAX + 1];
	struct bk_meta_op check = {.kind = BK_OP_CHECK,
	    .path = path,
	    .version = BK_ANY_VERSION};
	enum bk_status status;

	(void)bk_ledger_path(tree, s->ledger_id, path);
	if ((status = bk_node_multi(tree->meta, &check, 1, NULL)) == BK_OK)
		return (read_ledger(s));
	return (status == BK_ENONODE ? BK_ENOLEDGER : status);
}

static void
look_up(void *arg)
{
	struct slot *s = arg;
	struct ledger_names *n = s->names;
	enum bk_status status;

	if (bk_fiber_cancelled())
		return;
	bk_meta_sync(n->tree->meta, n->tree->root, bk_meta_ignore, NULL);
	if ((status = read_ledger(s)) == BK_ENOLEDGER)
		status = read_after_transaction(s);
	if (status == BK_ECANCELED)
		return;
	if (status == BK_EBADMETA || status == BK_EINVAL)
		status = BK_EUA;
	else if (status != BK_OK && status != BK_ENOLEDGER)
		status = BK_ETOOMANY;
	s->status = status;
	s->state = RESOLVED;
	n->known(n->arg);
	/* known() may have started another lookup in this slot. */
	if (!bk_fiber_cancelled() && status != BK_OK)
		s->state = EMPTY;
}

static void
start_lookup(struct ledger_names *n, struct slot *s, int64_t ledger_id,
    bool watches)
{
	unwatch(s);
	s->is_watched = watches;
	s->has_changed = false;
	s->ledger_id = ledger_id;
	s->began = bk_clock_now();
	s->names = n;
	s->len = 0;
	s->status = BK_ETOOMANY;
	s->state = bk_fiber_start(n->tree->meta->env, &s->lookup, look_up, s) ==
		BK_OK ?
	    PENDING :
	    EMPTY;
}

/* Return whether the ledger may have been created between the lookup and the request. */
static bool
predates(const struct slot *s, int64_t arrival)
{
	return (s->status == BK_ENOLEDGER && s->began < arrival);
}

enum bk_status
ledger_name(struct ledger_names *n, int64_t ledger_id, int64_t arrival,
    struct ledger_owner *owner)
{
	struct slot *s = &n->slots[(uint64_t)ledger_id % SLOTS];

	if (s->state == EMPTY ||
	    (s->state == RESOLVED &&
		(s->ledger_id != ledger_id || predates(s, arrival))))
		start_lookup(n, s, ledger_id, false);
	if (s->state == PENDING)
		return (BK_ECANCELED);
	*owner = (struct ledger_owner){{s->name, s->len}, s->is_hub};
	return (s->status);
}

enum bk_status
ledger_rules(struct ledger_names *n, int64_t ledger_id, int64_t arrival,
    const struct append_rules **rules)
{
	struct slot *s = &n->slots[(uint64_t)ledger_id % SLOTS];
	struct ledger_owner owner;
	enum bk_status status = ledger_name(n, ledger_id, arrival, &owner);

	if (status != BK_OK)
		return (status);
	if (!s->has_rules)
		return (BK_EUA);
	if (!s->rules.is_closed && (!s->is_watched || s->has_changed)) {
		start_lookup(n, s, ledger_id, true);
		return (s->state == PENDING ? BK_ECANCELED : s->status);
	}
	*rules = &s->rules;
	return (BK_OK);
}
