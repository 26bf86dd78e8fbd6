/*
 * sim_oracle.c - compares ledger metadata, acknowledgements and the contents of
 * bookies with the invariants listed in sim_oracle.h.
 */
#include "t/sim/sim_oracle.h"

#include "quorum/quorum.h"

#include <bsd/string.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool
same_list(const struct bk_ledger_meta *m, const struct bk_fragment *a,
    const struct bk_fragment *b)
{
	int i;

	for (i = 0; i < m->ensemble_size; i++)
		if (strcmp(a->bookies[i], b->bookies[i]) != 0)
			return (false);
	return (true);
}

/* Check that fragments start at entry 0, are in increasing order, list no
 * bookie twice and do not start beyond the end of a closed ledger. */
static void
check_shape(struct sim_cluster *c, const struct bk_ledger_meta *m)
{
	size_t s;
	int i, j;

	if (m->nfragments == 0 || m->fragments[0].first_entry != 0)
		sim_fail(c, "metadata: no segment starts at entry 0");
	for (s = 0; s < m->nfragments; s++) {
		const struct bk_fragment *at = &m->fragments[s];

		if (s > 0 && at->first_entry <= at[-1].first_entry)
			sim_fail(c,
			    "metadata: segments are not in increasing "
			    "order");
		for (i = 0; i < m->ensemble_size; i++)
			for (j = 0; j < i; j++)
				if (strcmp(at->bookies[i], at->bookies[j]) == 0)
					sim_fail(c,
					    "metadata: an ensemble lists %s twice",
					    at->bookies[i]);
	}
	if (m->state == BK_LEDGER_CLOSED &&
	    m->fragments[m->nfragments - 1].first_entry > m->last_entry + 1)
		sim_fail(c,
		    "metadata: a segment starts beyond the end of the "
		    "ledger");
}

/* Check that an update only changes the last fragment or appends fragments.
 * Repair may also replace bookies in earlier fragments. */
static void
check_segments(struct sim_cluster *c, bool repairs,
    const struct bk_ledger_meta *was, const struct bk_ledger_meta *is)
{
	size_t s;

	if (is->nfragments < was->nfragments)
		sim_fail(c, "metadata: a segment was removed");
	for (s = 0; s < was->nfragments && s < is->nfragments; s++) {
		const struct bk_fragment *a = &was->fragments[s];
		const struct bk_fragment *b = &is->fragments[s];

		if (a->first_entry != b->first_entry)
			sim_fail(c,
			    "metadata: the start of a segment moved from "
			    "%" PRId64 " to %" PRId64,
			    a->first_entry, b->first_entry);
		if (!repairs && s + 1 < was->nfragments &&
		    !same_list(was, a, b))
			sim_fail(c,
			    "metadata: a segment before the last one "
			    "changed");
	}
}

static void
check_change(struct sim_cluster *c, bool repairs,
    const struct bk_ledger_meta *was, const struct bk_ledger_meta *is)
{
	if (is->state < was->state)
		sim_fail(c,
		    "finality: the ledger state went back from %s to %s",
		    bk_ledger_state_name(was->state),
		    bk_ledger_state_name(is->state));
	if (was->state == BK_LEDGER_CLOSED &&
	    (is->last_entry != was->last_entry || is->length != was->length))
		sim_fail(c,
		    "finality: the last entry or length of a closed "
		    "ledger changed");
	check_segments(c, repairs, was, is);
}

/* Checks that involve a ledger's writer. */

static struct sim_writer *
writer_of(const struct sim_oracle *o, int64_t ledger_id)
{
	int i;

	for (i = 0; i < o->nwriters; i++)
		if (o->writers[i]->ledger_id == ledger_id)
			return (o->writers[i]);
	return (NULL);
}

/* Count the bookies in an entry's write set that have acknowledged it. */
static int
count_acks(const struct sim_oracle *o, const struct bk_ledger_meta *m,
    int64_t ledger_id, int64_t entry_id)
{
	struct bk_quorum q = {m->ensemble_size, m->write_quorum, m->ack_quorum};
	const struct bk_fragment *s =
	    &m->fragments[bk_ledger_meta_find_fragment(m, entry_id)];
	int i, b, n = 0;

	for (i = 0; i < m->write_quorum; i++) {
		b = sim_cluster_find(o->c,
		    s->bookies[bk_quorum_position(&q, entry_id, i)]);
		n += b >= 0 &&
		    sim_bookie_acked(o->c->bookies[b], ledger_id, entry_id);
	}
	return (n);
}

