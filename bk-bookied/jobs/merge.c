/*
 * merge.c - copies the index entries and ledger states that are still needed
 * from several index files to a new index file.
 */
#include "bk-bookied/jobs/merge.h"

#include "bk-bookied/files/walk.h"

#include <errno.h>

struct merging {
	const struct merge *m;
	struct index_writer *out;
	/* Of the current ledger's extents written so far that have no gaps in
	 * their entry ids, the one that ends at the highest id. An older extent
	 * within its id range is redundant and is dropped. */
	struct index_entry cover;
	struct pause pause;
};

/* Return whether extent `r` is redundant, because a newer extent that was
 * already written to the merged index has all its entries. */
static bool
is_covered(const struct merging *g, const struct index_entry *r)
{
	return (g->cover.ledger_id == r->ledger_id &&
	    g->cover.last >= r->last && g->cover.log > r->log);
}

static int
write_if_live(struct merging *g, const struct index_entry *r)
{
	if (tombstones_hide(g->m->tombstones, r->ledger_id, r->log) ||
	    is_covered(g, r) || logs_is_replaced(g->m->logs, r->log))
		return (0);
	if (index_entry_is_dense(r) &&
	    (g->cover.ledger_id != r->ledger_id || g->cover.last <= r->last))
		g->cover = *r;
	return (index_writer_entry(g->out, r));
}

static int
merge_entries(struct merging *g)
{
	struct walk *w = walk_new(g->m->files, g->m->n, INDEX_ENTRIES);
	struct index_entry location;
	int r = -1;

	while ((r = walk_entry(w, &location)) == 1)
		if (write_if_live(g, &location) == -1 ||
		    pause_after_item(&g->pause) == -1) {
			r = -1;
			break;
		}
	walk_free(w);
	return (r);
}

/* Return whether `state` is a deleted ledger's tombstone that can be dropped.
 * The ledger's fence, if any, must have expired. The merge must also include
 * the oldest index file, or else an unmerged file could still list the ledger's
 * extents. */
static bool
is_expired(const struct merging *g, const struct ledger_state *state)
{
	const struct tombstone *tombstone;

	if (!g->m->is_oldest || !state->deleted)
		return (false);
	tombstone = tombstones_find(g->m->tombstones, state->ledger_id);
	return (tombstone != NULL && tombstone->is_expired);
}

static int
merge_states(struct merging *g)
{
	struct walk *w = walk_new(g->m->files, g->m->n, INDEX_STATES);
	struct ledger_state state;
	struct bk_bytes encoded;
	int r = -1;

	while ((r = walk_state(w, &state, &encoded)) == 1) {
		if ((!is_expired(g, &state) &&
			index_writer_state(g->out, encoded) == -1) ||
		    pause_after_item(&g->pause) == -1) {
			r = -1;
			break;
		}
	}
	walk_free(w);
	return (r);
}

/* Copy the list of entry logs that compaction replaced, because older index
 * files may still refer to those logs. A merge that includes the oldest file
 * drops the list. */
static int
merge_replaced(struct merging *g)
{
	const uint32_t *logs;
	size_t n;

	for (size_t i = 0; !g->m->is_oldest && i < g->m->n; i++) {
		logs = index_replaced(g->m->files[i], &n);
		for (size_t j = 0; j < n; j++)
			if (index_writer_replaced(g->out, logs[j]) == -1)
				return (-1);
	}
	return (0);
}

static struct index_writer *
open_writer(const struct merge *m)
{
	uint64_t position = 0, ledgers = 0;
	uint32_t tier = 0;

	for (size_t i = 0; i < m->n; i++) {
		if (index_position(m->files[i]) > position)
			position = index_position(m->files[i]);
		if (index_tier(m->files[i]) > tier)
			tier = index_tier(m->files[i]);
		ledgers += index_ledgers(m->files[i]);
	}
	return (index_writer_new(m->dir, index_low(m->files[m->n - 1]),
	    index_high(m->files[0]), tier + 1, position, (size_t)ledgers));
}

struct index *
merge_files(const struct merge *m, struct pause pause)
{
	struct merging g = {.m = m, .pause = pause};

	g.cover.ledger_id = -1;
	g.out = open_writer(m);
	if (g.out == NULL)
		return (NULL);
	if (merge_entries(&g) == 0 && merge_states(&g) == 0 &&
	    merge_replaced(&g) == 0)
		return (index_writer_finish(g.out));
	index_writer_abort(g.out);
	return (NULL);
}
