/* holdings.c - reads the entries that each bookie of a ledger lists. */
#include "bk-ledger/backup/holdings.h"

#include "client/core/error_rank.h"
#include "client/core/lost.h"
#include "client/ledger/reader/replica_scan.h"
#include "meta/ledger/tree.h"

#include <stdlib.h>
#include <sys/param.h>
#include <uthash.h>

/* A bookie that returns no entry list, as some of Apache's do, is asked for each entry. It is
 * given up after this many failed reads in a row. */
#define MISSES_MAX 65536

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
	int misses;
	struct bk_scan *scan;
};

static void
add_candidates(void *arg, int64_t first, int64_t count)
{
	struct holder *b = arg;

	if (bk_runs_add(&b->candidates, first,
		MIN(first + (count - 1), b->holdings->last)) != 0)
		b->failure = BK_ENOMEM;
}

static bool
is_unavailable(enum bk_status status)
{
	return (status == BK_EUNREACHABLE || status == BK_ETIMEOUT ||
	    status == BK_ETOOMANY || bk_error_is_refusal(status));
}

struct listing {
	struct holder *holder;
	uint64_t ticket;
	struct bk_event done;
};

/* The list of a bookie in limbo comes with an error status. */
static void
on_list(void *arg, const struct bk_response *resp)
{
	struct listing *l = arg;
	struct holder *b = l->holder;

	l->ticket = 0;
	b->has_list = bk_status_is_absent(resp->status) ||
	    ((resp->present & BK_RESP_BODY) != 0 &&
		bk_availability_read(resp->body, add_candidates, b) == 0);
	b->is_certain = b->has_list && !bk_lost_is_damage(resp->status);
	bk_event_complete(&l->done,
	    is_unavailable(resp->status) ? resp->status : BK_OK);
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
	const struct bk_request req = {.op = BK_OP_LIST,
	    .version = 3,
	    .ledger_id = h->ledger_id};
	struct bk_env *env = h->c->env;
	struct bk_peer *peer = env->ops->peer(env, b->id);
	enum bk_status status = BK_EUNREACHABLE;
	struct listing l = {.holder = b};

	if (peer != NULL)
		l.ticket = env->ops->send(env, peer, &req,
		    bk_client_sync_timeout(h->c), on_list, &l);
	if (l.ticket != 0)
		status = bk_event_wait(env, &l.done, BK_FOREVER);
	bk_env_cancel(env, &l.ticket);
	if (status == BK_OK && !b->has_list)
		add_candidates(b, 0, h->last + 1);
	else if (status != BK_OK && lacks_cookie(h->c->tree, b->id))
		b->has_list = true;
	else if (status != BK_OK)
		b->failure = status;
}

/* Return the bookie with its list, or NULL if out of memory. */
static struct holder *
find_holder(struct holdings *h, const char *id)
{
	struct holder *b;

	HASH_FIND(hh, h->holders, id, (unsigned)strlen(id), b);
	if (b == NULL && (b = malloc(sizeof(*b))) != NULL) {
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

	return (bk_runs_next(&b->candidates, from));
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
	if (b->scan == NULL && (b->scan = bk_scan_new(&config)) == NULL)
		return (BK_ENOMEM);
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
	} else if (!b->has_list && ++b->misses == MISSES_MAX) {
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
		if ((ensemble[p] = find_holder(h, fragment->bookies[p])) ==
		    NULL)
			return (BK_ENOMEM);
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

		if (b == NULL || b->failure != BK_OK)
			return (b == NULL ? BK_ENOMEM : b->failure);
		if (b->has_list && (n = b->candidates.set.n) > 0)
			*last =
			    MAX(*last, bk_runs_at(&b->candidates, n - 1).last);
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