static void
check_ack_quorum(const struct sim_oracle *o, const struct bk_ledger_meta *m,
    int64_t ledger_id, int64_t first, int64_t last, const char *which)
{
	int64_t e;
	int n;

	for (e = first; e <= last; e++) {
		n = count_acks(o, m, ledger_id, e);
		if (n < m->ack_quorum)
			sim_fail(o->c,
			    "%s: entry %" PRId64 " was acknowledged by "
			    "only %d bookies",
			    which, e, n);
	}
}

static void
check_end(const struct sim_oracle *o, const struct bk_ledger_meta *m,
    const struct sim_writer *w)
{
	int64_t length =
	    sim_payload_sum(w->key, m->last_entry, w->size_max) + w->last_gap;

	if (w->acked > m->last_entry)
		sim_fail(o->c,
		    "durability: entry %" PRId64 " was acknowledged, but "
		    "the ledger was closed at %" PRId64,
		    w->acked, m->last_entry);
	if (m->last_entry >= w->pushed)
		sim_fail(o->c,
		    "finality: the ledger ends at an entry that was "
		    "never written");
	if (m->length != length)
		sim_fail(o->c,
		    "finality: length %" PRId64 " is not the total size of "
		    "entries 0 to %" PRId64,
		    m->length, m->last_entry);
}

static struct sim_seen *
seen_of(const struct sim_oracle *o, int64_t ledger_id)
{
	struct sim_seen *seen;

	SLIST_FOREACH(seen, &o->seen, link)
		if (seen->ledger_id == ledger_id)
			return (seen);
	return (NULL);
}

/* Check ledger metadata that was just created or updated. */
static void
check_metadata(struct sim_oracle *o, int64_t id, const struct bk_ledger_meta *m)
{
	const struct sim_seen *seen = seen_of(o, id);
	const struct sim_writer *w = writer_of(o, id);
	bool was_closed = seen != NULL && seen->meta.state == BK_LEDGER_CLOSED;

	check_shape(o->c, m);
	if (seen != NULL)
		check_change(o->c, o->repairs, &seen->meta, m);
	if (w == NULL || m->state != BK_LEDGER_CLOSED || was_closed)
		return;
	check_end(o, m, w);
	check_ack_quorum(o, m, id, 0, m->last_entry, "durability after close");
}

static void
keep(struct sim_oracle *o, int64_t id, const struct bk_ledger_meta *m)
{
	struct sim_seen *seen = seen_of(o, id);

	if (seen == NULL) {
		seen = sim_checked(calloc(1, sizeof(*seen)));
		seen->ledger_id = id;
		bk_ledger_meta_init(&seen->meta);
		SLIST_INSERT_HEAD(&o->seen, seen, link);
	}
	bk_ledger_meta_fini(&seen->meta);
	seen->meta = *m;
}

/* If path is a ledger's metadata node, store the ID in *id and return true. */
static bool
is_ledger(const struct bk_tree *tree, const char *path, int64_t *id)
{
	char digits[BK_PATH_MAX + 1], again[BK_PATH_MAX + 1];
	size_t n = 0;

	for (const char *p = path; *p != '\0'; p++)
		if (isdigit((unsigned char)*p))
			digits[n++] = *p;
	digits[n] = '\0';
	*id = strtoll(digits, NULL, 10);
	return (
	    bk_ledger_path(tree, *id, again) == 0 && strcmp(path, again) == 0);
}

static void
traced(void *arg, const char *line)
{
	struct sim_oracle *o = arg;
	struct bk_ledger_meta m;
	char path[BK_PATH_MAX + 1];
	int64_t id;
	int32_t version;

	if (sscanf(line, "%*s %500s", path) != 1 ||
	    !is_ledger(&o->tree, path, &id) ||
	    !sim_cluster_metadata(o->c, id, &m, &version))
		return;
	sim_trace(o->c,
	    "store: ledger %" PRId64 " v%d %s, %zu segments from %" PRId64
	    ", end %" PRId64,
	    id, version, bk_ledger_state_name(m.state), m.nfragments,
	    m.fragments[m.nfragments - 1].first_entry, m.last_entry);
	sim_mark(o->c->sim, (uint64_t)version);
	check_metadata(o, id, &m);
	keep(o, id, &m);
}

void
sim_oracle_init(struct sim_oracle *o, struct sim_cluster *c)
{
	memset(o, 0, sizeof(*o));
	o->c = c;
	o->tree.layout = BK_LAYOUT_HIERARCHICAL;
	(void)strlcpy(o->tree.root, "/ledgers", sizeof(o->tree.root));
	mem_store_trace(c->store, traced, o);
}

