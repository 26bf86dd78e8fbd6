/* index_plan.c - compares the ledgers of a log with its indexes. */
#include "client/index/index_plan.h"

#include "base/array.h"
#include "client/core/lost.h"
#include "client/index/index_reader.h"
#include "crypto/encrypt.h"
#include "meta/ledger/all_ledgers.h"
#include "meta/underrep/underrep.h"

#include <stdlib.h>

#define WIDTH 16 /* The number of indexes that are examined at once. */

struct planner {
	struct bk_client *client;
	struct bk_keyring *keyring;
	int64_t min_bytes;
	struct bk_index_plan *plan;
	struct bk_buf password; /* That of the last ledger in the plan. */
	size_t next_node;
	size_t run_start; /* The first piece of the unfinished run. */
	int64_t run_bytes;
};

/* plan->ledgers has the positions of all ledgers, and is compacted in place. */
static enum bk_status
note_ledger(void *arg, struct bk_visit *v)
{
	struct planner *p = arg;
	struct bk_index_plan *plan = p->plan;
	struct bk_plan_ledger l = {
	    .position = plan->ledgers[v->index].position};
	struct bk_bytes password = {v->meta.password, v->meta.password_len};

	if (v->status != BK_OK)
		return (v->status == BK_ENOLEDGER || v->status == BK_EBADMETA ?
			BK_OK :
			v->status);
	if (!bk_index_source_init(&l.source, v->id, &v->meta))
		return (BK_OK);
	l.is_encrypted =
	    bk_ledger_meta_custom(&v->meta, BK_ENCRYPT_MARK) != NULL;
	l.differs = plan->nledgers > 0 &&
	    (l.is_encrypted != plan->ledgers[plan->nledgers - 1].is_encrypted ||
		!bk_bytes_equal(password, bk_buf_content(&p->password)));
	plan->ledgers[plan->nledgers++] = l;
	bk_buf_consume(&p->password, bk_buf_len(&p->password));
	return (bk_buf_put(&p->password, password.data, password.len) == 0 ?
		BK_OK :
		BK_ENOMEM);
}

static enum bk_status
list_ledgers(struct planner *p, struct bk_named_log_reader *log)
{
	struct bk_named_log_ledger at = {0};
	enum bk_status status;
	int64_t *ids = NULL;
	size_t n = 0;

	while (
	    (status = bk_named_log_reader_at(log, at.position, &at)) == BK_OK) {
		if (BK_ARRAY_GROW(ids, n) != 0 ||
		    BK_ARRAY_GROW(p->plan->ledgers, n) != 0) {
			status = BK_ENOMEM;
			break;
		}
		ids[n] = at.ledger_id;
		p->plan->ledgers[n++].position = at.position++;
	}
	if (status == BK_ENOENTRY)
		status =
		    bk_ledgers_visit(p->client->tree, ids, n, note_ledger, p);
	free(ids);
	return (status);
}

/* Return whether the table describes the ledgers that the segment has now. */
static bool
is_current(const struct bk_index_plan *plan, const struct bk_index_node *node,
    const struct bk_index_table *table)
{
	bool has_ledger = false;

	for (size_t i = 0; i < plan->nledgers &&
	     plan->ledgers[i].position <= node->last.position;
	     i++) {
		if (plan->ledgers[i].position < node->first.position)
			continue;
		if (bk_index_table_find(table, &plan->ledgers[i].source) ==
		    NULL)
			return (false);
		has_ledger = true;
	}
	return (has_ledger);
}

static bool
is_marked(const struct bk_tree *tree, int64_t ledger_id)
{
	struct bk_mark mark;
	enum bk_status status = bk_underrep_read(tree, ledger_id, &mark);

	bk_mark_fini(&mark);
	return (status == BK_OK);
}

/* Reading every page in every run would cost too much. A bookie that finds a damaged
 * entry marks the ledger as under-replicated, and only then are all pages read. */
static enum bk_status
check_index(const struct planner *p, const struct bk_index_node *node)
{
	struct bk_index_table table = {0};
	struct bk_keyring *keyring = NULL;
	struct bk_reader *r;
	enum bk_status status = bk_index_open(p->client, p->plan->chain.id,
	    node->ledger_id, NULL, &r);

	if (status != BK_OK)
		return (status);
	if (bk_ledger_meta_custom(bk_reader_meta(r), BK_ENCRYPT_MARK) != NULL)
		keyring = p->keyring;
	status = bk_index_read_table(r, keyring, &table);
	if (status == BK_OK && !is_current(p->plan, node, &table))
		status = BK_EBADMETA;
	if (status == BK_OK)
		status = bk_index_check_pages(r, keyring, &table,
		    is_marked(p->client->tree, node->ledger_id) ?
			0 :
			table.npages - 1);
	bk_index_table_fini(&table);
	bk_reader_free(r);
	return (status);
}

static enum bk_status
judge_index(void *arg, size_t i)
{
	const struct planner *p = arg;
	enum bk_status status = check_index(p, &p->plan->nodes.node[i]);

	if (status == BK_EBADMETA || status == BK_ESEAL ||
	    bk_status_is_absent(status) || bk_lost_is_damage(status))
		p->plan->states[i] = BK_INDEX_USELESS;
	else if (status == BK_EUNREACHABLE || status == BK_ETIMEOUT)
		p->plan->states[i] = BK_INDEX_UNREACHABLE;
	return (bk_fiber_check(p->client->env));
}

