/*
 * ids.c - the rules for generating ids.
 *
 * A peer may create a ledger or chain only with an id that its connection has generated.
 * With another id, it could read the entries that a deleted ledger has left on the bookies.
 */
#include "bk-bookied/bk-gate/rules/rules_impl.h"

#include "base/xalloc.h"

#include <string.h>

/* A client whose id has been forgotten gets BK_EEXIST, and generates another. */
#define DRAWN_MAX 4096

static enum bk_status
check_generation(struct check *k, int64_t range)
{
	int64_t current;
	enum bk_status status = bk_idgen_read_high(k->tree, false, &current);

	/* After a restore, the ids of an earlier range may be in use. */
	return (status == BK_OK && range != current ? BK_ESTORE : status);
}

static enum bk_status
check_release(struct check *k, const char *path)
{
	struct bk_node node;
	enum bk_status status = rules_fetch(k, path, &node);

	if (status == BK_OK && node.stat.owner != k->call->guest)
		status = DECLINED;
	bk_node_fini(&node);
	return (status);
}

enum bk_status
rules_write_ids(struct check *k, struct bk_meta_op *op, struct target t)
{
	bool creates = op->kind == BK_OP_CREATE && op->data.len == 0;

	if (op->kind == BK_OP_DELETE)
		return (t.kind == TARGET_ID ? check_release(k, op->path) :
					      DECLINED);
	if (creates && t.kind == TARGET_ID_PREFIX &&
	    op->node == BK_NODE_EPHEMERAL_SEQUENTIAL)
		return (check_generation(k, t.id));
	if (creates && t.kind == TARGET_ID_RANGE &&
	    op->node == BK_NODE_PERSISTENT && t.id == k->peer->next_range)
		return (BK_OK);
	return (rules_refuse(k, "change the id counter"));
}

void
rules_note_drawn(struct rules_peer *peer, int64_t range, const char *path)
{
	int64_t low = bk_digits_value(strrchr(path, '/') + strlen("/ID-"));

	if (low < 0 || low >= INT32_MAX) {
		peer->next_range = range + 1;
		return;
	}
	if (peer->ndrawn == DRAWN_MAX)
		rules_note_used(peer, peer->drawn[0]);
	XARRAY_GROW(peer->drawn, peer->ndrawn);
	peer->drawn[peer->ndrawn++] = range << 32 | low;
}

static size_t
find_drawn(const struct rules_peer *peer, int64_t id)
{
	size_t i = 0;

	while (i < peer->ndrawn && peer->drawn[i] != id)
		i++;
	return (i);
}

void
rules_note_used(struct rules_peer *peer, int64_t id)
{
	size_t i = find_drawn(peer, id);

	if (i < peer->ndrawn)
		memmove(peer->drawn + i, peer->drawn + i + 1,
		    (--peer->ndrawn - i) * sizeof(id));
}

bool
rules_was_drawn(const struct rules_peer *peer, int64_t id)
{
	return (find_drawn(peer, id) < peer->ndrawn);
}