void
sim_oracle_fini(struct sim_oracle *o)
{
	struct sim_seen *seen;

	mem_store_trace(o->c->store, NULL, NULL);
	while ((seen = SLIST_FIRST(&o->seen)) != NULL) {
		SLIST_REMOVE_HEAD(&o->seen, link);
		bk_ledger_meta_fini(&seen->meta);
		free(seen);
	}
}

/* Check the entries from first to w->acked, which were just acknowledged. */
static void
acked(void *arg, const struct sim_writer *w, int64_t first)
{
	const struct sim_oracle *o = arg;
	const struct sim_seen *seen = seen_of(o, w->ledger_id);

	if (seen == NULL) {
		sim_fail(o->c,
		    "metadata: an entry was acknowledged before the "
		    "ledger's metadata existed");
		return;
	}
	if (seen->meta.state == BK_LEDGER_CLOSED &&
	    w->acked > seen->meta.last_entry)
		sim_fail(o->c,
		    "fencing: entry %" PRId64 " was acknowledged after the "
		    "ledger was closed at %" PRId64,
		    w->acked, seen->meta.last_entry);
	check_ack_quorum(o, &seen->meta, w->ledger_id, first, w->acked,
	    "durability");
}

void
sim_oracle_start(struct sim_oracle *o, struct sim_writer *w)
{
	o->writers[o->nwriters++] = w;
	w->on_acked = acked;
	w->on_acked_arg = o;
	sim_writer_start(w);
}

/* Return whether a bookie stores the entry with the right digest and
 * payload. */
static bool
has_good_copy(const struct sim_oracle *o, const struct sim_writer *w,
    const struct bk_digester *d, const char *bookie, int64_t entry_id)
{
	int i = sim_cluster_find(o->c, bookie);
	struct bk_entry_header h;
	struct bk_bytes entry, payload;

	if (i < 0 ||
	    !sim_bookie_holds(o->c->bookies[i], w->ledger_id, entry_id, &entry))
		return (false);
	return (bk_entry_verify(d, entry, w->ledger_id, entry_id, &h,
		    &payload) == BK_OK &&
	    bk_bytes_equal(payload, sim_writer_payload(w, entry_id)) &&
	    h.length == sim_payload_sum(w->key, entry_id, w->size_max));
}

/* Check that every entry has at least copies intact replicas in its write
 * set. */
static void
check_copies(const struct sim_oracle *o, const struct bk_ledger_meta *m,
    const struct sim_writer *w, int copies, const char *which)
{
	struct bk_quorum q = {m->ensemble_size, m->write_quorum, m->ack_quorum};
	struct bk_digester d;
	int64_t e;

	(void)bk_digester_init(&d, m->digest, m->password, m->password_len);
	for (e = 0; e <= m->last_entry; e++) {
		const struct bk_fragment *s =
		    &m->fragments[bk_ledger_meta_find_fragment(m, e)];
		int i, n = 0;

		for (i = 0; i < m->write_quorum; i++)
			n += has_good_copy(o, w, &d,
			    s->bookies[bk_quorum_position(&q, e, i)], e);
		if (n < copies)
			sim_fail(o->c,
			    "%s: entry %" PRId64 " of 0 to %" PRId64 " has "
			    "only %d replicas",
			    which, e, m->last_entry, n);
	}
}

void
sim_oracle_check_final(struct sim_oracle *o, const struct sim_writer *w)
{
	const struct sim_seen *seen = seen_of(o, w->ledger_id);

	if (seen == NULL || seen->meta.state != BK_LEDGER_CLOSED) {
		sim_fail(o->c, "liveness: the ledger is not closed");
		return;
	}
	check_end(o, &seen->meta, w);
	check_copies(o, &seen->meta, w, seen->meta.ack_quorum,
	    "durability after close");
}

void
sim_oracle_check_repair(struct sim_oracle *o, const struct sim_writer *w)
{
	const struct sim_seen *seen = seen_of(o, w->ledger_id);

	if (seen != NULL && seen->meta.state == BK_LEDGER_CLOSED)
		check_copies(o, &seen->meta, w, seen->meta.write_quorum,
		    "repair");
}

bool
sim_oracle_lists_bookie(const struct sim_oracle *o, int64_t ledger_id,
    const char *bookie)
{
	const struct sim_seen *seen = seen_of(o, ledger_id);
	size_t s;
	int i;

	for (s = 0; seen != NULL && s < seen->meta.nfragments; s++)
		for (i = 0; i < seen->meta.ensemble_size; i++)
			if (seen->meta.fragments[s].first_entry <=
				seen->meta.last_entry &&
			    strcmp(seen->meta.fragments[s].bookies[i],
				bookie) == 0)
				return (true);
	return (false);
}