static enum bk_status
judge_indexes(struct planner *p)
{
	struct bk_index_plan *plan = p->plan;
	const struct bk_index_node *previous = NULL;
	enum bk_status status;

	if ((plan->states = calloc(plan->nodes.n + 1, sizeof(*plan->states))) ==
	    NULL)
		return (BK_ENOMEM);
	status =
	    bk_fiber_each(p->client->env, plan->nodes.n, WIDTH, judge_index, p);
	for (size_t i = 0; i < plan->nodes.n; i++) {
		const struct bk_index_node *node = &plan->nodes.node[i];

		if (previous != NULL &&
		    bk_index_bound_compare(node->first, previous->last) <= 0)
			plan->states[i] = BK_INDEX_USELESS;
		if (plan->states[i] == BK_INDEX_KEPT)
			previous = node;
		plan->has_work |= plan->states[i] == BK_INDEX_USELESS;
	}
	return (status);
}

/* A small run waits for more ledgers, unless it is the rest of a partly indexed ledger
 * or an index follows it. */
static void
end_run(struct planner *p, bool precedes_index)
{
	struct bk_index_plan *plan = p->plan;

	if (plan->npieces == p->run_start)
		return;
	if (p->run_bytes >= p->min_bytes || precedes_index ||
	    plan->pieces[p->run_start].entries.first > 0) {
		plan->pieces[plan->npieces - 1].ends_run = true;
		plan->bytes += p->run_bytes;
		plan->has_work = true;
		p->run_start = plan->npieces;
	} else {
		plan->waiting_bytes += p->run_bytes;
		plan->npieces = p->run_start;
	}
	p->run_bytes = 0;
}

/* Return the first index that is kept and does not end before `at`, or NULL. */
static const struct bk_index_node *
next_index(struct planner *p, struct bk_index_bound at)
{
	const struct bk_index_nodes *nodes = &p->plan->nodes;

	for (; p->next_node < nodes->n; p->next_node++)
		if (p->plan->states[p->next_node] == BK_INDEX_KEPT &&
		    bk_index_bound_compare(nodes->node[p->next_node].last,
			at) >= 0)
			return (&nodes->node[p->next_node]);
	return (NULL);
}

static enum bk_status
add_pieces(struct planner *p, const struct bk_plan_ledger *l)
{
	struct bk_index_bound at = {l->position, 0},
			      end = {l->position, l->source.last_entry};
	struct bk_index_plan *plan = p->plan;

	for (int64_t last; at.entry <= end.entry; at.entry = last + 1) {
		const struct bk_index_node *node = next_index(p, at);

		last = end.entry;
		if (node != NULL &&
		    bk_index_bound_compare(node->first, at) <= 0) {
			if (node->last.position == at.position)
				last = node->last.entry;
			end_run(p, true);
			continue;
		}
		if (node != NULL &&
		    bk_index_bound_compare(node->first, end) <= 0)
			last = node->first.entry - 1;
		if (BK_ARRAY_GROW(plan->pieces, plan->npieces) != 0)
			return (BK_ENOMEM);
		plan->pieces[plan->npieces++] =
		    (struct bk_plan_piece){l, {at.entry, last}, false};
		p->run_bytes +=
		    bk_index_source_share(&l->source, last - at.entry + 1);
	}
	return (BK_OK);
}

static enum bk_status
find_pieces(struct planner *p)
{
	enum bk_status status = BK_OK;

	for (size_t i = 0; i < p->plan->nledgers && status == BK_OK; i++) {
		const struct bk_plan_ledger *l = &p->plan->ledgers[i];

		if (l->differs)
			end_run(p, false);
		if (l->is_encrypted && p->keyring == NULL)
			p->plan->needs_key = true;
		else
			status = add_pieces(p, l);
	}
	end_run(p, false);
	return (status);
}

enum bk_status
bk_index_plan_make(struct bk_client *c, const char *name,
    struct bk_keyring *keyring, int64_t min_bytes, struct bk_index_plan *plan)
{
	struct planner p = {.client = c,
	    .keyring = keyring,
	    .min_bytes = min_bytes,
	    .plan = plan};
	struct bk_named_log_reader *log;
	enum bk_status status = bk_named_log_reader_open(c, name, &log);

	*plan = (struct bk_index_plan){0};
	if (status != BK_OK)
		return (status);
	plan->chain = *bk_named_log_reader_chain(log);
	if ((status = list_ledgers(&p, log)) == BK_OK &&
	    (status = bk_index_nodes_list(c->tree, plan->chain.id,
		 &plan->nodes)) == BK_OK &&
	    (status = judge_indexes(&p)) == BK_OK)
		status = find_pieces(&p);
	bk_named_log_reader_free(log);
	bk_buf_fini(&p.password);
	return (status);
}

void
bk_index_plan_fini(struct bk_index_plan *plan)
{
	free(plan->ledgers);
	free(plan->nodes.node);
	free(plan->states);
	free(plan->pieces);
	*plan = (struct bk_index_plan){0};
}
