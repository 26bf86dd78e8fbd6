/* holdings.c - reads the entries that each bookie of a ledger lists. */
#include "bk-ledger/backup/holdings.h"

#include "base/xalloc.h"
#include "bk-ledger/repair/check/held_entries.h"
#include "client/core/error_rank.h"
#include "client/core/lost.h"
#include "client/ledger/reader/replica_scan.h"
#include "meta/ledger/tree.h"

#include <stdlib.h>
#include <sys/param.h>
#include <uthash.h>

/* One bookie of the ledger. */
struct holder {
	UT_hash_handle hh;
	struct holdings *holdings;
	const char *id;
	/* Why the bookie cannot be asked, or BK_OK. */
	enum bk_status failure;
	struct bk_runs candidates; /* The entries that it may have. */
	bool has_list;
	bool is_certain; /* It has never had an entry that it does not list. */
	int64_t misses;  /* The number of failed reads in a row. */
	struct bk_scan *scan;
};

static bool
is_unavailable(enum bk_status status)
{
	return (status == BK_EUNREACHABLE || status == BK_ETIMEOUT ||
	    status == BK_ETOOMANY || bk_error_is_refusal(status));
}

static bool
lacks_cookie(const struct bk_tree *t, const char *bookie)
{
	char path[BK_PATH_MAX + 1];

	bk_tree_path(t, path, "/cookies/%s", bookie);
	return (bk_node_exists(t->meta, path, BK_NO_WATCH, NULL) == BK_ENONODE);
}

static void
fetch_list(struct holder *b)
{
	const struct holdings *h = b->holdings;
	struct held_entries held = {.c = h->c,
	    .ledger_id = h->ledger_id,
	    .is_patient = true,
	    .bookie = b->id};

	b->failure = held_entries_list(&held);
	b->candidates = held.ids;
	b->has_list = held.is_listed;
	b->is_certain = held.is_listed && !bk_lost_is_damage(held.list_status);
	if (b->failure != BK_OK || b->has_list)
		return;
	if (!is_unavailable(held.list_status)) {
		if (h->last >= 0)
			xcheck(bk_runs_add(&b->candidates, 0, h->last));
		b->failure = BK_OK;
	} else if (lacks_cookie(h->c->tree, b->id))
		b->has_list = true;
	else
		b->failure = held.list_status;
}

/* Return the bookie with its list. */
static struct holder *
find_holder(struct holdings *h, const char *id)
{
	struct holder *b;

	HASH_FIND(hh, h->holders, id, (unsigned)strlen(id), b);
	if (b == NULL) {
		b = xmalloc(sizeof(*b));
		*b = (struct holder){.holdings = h, .id = id};
		HASH_ADD_KEYPTR(hh, h->holders, id, (unsigned)strlen(id), b);
		fetch_list(b);
	}
	return (b);
}

static int64_t
next_candidate(void *arg, int64_t from)
{
	const struct holder *b = arg;
	int64_t next = bk_runs_next(&b->candidates, from);

	return (next <= b->holdings->last ? next : -1);
}

static void
on_ready(void *arg)
{
	const struct holder *b = arg;

	bk_event_signal(&b->holdings->ready);
}

/* Read one replica. If it is missing or damaged, succeed without setting *entry. */
static enum bk_status
read_replica(struct holder *b, int64_t entry_id,
    const struct bk_batch_entry **entry)
{
	struct holdings *h = b->holdings;
	const struct bk_scan_config config = {.c = h->c,
	    .ledger_id = h->ledger_id,
	    .digester = &h->keys->digester,
	    .bookie = b->id,
	    .last = h->last,
	    .entry_size =
		bk_average_entry_size(h->meta->length, h->meta->last_entry),
	    .predict = next_candidate,
	    .ready = on_ready,
	    .arg = b};
	const struct bk_scan_result *r;
	enum bk_status status;

	if (b->failure != BK_OK || !bk_runs_contain(&b->candidates, entry_id))
		return (b->failure);
	if (b->scan == NULL)
		b->scan = xnonnull(bk_scan_new(&config));
	while ((r = bk_scan_get(b->scan, entry_id)) == NULL)
		if ((status = bk_event_wait(h->c->env, &h->ready,
			 BK_FOREVER)) != BK_OK)
			return (status);
	if (r->status == BK_OK) {
		b->misses = 0;
		*entry = r->entry;
	} else if (!bk_status_is_absent(r->status) &&
	    !bk_lost_is_damage(r->status)) {
		b->failure = r->status;
	} else if (!b->has_list &&
	    held_gap_is_endless(++b->misses,
		(struct bk_run){entry_id, h->last})) {
		bk_runs_fini(&b->candidates);
	}
	return (b->failure);
}

