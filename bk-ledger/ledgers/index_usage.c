/* index_usage.c - adds up what the indexes of a log cover and occupy. */
#include "bk-ledger/ledgers/index_usage.h"

#include "base/saturate.h"
#include "base/xalloc.h"
#include "client/index/index_format.h"
#include "meta/chain/index_nodes.h"
#include "meta/ledger/all_ledgers.h"

#include <stdlib.h>

struct tally {
	const struct log_contents *contents;
	int64_t *entries; /* The number of indexed entries in each ledger. */
	size_t first_part;
	struct index_usage *usage;
};

static enum bk_status
add_index(void *arg, struct bk_visit *v)
{
	struct tally *t = arg;
	const struct log_contents *c = t->contents;
	const struct bk_index_node *node = &c->indexes.node[v->index];

	if (v->status != BK_OK)
		return (v->status == BK_ENOLEDGER || v->status == BK_EBADMETA ?
			BK_OK :
			v->status);
	if (bk_index_chain_id(&v->meta) != c->chain.id ||
	    v->meta.last_entry < 1)
		return (BK_OK);
	bk_add_saturated(&t->usage->size, v->meta.length);
	while (t->first_part < c->n &&
	    c->parts[t->first_part].ledger.position < node->first.position)
		t->first_part++;
	for (size_t i = t->first_part;
	     i < c->n && c->parts[i].ledger.position <= node->last.position;
	     i++) {
		uint64_t position = c->parts[i].ledger.position;
		int64_t end = position == node->last.position ?
		    node->last.entry + 1 :
		    c->parts[i].size.entries;
		int64_t first =
		    position == node->first.position ? node->first.entry : 0;

		bk_add_saturated(&t->entries[i], end - first);
	}
	return (BK_OK);
}

static enum bk_status
add_indexes(struct bk_runtime *s, struct tally *t)
{
	const struct log_contents *c = t->contents;
	int64_t *ids = xcalloc(c->indexes.n, sizeof(*ids));
	enum bk_status status;

	t->entries = xcalloc(c->n + 1, sizeof(*t->entries));
	for (size_t i = 0; i < c->indexes.n; i++)
		ids[i] = c->indexes.node[i].ledger_id;
	status = bk_ledgers_visit(&s->tree, ids, c->indexes.n, add_index, t);
	for (size_t i = 0; i < c->n && status == BK_OK; i++)
		if (c->parts[i].is_indexable)
			bk_add_saturated(&t->usage->indexed,
			    bk_index_source_share(&c->parts[i].source,
				t->entries[i]));
	free(t->entries);
	free(ids);
	return (status);
}

enum bk_status
index_usage_read(struct bk_runtime *s, const struct log_contents *c,
    struct index_usage *usage)
{
	struct tally t = {.contents = c, .usage = usage};

	*usage = (struct index_usage){0};
	return (c->indexes.n > 0 ? add_indexes(s, &t) : BK_OK);
}
