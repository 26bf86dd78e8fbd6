/* growth.c - measures what a write adds to the store, and charges that to its key. */
#include "bk-bookied/bk-gate/rules/growth.h"

#include "base/text/quantity.h"
#include "base/xalloc.h"
#include "bk-bookied/bk-gate/rules/rules_impl.h"
#include "client/ledger/parked.h"
#include "meta/zk/zk_limits.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#define DAY (86400 * BK_SECOND)
#define RESERVE_MIN (64 << 10)
/* A ledger is closed only once, so a close that adds at most this much is never
 * refused. */
#define PLAIN_CLOSE 256
/* Later operations of a transaction count as if their nodes were empty. */
#define MEASURED_OPS 4
/* Writers repeat some exempt writes without a pause of their own. */
#define REFUSAL_DELAY (100 * BK_MS)

/* In ascending order. A transaction has the lowest exemption among the operations that
 * add something. */
enum exemption { NOT_EXEMPT, USES_RESERVE, CLOSES_LEDGER };

struct change {
	int64_t bytes; /* Negative if the store shrinks. */
	enum exemption exemption;
	bool deletes_ephemeral;
};

/* The functions below measure a write. */

static bool
replaces_bookie(const struct bk_ledger_meta *old,
    const struct bk_ledger_meta *new)
{
	size_t last = new->nfragments - 1;

	if (old->nfragments != new->nfragments || new->nfragments == 0)
		return (new->nfragments > old->nfragments);
	for (int i = 0; i < new->ensemble_size; i++)
		if (!bk_fragment_has_bookie(old, &old->fragments[last],
			new->fragments[last].bookies[i]))
			return (true);
	return (false);
}

/* Parking a ledger and beginning its recovery take the place of closing it. */
static enum exemption
exemption_of_ledger(struct bk_bytes stored, struct bk_bytes next)
{
	enum exemption exemption = NOT_EXEMPT;
	struct bk_ledger_meta old, new;

	bk_ledger_meta_init(&old);
	bk_ledger_meta_init(&new);
	if (bk_ledger_meta_decode(stored, &old, NULL) == BK_OK &&
	    bk_ledger_meta_decode(next, &new, NULL) == BK_OK &&
	    old.state != BK_LEDGER_CLOSED) {
		if (new.state == BK_LEDGER_CLOSED)
			exemption = CLOSES_LEDGER;
		else if (new.state != old.state ||
		    replaces_bookie(&old, &new) ||
		    bk_ledger_meta_custom(&new, BK_PARKED_KEY) != NULL)
			exemption = USES_RESERVE;
	}
	bk_ledger_meta_fini(&old);
	bk_ledger_meta_fini(&new);
	return (exemption);
}

/* Closing and deleting need a log's lock and record, and a replacement needs a mark. A
 * ledger that has been paid for may also be listed, and a generated id is released at once. */
static enum exemption
exemption_of(const struct bk_tree *tree, const struct bk_meta_op *op,
    struct bk_bytes stored)
{
	switch (rules_target(tree, op->path).kind) {
	case TARGET_LEDGER:
		return (op->kind == BK_OP_SET ?
			exemption_of_ledger(stored, op->data) :
			NOT_EXEMPT);
	case TARGET_CHAIN:
		return (op->kind == BK_OP_SET ? USES_RESERVE : NOT_EXEMPT);
	case TARGET_ID_PREFIX:
	case TARGET_PAGE:
	case TARGET_LOCK:
	case TARGET_MARK:
		return (USES_RESERVE);
	default:
		return (NOT_EXEMPT);
	}
}

/* `stored` is empty unless the node was read. */
static void
add_operation(struct change *change, const struct bk_tree *tree,
    const struct bk_meta_op *op, const struct bk_node *stored)
{
	int64_t node = BK_ZK_NODE_OVERHEAD + (int64_t)strlen(op->path);
	int64_t bytes = -(int64_t)stored->data.len;

	if (op->kind == BK_OP_CREATE)
		bytes += node;
	if (op->kind == BK_OP_CREATE || op->kind == BK_OP_SET)
		bytes += (int64_t)op->data.len;
	if (op->kind == BK_OP_DELETE)
		bytes -= node;
	if (bytes > 0) {
		enum exemption exemption = exemption_of(tree, op, stored->data);

		change->exemption = MIN(change->exemption, exemption);
	}
	change->bytes += bytes;
	change->deletes_ephemeral |=
	    op->kind == BK_OP_DELETE && stored->stat.owner != 0;
}

/* Only the first operation on a node finds the data that a read returns. */
static bool
replaces_stored_data(const struct bk_meta_op *ops, size_t i)
{
	for (size_t k = 0; k < i; k++)
		if (strcmp(ops[k].path, ops[i].path) == 0)
			return (false);
	return (ops[i].kind == BK_OP_SET || ops[i].kind == BK_OP_DELETE);
}

