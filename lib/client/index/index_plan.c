/* index_plan.c - compares the ledgers of a log with its indexes. */
#include "client/index/index_plan.h"

#include "base/array.h"
#include "client/core/lost.h"
#include "client/index/index_builder.h"
#include "client/index/index_reader.h"
#include "client/index/index_stamp.h"
#include "crypto/encrypt.h"
#include "meta/ledger/all_ledgers.h"
#include "meta/underrep/underrep.h"

#include <stdlib.h>

#define WIDTH 16 /* The number of indexes that are examined at once. */
/* The weight of a segment estimates the work of reading it: its bytes, and LEDGER_WEIGHT
 * for each ledger. A segment of FINAL_WEIGHT is not merged any more. */
#define FINAL_WEIGHT (INT64_C(64) << 20)
#define LEDGER_WEIGHT (FINAL_WEIGHT / BK_INDEX_BLOCKS_MAX)
#define MERGE_RATIO 3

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

static bool
is_regular(const struct bk_ledger_meta *m)
{
	return (m->state == BK_LEDGER_CLOSED && !bk_lost_is_suspected(m) &&
	    bk_ledger_meta_custom(m, BK_LOST_KEY) == NULL &&
	    bk_ledger_meta_custom(m, BK_LOST_END_KEY) == NULL);
}