static enum bk_status
read_entry(const struct bk_quorum *q, struct holder *const *ensemble,
    int64_t entry_id, const struct bk_batch_entry **entry)
{
	enum bk_status status = BK_OK;

	for (int i = 0; *entry == NULL && i < q->write_quorum; i++)
		status = bk_error_most_informative(status,
		    read_replica(ensemble[bk_quorum_position(q, entry_id, i)],
			entry_id, entry));
	return (*entry != NULL ? BK_OK : status);
}

/* Return the first entry from `from` to `last` that a bookie may have, or last + 1. */
static int64_t
first_candidate(const struct bk_quorum *q, struct holder *const *ensemble,
    int64_t from, int64_t last)
{
	int64_t first = last + 1;

	for (int p = 0; from <= last && p < q->ensemble_size; p++) {
		int64_t entry = ensemble[p]->failure != BK_OK ?
		    bk_quorum_first_on(q, p, from, last) :
		    next_candidate(ensemble[p], from);

		if (entry >= 0)
			first = MIN(first, entry);
	}
	return (first);
}

static enum bk_status
search_fragment(struct holdings *h, const struct bk_fragment *fragment,
    struct bk_run range, const struct bk_batch_entry **entry)
{
	const struct bk_quorum *q = &h->keys->quorum;
	struct holder *ensemble[BK_ENSEMBLE_MAX] = {};
	enum bk_status status = BK_OK;
	int64_t id = range.first - 1;

	for (int p = 0; p < q->ensemble_size; p++)
		ensemble[p] = find_holder(h, fragment->bookies[p]);
	while (status == BK_OK && *entry == NULL &&
	    (id = first_candidate(q, ensemble, id + 1, range.last)) <=
		range.last)
		status = read_entry(q, ensemble, id, entry);
	return (status);
}

enum bk_status
holdings_next(struct holdings *h, int64_t from,
    const struct bk_batch_entry **entry)
{
	const struct bk_ledger_meta *m = h->meta;
	enum bk_status status = BK_OK;

	*entry = NULL;
	while (status == BK_OK && *entry == NULL && from <= h->last) {
		size_t i = bk_ledger_meta_find_fragment(m, from);
		struct bk_run range = {from, h->last};

		if (i + 1 < m->nfragments)
			range.last =
			    MIN(h->last, m->fragments[i + 1].first_entry - 1);
		status = search_fragment(h, &m->fragments[i], range, entry);
		from = range.last + 1;
	}
	return (status);
}

enum bk_status
holdings_end(struct holdings *h, int64_t *last, bool *is_certain)
{
	const struct bk_ledger_meta *m = h->meta;

	*last = -1;
	*is_certain = true;
	for (int p = 0; p < m->ensemble_size; p++) {
		const struct holder *b =
		    find_holder(h, m->fragments[m->nfragments - 1].bookies[p]);
		size_t n;

		if (b->failure != BK_OK)
			return (b->failure);
		if (b->has_list && (n = b->candidates.set.n) > 0)
			*last = MAX(*last,
			    MIN(h->last,
				bk_runs_at(&b->candidates, n - 1).last));
		*is_certain &= b->is_certain;
	}
	return (BK_OK);
}

void
holdings_fini(struct holdings *h)
{
	struct holder *b = h->holders, *next;

	HASH_CLEAR(hh, h->holders);
	for (; b != NULL; b = next) {
		next = b->hh.next;
		bk_scan_free(b->scan);
		bk_runs_fini(&b->candidates);
		free(b);
	}
}