static enum bk_status
measure_ops(const struct bk_tree *tree, struct bk_meta_call *call,
    const struct bk_meta_op *ops, size_t nops, struct change *change)
{
	struct bk_node_call *reads[MEASURED_OPS] = {};
	struct bk_node stored[MEASURED_OPS] = {};
	size_t n = MIN(nops, MEASURED_OPS);
	enum bk_status result = BK_OK;

	for (size_t i = 0; i < n; i++)
		if (replaces_stored_data(ops, i))
			reads[i] = bk_node_begin_get(tree->meta, ops[i].path,
			    BK_NO_WATCH, &stored[i]);
	for (size_t i = 0; i < n; i++) {
		enum bk_status status = replaces_stored_data(ops, i) ?
		    bk_node_end(tree->meta, reads[i]) :
		    BK_ENONODE;

		if (status == BK_OK)
			status = bk_meta_call_require(call, ops[i].path,
			    &stored[i].stat);
		if (status != BK_OK && status != BK_ENONODE)
			result = status;
		add_operation(change, tree, &ops[i], &stored[i]);
		bk_node_fini(&stored[i]);
	}
	for (size_t i = n; i < nops; i++)
		add_operation(change, tree, &ops[i], &(struct bk_node){});
	return (result);
}

static enum bk_status
measure(const struct bk_tree *tree, struct bk_meta_call *call,
    struct change *change)
{
	struct bk_meta_op op = rules_operation_of(call);

	*change = (struct change){.exemption = CLOSES_LEDGER};
	if (call->kind == BK_META_CALL_MULTI)
		return (measure_ops(tree, call, call->ops, call->nops, change));
	return (measure_ops(tree, call, &op, 1, change));
}

/* The functions below keep a key's account. */

static double
reserve_of(const struct growth *g)
{
	return (MAX(g->limit / 4, RESERVE_MIN));
}

/* A key whose limit was lowered owes no more than the new one. */
static void
refill(struct growth *g)
{
	int64_t now = bk_clock_now();
	double days = (double)(now - g->refilled_at) / (double)DAY;
	double reserve = reserve_of(g);

	g->used = MAX(MIN(g->used, g->limit) - days * g->limit, 0);
	g->overdrawn = MAX(MIN(g->overdrawn, reserve) - days * reserve, 0);
	g->refilled_at = now;
}

static bool
take(struct growth *g, const struct change *change)
{
	double bytes = (double)change->bytes;
	bool fits_reserve = change->exemption != NOT_EXEMPT &&
	    g->overdrawn + bytes <= reserve_of(g);
	bool is_plain_close =
	    change->exemption == CLOSES_LEDGER && change->bytes <= PLAIN_CLOSE;

	if (g->used + bytes <= g->limit)
		g->used += bytes;
	else if (fits_reserve || is_plain_close)
		g->overdrawn += bytes;
	else
		return (false);
	return (true);
}

static void
give_back(struct growth *g, double bytes)
{
	double repaid = MIN(g->overdrawn, bytes);

	g->overdrawn -= repaid;
	g->used = MAX(g->used - (bytes - repaid), 0);
}

static uint64_t
limit_of(struct bk_server_conn *conn)
{
	const struct bk_peer_line *line = bk_server_conn_peer(conn);
	bool is_exempt = line == NULL ||
	    bk_rights_allow(&line->rights, BK_MAY_ADMIN, (struct bk_bytes){});

	return (is_exempt ? UINT64_MAX : bk_rights_max_growth(&line->rights));
}

enum bk_status
growth_claim(struct growth *g, const struct bk_tree *tree,
    struct bk_server_conn *conn, struct bk_meta_call *call,
    struct growth_claim *claim, char why[RULES_WHY])
{
	uint64_t limit = limit_of(conn);
	enum bk_status status;
	struct change change;
	char size[32];

	*claim = (struct growth_claim){};
	if (limit == UINT64_MAX || bk_meta_call_reads(call))
		return (BK_OK);
	if ((status = measure(tree, call, &change)) != BK_OK)
		return (status);
	g->limit = (double)limit;
	refill(g);
	/* Locks and generated ids come and go, so a writer that keeps trying spends nothing. */
	if (change.bytes < 0 && change.deletes_ephemeral)
		claim->freed = -change.bytes;
	if (change.bytes <= 0 || take(g, &change)) {
		claim->taken = MAX(change.bytes, 0);
		return (BK_OK);
	}
	bk_print_size(size, sizeof(size), (int64_t)limit);
	(void)snprintf(why, RULES_WHY,
	    "this key has reached its daily limit of new metadata; wait, or "
	    "give it more than max-growth=%s",
	    size);
	if (change.exemption != NOT_EXEMPT)
		(void)bk_sleep(tree->meta->env, REFUSAL_DELAY);
	return (BK_ESTORE);
}

void
growth_settle(struct growth *g, struct growth_claim claim,
    enum bk_status result)
{
	bool may_be_stored = bk_response_lost(result) || result == BK_ECANCELED;

	if (result == BK_OK)
		give_back(g, (double)claim.freed);
	else if (!may_be_stored)
		give_back(g, (double)claim.taken);
}

enum bk_status
growth_set(struct growth *g, const struct bk_tree *tree,
    struct bk_server_conn *conn, const struct bk_meta_op *op,
    char why[RULES_WHY])
{
	struct bk_meta_call *call = xnonnull(
	    bk_meta_call_new(BK_META_CALL_SET, op->path, op->data, NULL, NULL));
	struct growth_claim claim;
	enum bk_status status = growth_claim(g, tree, conn, call, &claim, why);

	bk_meta_call_free(call);
	if (status != BK_OK)
		return (status);
	status = bk_node_set(tree->meta, op->path, op->data, op->version, NULL);
	growth_settle(g, claim, status);
	return (status);
}

bool
growth_is_refilled(struct growth *g)
{
	refill(g);
	return (g->used + g->overdrawn <= 0);
}
