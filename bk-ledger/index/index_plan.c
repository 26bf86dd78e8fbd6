/* index_plan.c - compares the ledgers of a log with its indexes. */
#include "bk-ledger/index/index_plan.h"

#include "base/saturate.h"
#include "base/xalloc.h"
#include "bk-ledger/index/index_builder.h"
#include "bk-ledger/index/index_parked.h"
#include "client/core/lost.h"
#include "client/index/index_reader.h"
#include "client/index/index_stamp.h"
#include "crypto/encrypt.h"
#include "meta/ledger/all_ledgers.h"
#include "meta/underrep/underrep.h"

#include <stdlib.h>

#define WIDTH 16 /* The number of indexes that are examined at once. */
/* The weight of a segment estimates the work of reading it: its bytes, and LEDGER_WEIGHT
 * for each ledger. */
#define LEDGER_WEIGHT (INDEXER_FINAL_BYTES / BK_INDEX_BLOCKS_MAX)

/* What was read of an index. */
struct stored_index {
	enum bk_status status;
	struct bk_index_table table;
	int64_t stamp;
	bool has_all_keys, is_parked;
	int64_t parked_mark;
	/* The table stands in for the metadata of the ledgers inside the segment. */
	bool is_trusted;
};

struct planner {
	struct bk_client *client;
	struct bk_keyring *keyring;
	int64_t min_bytes;
	struct indexer_plan *plan;
	struct stored_index *stored; /* One for each node. */
	/* All ledgers of the log, and the number of those that have been noted. */
	int64_t *ids;
	uint64_t *positions;
	size_t n, nnoted;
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

static enum bk_status
note_ledger(void *arg, struct bk_visit *v)
{
	struct planner *p = arg;
	struct indexer_plan *plan = p->plan;
	struct plan_ledger l = {.position = p->positions[p->nnoted++]};
	struct bk_bytes password = {v->meta.password, v->meta.password_len};

	if (v->status != BK_OK || !is_regular(&v->meta))
		xcheck(bk_runs_add(&plan->irregular, (int64_t)l.position,
		    (int64_t)l.position));
	if (v->status == BK_EBADMETA)
		xcheck(bk_runs_add(&plan->corrupt, v->id, v->id));
	if (v->status != BK_OK)
		return (v->status == BK_ENOLEDGER || v->status == BK_EBADMETA ?
			BK_OK :
			v->status);
	l.is_encrypted =
	    bk_ledger_meta_custom(&v->meta, BK_ENCRYPT_MARK) != NULL;
	if ((l.is_open = bk_index_source_init_open(&l.source, v->id, &v->meta)))
		plan->open = l;
	if (!bk_index_source_init(&l.source, v->id, &v->meta))
		return (BK_OK);
	l.differs = plan->nledgers > 0 &&
	    (bk_runs_contain(&plan->irregular, (int64_t)l.position) ||
		bk_runs_contain(&plan->irregular, (int64_t)l.position - 1) ||
		l.is_encrypted !=
		    plan->ledgers[plan->nledgers - 1].is_encrypted ||
		!bk_bytes_equal(password, bk_buf_content(&p->password)));
	plan->ledgers[plan->nledgers++] = l;
	bk_buf_consume(&p->password, bk_buf_len(&p->password));
	xbuf_put(&p->password, password.data, password.len);
	return (BK_OK);
}

static enum bk_status
list_ledgers(struct planner *p, struct bk_named_log_reader *log)
{
	struct bk_named_log_ledger at = {0};
	enum bk_status status;

	while (
	    (status = bk_named_log_reader_at(log, at.position, &at)) == BK_OK) {
		XARRAY_GROW(p->ids, p->n);
		XARRAY_GROW(p->positions, p->n);
		XARRAY_GROW(p->plan->ledgers, p->n);
		p->ids[p->n] = at.ledger_id;
		p->positions[p->n++] = at.position++;
	}
	return (status == BK_ENOENTRY ? BK_OK : status);
}

static enum bk_status
read_ledgers_before(struct planner *p, size_t end)
{
	if (end == p->nnoted)
		return (BK_OK);
	return (bk_ledgers_visit(p->client->tree, p->ids + p->nnoted,
	    end - p->nnoted, note_ledger, p));
}

/* Note the ledgers of a trusted segment, except for the last one, which the next segment
 * may share. Only the first one is read, for the password and the encryption of all. The
 * ids in a stamped table ascend, and it omits only empty ledgers. */
static enum bk_status
note_segment(struct planner *p, const struct bk_index_node *node,
    const struct bk_index_table *t)
{
	struct indexer_plan *plan = p->plan;
	enum bk_status status = BK_OK;
	size_t part = 0;
	bool has_first = false;

	if (node->last.position - node->first.position < 2)
		return (BK_OK);
	for (size_t i = p->nnoted; status == BK_OK && i < p->n &&
	     p->positions[i] < node->last.position;
	     i++) {
		if (p->positions[i] < node->first.position)
			continue;
		while (part < t->nparts &&
		    t->parts[part].source.ledger_id < p->ids[i])
			part++;
		if (part == t->nparts ||
		    (has_first && p->ids[i] <= p->ids[i - 1]))
			break;
		if (has_first)
			p->nnoted++;
		if (t->parts[part].source.ledger_id != p->ids[i])
			continue;
		if (has_first) {
			struct plan_ledger *l =
			    &plan->ledgers[plan->nledgers++];

			*l = (struct plan_ledger){p->positions[i],
			    t->parts[part].source,
			    .is_encrypted = l[-1].is_encrypted};
		} else {
			status = read_ledgers_before(p, i + 1);
			has_first = plan->nledgers > 0;
		}
	}
	return (status);
}

static enum bk_status
note_ledgers(struct planner *p)
{
	struct indexer_plan *plan = p->plan;
	enum bk_status status = BK_OK;

	p->nnoted = plan->nledgers = plan->irregular.set.n = 0;
	plan->open.is_open = false;
	for (size_t i = 0; i < plan->nodes.n && status == BK_OK; i++)
		if (p->stored[i].is_trusted)
			status = note_segment(p, &plan->nodes.node[i],
			    &p->stored[i].table);
	return (status == BK_OK ? read_ledgers_before(p, p->n) : status);
}

/* Return whether the table describes the ledgers that the segment has now. */
static bool
is_current(const struct indexer_plan *plan, const struct bk_index_node *node,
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
indexer_plan_stamp(const struct indexer_plan *plan,
    const struct bk_index_node *node, const struct bk_index_table *table)
{
	for (size_t i = 0; i < plan->irregular.set.n; i++)
		if ((uint64_t)bk_runs_at(&plan->irregular, i).first <=
			node->last.position &&
		    (uint64_t)bk_runs_at(&plan->irregular, i).last >=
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
    struct stored_index *index)
{
	struct bk_index_table *table = &index->table;
	struct bk_keyring *keyring = NULL;
	struct bk_reader *r;
	enum bk_status status = bk_index_open(p->client, p->plan->chain.id,
	    node->ledger_id, NULL, &r);

	if (status != BK_OK)
		return (status);
	if (bk_ledger_meta_custom(bk_reader_meta(r), BK_ENCRYPT_MARK) != NULL)
		keyring = p->keyring;
	if ((status = bk_index_read_table(r, keyring, table)) == BK_OK)
		status = bk_index_check_pages(r, keyring, table,
		    is_marked(p->client->tree, node->ledger_id) ?
			0 :
			table->npages - 1);
	index->stamp = bk_index_stamp_get(bk_reader_meta(r));
	index->has_all_keys = bk_index_has_all_keys(bk_reader_meta(r));
	index->parked_mark =
	    bk_ledger_meta_number(bk_reader_meta(r), BK_INDEX_PARKED_KEY);
	index->is_parked = index->parked_mark >= 0;
	index->is_trusted = status == BK_OK && !index->is_parked &&
	    index->stamp != BK_INDEX_NO_STAMP &&
	    index->stamp == bk_index_stamp(table, p->plan->epoch) &&
	    bk_index_stamp_is_recent(bk_reader_meta(r), p->plan->time_ms);
	bk_reader_free(r);
	return (status);
}

static enum bk_status
read_index(void *arg, size_t i)
{
	const struct planner *p = arg;

	p->stored[i].status =
	    check_index(p, &p->plan->nodes.node[i], &p->stored[i]);
	return (bk_fiber_check(p->client->env));
}

static enum bk_status
read_indexes(struct planner *p)
{
	struct indexer_plan *plan = p->plan;
	enum bk_status status =
	    bk_index_nodes_list(p->client->tree, plan->chain.id, &plan->nodes);

	if (status != BK_OK)
		return (status);
	plan->indexes = xcalloc(plan->nodes.n + 1, sizeof(*plan->indexes));
	p->stored = xcalloc(plan->nodes.n + 1, sizeof(*p->stored));
	return (
	    bk_fiber_each(p->client->env, plan->nodes.n, WIDTH, read_index, p));
}

static struct plan_index
judge_index(const struct indexer_plan *plan, const struct bk_index_node *node,
    const struct stored_index *stored)
{
	struct plan_index index = {.state = INDEXER_KEPT, .parked_bytes = -1};
	enum bk_status status = stored->status;

	if (stored->is_parked)
		indexer_parked_judge(plan, node, &stored->table,
		    stored->parked_mark, &index);
	else if (stored->table.npages > 0 &&
	    !is_current(plan, node, &stored->table))
		status = BK_EBADMETA;
	if (index.state == INDEXER_USELESS)
		return (index);
	if (status == BK_OK) {
		index.is_verified = true;
		if (!stored->has_all_keys)
			index.state = INDEXER_REPLACED;
		if (stored->is_parked)
			return (index);
		index.stamp = indexer_plan_stamp(plan, node, &stored->table);
		index.needs_stamp = index.stamp != stored->stamp ||
		    (index.stamp != BK_INDEX_NO_STAMP && !stored->is_trusted);
	} else if (status == BK_EBADMETA || status == BK_ESEAL ||
	    bk_status_is_absent(status) || bk_lost_is_damage(status)) {
		index.state = INDEXER_USELESS;
	} else if (status == BK_EUNREACHABLE || status == BK_ETIMEOUT) {
		index.state = INDEXER_REPLACED;
	}
	return (index);
}

static bool
overlaps_any(const struct indexer_plan *plan,
    const struct bk_index_node *segment, enum indexer_state state)
{
	for (size_t i = 0; i < plan->nodes.n; i++)
		if (plan->indexes[i].state == state &&
		    indexer_nodes_overlap(&plan->nodes.node[i], segment))
			return (true);
	return (false);
}

static void
judge_indexes(struct planner *p)
{
	struct indexer_plan *plan = p->plan;
	const struct bk_index_node *previous = NULL;

	plan->has_work = plan->needs_stamps = plan->needs_key = false;
	for (size_t i = 0; i < plan->nodes.n; i++) {
		const struct bk_index_node *node = &plan->nodes.node[i];

		plan->indexes[i] = judge_index(plan, node, &p->stored[i]);
		if (previous != NULL &&
		    bk_index_bound_compare(node->first, previous->last) <= 0)
			plan->indexes[i].state = INDEXER_USELESS;
		if (plan->indexes[i].state == INDEXER_KEPT)
			previous = node;
	}
	for (size_t i = 0; i < plan->nodes.n; i++) {
		/* A killed update may have left an index beside its replacement. */
		if (plan->indexes[i].state == INDEXER_REPLACED &&
		    overlaps_any(plan, &plan->nodes.node[i], INDEXER_KEPT))
			plan->indexes[i].state = INDEXER_USELESS;
		plan->has_work |= plan->indexes[i].state == INDEXER_USELESS;
		plan->needs_stamps |= plan->indexes[i].needs_stamp;
	}
}

static bool
replaces_index(const struct planner *p)
{
	const struct indexer_plan *plan = p->plan;
	const struct plan_piece *first = &plan->pieces[p->run_start];
	const struct plan_piece *last = &plan->pieces[plan->npieces - 1];
	const struct bk_index_node run = {
	    .first = {first->ledger->position, first->entries.first},
	    .last = {last->ledger->position, last->entries.last},
	};

	return (overlaps_any(plan, &run, INDEXER_REPLACED));
}

/* A small run waits for more ledgers, unless it is the rest of a partly indexed ledger,
 * replaces an index, or an index follows it. */
static void
end_run(struct planner *p, bool precedes_index)
{
	struct indexer_plan *plan = p->plan;

	if (plan->npieces == p->run_start)
		return;
	if (p->run_bytes >= p->min_bytes || precedes_index ||
	    plan->npieces - p->run_start >= INDEXER_MIN_LEDGERS ||
	    plan->pieces[p->run_start].entries.first > 0 || replaces_index(p)) {
		plan->pieces[plan->npieces - 1].ends_run = true;
		bk_add_saturated(&plan->bytes, p->run_bytes);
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
		if (p->plan->indexes[p->next_node].state == INDEXER_KEPT &&
		    bk_index_bound_compare(nodes->node[p->next_node].last,
			at) >= 0)
			return (&nodes->node[p->next_node]);
	return (NULL);
}

static void
add_pieces(struct planner *p, const struct plan_ledger *l)
{
	struct bk_index_bound at = {l->position, 0},
			      end = {l->position, l->source.last_entry};
	struct indexer_plan *plan = p->plan;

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
		XARRAY_GROW(plan->pieces, plan->npieces);
		plan->pieces[plan->npieces++] =
		    (struct plan_piece){l, {at.entry, last}, false};
		bk_add_saturated(&p->run_bytes,
		    bk_index_source_share(&l->source, last - at.entry + 1));
	}
}

static void
find_pieces(struct planner *p)
{
	p->next_node = p->run_start = p->plan->npieces = 0;
	p->plan->bytes = p->plan->waiting_bytes = 0;
	for (size_t i = 0; i < p->plan->nledgers; i++) {
		const struct plan_ledger *l = &p->plan->ledgers[i];

		if (l->differs)
			end_run(p, false);
		if (l->is_encrypted && p->keyring == NULL)
			p->plan->needs_key = true;
		else
			add_pieces(p, l);
	}
	end_run(p, false);
}

/* Return the weight of the log from `from` to its end, or -1 if these entries cannot
 * share an index. */
static int64_t
weight_from(const struct indexer_plan *plan, struct bk_index_bound from)
{
	int64_t weight = 0;

	for (size_t i = plan->nledgers;
	     i-- > 0 && plan->ledgers[i].position >= from.position;) {
		const struct plan_ledger *l = &plan->ledgers[i];
		int64_t first = l->position == from.position ? from.entry : 0;

		if (i + 1 < plan->nledgers && l[1].differs)
			return (-1);
		bk_add_saturated(&weight,
		    LEDGER_WEIGHT +
			bk_index_source_share(&l->source,
			    l->source.last_entry + 1 - first));
	}
	return (weight);
}

/* The run at the end of the log absorbs each preceding segment that has less than
 * INDEXER_MERGE_RATIO times its weight. The number of small segments, and how often an entry
 * is read, therefore grow only with the logarithm of the log's size. */
static void
choose_merges(struct indexer_plan *plan)
{
	const struct plan_piece *last = &plan->pieces[plan->npieces - 1];
	struct bk_index_bound end = {last->ledger->position,
	    last->entries.last};

	for (size_t i = plan->nodes.n; i-- > 0;) {
		const struct bk_index_node *node = &plan->nodes.node[i];
		struct bk_index_bound after = {node->last.position + 1, 0};
		int64_t run, own;

		if (plan->indexes[i].state != INDEXER_KEPT ||
		    plan->indexes[i].parked_bytes >= 0)
			continue;
		if (!plan->indexes[i].is_verified ||
		    bk_index_bound_compare(node->last, end) > 0)
			return;
		run = weight_from(plan, after);
		own = weight_from(plan, node->first) - run;
		if (own <= 0 || own >= INDEXER_FINAL_BYTES ||
		    own / INDEXER_MERGE_RATIO >= run)
			return;
		plan->indexes[i].state = INDEXER_REPLACED;
	}
}

/* A new index or stamp must rest on the ledgers' own metadata, so stop trusting the
 * indexes that the plan changes. Return whether there were any. */
static bool
withdraw_trust(struct planner *p)
{
	bool has_withdrawn = false;

	for (size_t i = 0; i < p->plan->nodes.n; i++) {
		const struct plan_index *index = &p->plan->indexes[i];

		if (index->state != INDEXER_KEPT || index->needs_stamp) {
			has_withdrawn |= p->stored[i].is_trusted;
			p->stored[i].is_trusted = false;
		}
	}
	return (has_withdrawn);
}

static enum bk_status
find_work(struct planner *p)
{
	enum bk_status status;

	do {
		if ((status = note_ledgers(p)) != BK_OK)
			return (status);
		judge_indexes(p);
		find_pieces(p);
		if (p->plan->npieces > 0) {
			choose_merges(p->plan);
			find_pieces(p);
		}
	} while (withdraw_trust(p));
	indexer_parked_plan(p->plan, p->keyring != NULL, p->min_bytes);
	return (BK_OK);
}

enum bk_status
indexer_plan_make(struct bk_client *c, const char *name,
    struct bk_keyring *keyring, int64_t min_bytes, struct indexer_plan *plan)
{
	struct planner p = {.client = c,
	    .keyring = keyring,
	    .min_bytes = min_bytes,
	    .plan = plan};
	struct bk_named_log_reader *log;
	enum bk_status status = bk_named_log_reader_open(c, name, &log);

	*plan = (struct indexer_plan){0};
	if (status != BK_OK)
		return (status);
	plan->chain = *bk_named_log_reader_chain(log);
	plan->time_ms = c->env->ops->wall_ms(c->env);
	if ((status = bk_index_epoch(c->tree, name, &plan->epoch)) == BK_OK &&
	    (status = list_ledgers(&p, log)) == BK_OK &&
	    (status = read_indexes(&p)) == BK_OK)
		status = find_work(&p);
	for (size_t i = 0; p.stored != NULL && i < plan->nodes.n; i++)
		bk_index_table_fini(&p.stored[i].table);
	free(p.stored);
	free(p.ids);
	free(p.positions);
	bk_named_log_reader_free(log);
	bk_buf_fini(&p.password);
	return (status);
}

void
indexer_plan_fini(struct indexer_plan *plan)
{
	bk_runs_fini(&plan->irregular);
	bk_runs_fini(&plan->corrupt);
	free(plan->ledgers);
	free(plan->nodes.node);
	free(plan->indexes);
	free(plan->pieces);
	*plan = (struct indexer_plan){0};
}