/* plan->ledgers has the positions of all ledgers, and is compacted in place. */
static enum bk_status
note_ledger(void *arg, struct bk_visit *v)
{
	struct planner *p = arg;
	struct bk_index_plan *plan = p->plan;
	struct bk_plan_ledger l = {
	    .position = plan->ledgers[v->index].position};
	struct bk_bytes password = {v->meta.password, v->meta.password_len};

	if ((v->status != BK_OK || !is_regular(&v->meta)) &&
	    bk_runs_add(&plan->irregular, (int64_t)l.position,
		(int64_t)l.position) != 0)
		return (BK_ENOMEM);
	if (v->status != BK_OK)
		return (v->status == BK_ENOLEDGER || v->status == BK_EBADMETA ?
			BK_OK :
			v->status);
	if (!bk_index_source_init(&l.source, v->id, &v->meta))
		return (BK_OK);
	l.is_encrypted =
	    bk_ledger_meta_custom(&v->meta, BK_ENCRYPT_MARK) != NULL;
	l.differs = plan->nledgers > 0 &&
	    (bk_runs_contain(&plan->irregular, (int64_t)l.position) ||
		bk_runs_contain(&plan->irregular, (int64_t)l.position - 1) ||
		l.is_encrypted !=
		    plan->ledgers[plan->nledgers - 1].is_encrypted ||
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

int64_t
bk_index_plan_stamp(const struct bk_index_plan *plan,
    const struct bk_index_node *node, const struct bk_index_table *table)
{
	for (size_t i = 0; i < plan->irregular.n; i++)
		if ((uint64_t)plan->irregular.run[i].first <=
			node->last.position &&
		    (uint64_t)plan->irregular.run[i].last >=
			node->first.position)
			return (BK_INDEX_NO_STAMP);
	return (bk_index_stamp(table, plan->epoch));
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
check_index(const struct planner *p, const struct bk_index_node *node,
    struct bk_plan_index *index)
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
	if (status == BK_OK) {
		index->is_verified = true;
		index->old_stamp = bk_index_stamp_get(bk_reader_meta(r));
		index->new_stamp = bk_index_plan_stamp(p->plan, node, &table);
	}
	bk_index_table_fini(&table);
	bk_reader_free(r);
	return (status);
}

static enum bk_status
judge_index(void *arg, size_t i)
{
	const struct planner *p = arg;
	enum bk_status status =
	    check_index(p, &p->plan->nodes.node[i], &p->plan->indexes[i]);

	if (status == BK_EBADMETA || status == BK_ESEAL ||
	    bk_status_is_absent(status) || bk_lost_is_damage(status))
		p->plan->indexes[i].state = BK_INDEX_USELESS;
	else if (status == BK_EUNREACHABLE || status == BK_ETIMEOUT)
		p->plan->indexes[i].state = BK_INDEX_REPLACED;
	return (bk_fiber_check(p->client->env));
}

static enum bk_status
judge_indexes(struct planner *p)
{
	struct bk_index_plan *plan = p->plan;
	const struct bk_index_node *previous = NULL;
	enum bk_status status;

	if ((plan->indexes =
		    calloc(plan->nodes.n + 1, sizeof(*plan->indexes))) == NULL)
		return (BK_ENOMEM);
	status =
	    bk_fiber_each(p->client->env, plan->nodes.n, WIDTH, judge_index, p);
	for (size_t i = 0; i < plan->nodes.n; i++) {
		const struct bk_index_node *node = &plan->nodes.node[i];

		if (previous != NULL &&
		    bk_index_bound_compare(node->first, previous->last) <= 0)
			plan->indexes[i].state = BK_INDEX_USELESS;
		if (plan->indexes[i].state == BK_INDEX_KEPT)
			previous = node;
		plan->has_work |= plan->indexes[i].state == BK_INDEX_USELESS;
		plan->needs_stamps |=
		    plan->indexes[i].old_stamp != plan->indexes[i].new_stamp;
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
	    plan->npieces - p->run_start >= BK_INDEX_MIN_LEDGERS ||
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
		if (p->plan->indexes[p->next_node].state == BK_INDEX_KEPT &&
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

	p->next_node = p->run_start = p->plan->npieces = 0;
	p->plan->bytes = p->plan->waiting_bytes = 0;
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

/* Return the weight of the log from `from` to its end, or -1 if these entries cannot
 * share an index. */
static int64_t
weight_from(const struct bk_index_plan *plan, struct bk_index_bound from)
{
	int64_t weight = 0;

	for (size_t i = plan->nledgers;
	     i-- > 0 && plan->ledgers[i].position >= from.position;) {
		const struct bk_plan_ledger *l = &plan->ledgers[i];
		int64_t first = l->position == from.position ? from.entry : 0;

		if (i + 1 < plan->nledgers && l[1].differs)
			return (-1);
		weight += LEDGER_WEIGHT +
		    bk_index_source_share(&l->source,
			l->source.last_entry + 1 - first);
	}
	return (weight);
}

/* The run at the end of the log absorbs each preceding segment that has less than
 * MERGE_RATIO times its weight. The number of small segments, and how often an entry
 * is read, therefore grow only with the logarithm of the log's size. */
static void
choose_merges(struct bk_index_plan *plan)
{
	const struct bk_plan_piece *last = &plan->pieces[plan->npieces - 1];
	struct bk_index_bound end = {last->ledger->position,
	    last->entries.last};

	for (size_t i = plan->nodes.n; i-- > 0;) {
		const struct bk_index_node *node = &plan->nodes.node[i];
		struct bk_index_bound after = {node->last.position + 1, 0};
		int64_t run, own;

		if (plan->indexes[i].state != BK_INDEX_KEPT)
			continue;
		if (!plan->indexes[i].is_verified ||
		    bk_index_bound_compare(node->last, end) > 0)
			return;
		run = weight_from(plan, after);
		own = weight_from(plan, node->first) - run;
		if (own <= 0 || own >= FINAL_WEIGHT || own / MERGE_RATIO >= run)
			return;
		plan->indexes[i].state = BK_INDEX_REPLACED;
	}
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
	if ((status = bk_index_epoch(c->tree, name, &plan->epoch)) == BK_OK &&
	    (status = list_ledgers(&p, log)) == BK_OK &&
	    (status = bk_index_nodes_list(c->tree, plan->chain.id,
		 &plan->nodes)) == BK_OK &&
	    (status = judge_indexes(&p)) == BK_OK &&
	    (status = find_pieces(&p)) == BK_OK && plan->npieces > 0) {
		choose_merges(plan);
		status = find_pieces(&p);
	}
	bk_named_log_reader_free(log);
	bk_buf_fini(&p.password);
	return (status);
}

void
bk_index_plan_fini(struct bk_index_plan *plan)
{
	bk_runs_fini(&plan->irregular);
	free(plan->ledgers);
	free(plan->nodes.node);
	free(plan->indexes);
	free(plan->pieces);
	*plan = (struct bk_index_plan){0};
}
