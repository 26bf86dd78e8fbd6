/*
 * reader.c - opens and frees a ledger reader, and tracks the ledger's metadata
 * and LAC. Reading starts in reader_range.c, and waiting for new entries is in
 * reader_wait.c.
 */
#include "client/ledger/reader/reader.h"

#include "client/ledger/parked.h"
#include "client/ledger/reader/reader_impl.h"

#include <sodium.h>
#include <stdlib.h>

/* Run the application's pending callbacks. This function runs from a timer, so
 * that no callback runs inside a bk_reader function. */
static void
run_callbacks(void *arg)
{
	struct bk_reader *r = arg;

	bk_pin(&r->pins);
	bk_range_notify(r);
	if (!r->pins.freed)
		bk_follow_notify(r);
	(void)bk_unpin(&r->pins, r);
}

void
bk_reader_notify(struct bk_reader *r)
{
	r->c->env->ops->timer_set(r->notify, 0);
}

void
bk_reader_raise_lac(struct bk_reader *r, int64_t lac)
{
	if (!r->closed && lac > r->lac)
		r->lac = lac;
}

static void
on_tick(void *arg)
{
	struct bk_reader *r = arg;

	r->ticking = false;
	r->tick++;
	bk_range_tick(r);
}

/* Start the tick timer if any entry is being fetched. */
void
bk_reader_start_ticker(struct bk_reader *r)
{
	if (r->ticking || !r->range.active || r->window.count == 0)
		return;
	r->ticking = true;
	r->c->env->ops->timer_set(r->ticker, BK_READER_TICK);
}

static int
timers_new(struct bk_reader *r)
{
	struct bk_env *env = r->c->env;

	r->notify = env->ops->timer_new(env, run_callbacks, r);
	r->ticker = env->ops->timer_new(env, on_tick, r);
	return (r->notify == NULL || r->ticker == NULL ? -1 : 0);
}

/* Return whether `after` can be the ledger `before` with its number of copies raised. */
static bool
is_raised(const struct bk_ledger_meta *before,
    const struct bk_ledger_meta *after)
{
	return (after->state == BK_LEDGER_CLOSED &&
	    before->write_quorum == before->ensemble_size &&
	    after->write_quorum == after->ensemble_size &&
	    after->write_quorum > before->write_quorum &&
	    after->ctime_ms == before->ctime_ms &&
	    (before->state != BK_LEDGER_CLOSED ||
		after->last_entry == before->last_entry));
}

enum bk_status
bk_reader_adopt_meta(struct bk_reader *r, const struct bk_ledger_meta *m,
    int32_t version)
{
	struct bk_ledger_meta copy;
	struct bk_parked note;
	/* A load starts a node's version again, but a closed ledger is never outdated. */
	bool has_closed = m->state == BK_LEDGER_CLOSED &&
	    r->meta.state != BK_LEDGER_CLOSED &&
	    m->ctime_ms == r->meta.ctime_ms;
	bool is_newer = version > r->version || has_closed;

	if (m->ensemble_size != r->quorum.ensemble_size ||
	    m->write_quorum != r->quorum.write_quorum) {
		if (is_raised(m, &r->meta))
			return (BK_OK);
		/* Otherwise, this is another ledger with the same id. */
		if (!is_raised(&r->meta, m))
			return (BK_ENOLEDGER);
	}
	if (version < r->version && !has_closed)
		return (BK_OK);
	if (is_newer) {
		if (bk_ledger_meta_copy(&copy, m) != 0)
			return (BK_ENOMEM);
		bk_ledger_meta_fini(&r->meta);
		r->meta = copy;
		r->version = version;
		r->quorum.ensemble_size = m->ensemble_size;
		r->quorum.write_quorum = m->write_quorum;
		free(r->ensemble);
		r->ensemble = NULL;
		r->ensemble_of = SIZE_MAX;
	}
	if (r->closed)
		return (BK_OK);
	if (m->state == BK_LEDGER_CLOSED) {
		r->closed = true;
		r->lac = m->last_entry;
		r->entry_size = bk_average_entry_size(m->length, m->last_entry);
		return (BK_OK);
	}
	/* Raise the LAC to the entry before the last fragment. All entries up
	 * to there are confirmed, because a writer starts each new fragment
	 * just after its last confirmed entry. */
	bk_reader_raise_lac(r, m->fragments[m->nfragments - 1].first_entry - 1);
	if (is_newer && bk_parked_get(m, &note)) {
		bk_reader_raise_lac(r, note.last_entry);
		bk_reader_wake(r);
	}
	return (BK_OK);
}

static enum bk_status
query_lac(struct bk_reader *r)
{
	struct bk_lac_config config = {
	    .c = r->c,
	    .ledger_id = r->ledger_id,
	    .quorum = r->quorum,
	    .fragment = &r->meta.fragments[r->meta.nfragments - 1],
	    .digester = &r->digester,
	    .timeout = bk_client_no_fallback_timeout(r->c),
	};
	struct bk_lac_query *q = bk_lac_query_new(&config);
	struct bk_lac_result result;
	enum bk_status status;

	if (q == NULL)
		return (BK_ENOMEM);
	if ((status = bk_lac_query_wait(q, &result)) == BK_OK) {
		bk_reader_raise_lac(r, result.lac);
		r->last_stored = result.last_stored;
		r->entry_size =
		    bk_average_entry_size(result.length, result.entry_id);
	}
	r->lacks_quorum = status != BK_OK &&
	    (r->lacks_quorum || bk_lac_query_responders(q) != 0);
	bk_lac_query_free(q);
	return (status);
}

static enum bk_status
use_metadata(struct bk_reader *r, const struct bk_password *password,
    const struct bk_ledger_meta *m, int32_t version)
{
	struct bk_ledger_keys keys;
	enum bk_status status = bk_ledger_keys_derive(m, password, &keys);

	if (status != BK_OK)
		return (status);
	r->quorum = keys.quorum;
	r->digester = keys.digester;
	sodium_memzero(keys.key, sizeof(keys.key));
	r->preferred =
	    (unsigned)bk_random_below(r->c->env, (uint64_t)m->ensemble_size);
	return (bk_reader_adopt_meta(r, m, version));
}

static enum bk_status
load_metadata(struct bk_reader *r, const struct bk_password *password)
{
	struct bk_ledger_meta m;
	int32_t version;
	enum bk_status status =
	    bk_ledger_read(r->c->tree, r->ledger_id, BK_NO_WATCH, &m, &version);

	if (status == BK_OK)
		status = use_metadata(r, password, &m, version);
	bk_ledger_meta_fini(&m);
	return (status);
}

enum bk_status
bk_reader_refresh(struct bk_reader *r)
{
	struct bk_ledger_meta m;
	int32_t version;
	enum bk_status status =
	    bk_ledger_read(r->c->tree, r->ledger_id, BK_NO_WATCH, &m, &version);

	if (status == BK_OK)
		status = bk_reader_adopt_meta(r, &m, version);
	bk_ledger_meta_fini(&m);
	return (status);
}

static struct bk_reader *
reader_new(struct bk_client *c, int64_t ledger_id)
{
	struct bk_reader *r = calloc(1, sizeof(*r));

	if (r == NULL)
		return (NULL);
	bk_client_defaults(c);
	r->c = c;
	r->ledger_id = ledger_id;
	r->version = -1;
	r->lac = r->last_stored = -1;
	r->ensemble_of = SIZE_MAX;
	TAILQ_INIT(&r->window.fetches);
	bk_ledger_meta_init(&r->meta);
	if (timers_new(r) == 0)
		return (r);
	bk_reader_free(r);
	return (NULL);
}

struct bk_reader *
bk_reader_copy(const struct bk_reader *r)
{
	struct bk_reader *copy = reader_new(r->c, r->ledger_id);

	if (copy == NULL)
		return (NULL);
	copy->quorum = r->quorum;
	copy->digester = r->digester;
	copy->preferred = r->preferred;
	copy->entry_size = r->entry_size;
	copy->lac = r->lac;
	if (bk_reader_adopt_meta(copy, &r->meta, r->version) == BK_OK)
		return (copy);
	bk_reader_free(copy);
	return (NULL);
}

static enum bk_status
open_reader(struct bk_client *c, int64_t ledger_id,
    const struct bk_password *password, bool accepts_partial,
    struct bk_reader **reader)
{
	struct bk_reader *r = reader_new(c, ledger_id);
	enum bk_status status;

	*reader = NULL;
	if (r == NULL)
		return (BK_ENOMEM);
	if ((status = load_metadata(r, password)) == BK_OK && !r->closed)
		status = query_lac(r);
	if (accepts_partial && r->lacks_quorum && bk_parked_get(&r->meta, NULL))
		status = bk_fiber_check(c->env);
	if (status == BK_OK)
		*reader = r;
	else
		bk_reader_free(r);
	return (status);
}

enum bk_status
bk_reader_open(struct bk_client *c, int64_t ledger_id,
    const struct bk_password *password, struct bk_reader **reader)
{
	return (open_reader(c, ledger_id, password, false, reader));
}

enum bk_status
bk_reader_open_partial(struct bk_client *c, int64_t ledger_id,
    const struct bk_password *password, struct bk_reader **reader)
{
	return (open_reader(c, ledger_id, password, true, reader));
}

bool
bk_reader_is_partial(const struct bk_reader *r)
{
	return (r->lacks_quorum && !r->closed);
}

/* A repair or a new writer may have closed the ledger or replaced its bookies. */
enum bk_status
bk_reader_complete(struct bk_reader *r)
{
	enum bk_status status = bk_reader_refresh(r);

	return (status == BK_OK && !r->closed ? query_lac(r) : status);
}

enum bk_status
bk_reader_open_saved(struct bk_client *c, int64_t ledger_id,
    const struct bk_ledger_meta *m, int64_t lac, struct bk_reader **reader)
{
	struct bk_reader *r = reader_new(c, ledger_id);
	enum bk_status status;

	*reader = NULL;
	if (r == NULL)
		return (BK_ENOMEM);
	/* With version 0, any metadata that has ever changed counts as newer. */
	if ((status = use_metadata(r, NULL, m, 0)) != BK_OK) {
		bk_reader_free(r);
		return (status);
	}
	bk_reader_raise_lac(r, lac);
	*reader = r;
	return (BK_OK);
}

void
bk_reader_free(struct bk_reader *r)
{
	if (r == NULL)
		return;
	bk_fiber_cancel(&r->refresher);
	bk_reader_take_scout(r, NULL);
	bk_prefetch_discard(r);
	bk_window_close(r, false);
	bk_follow_stop(r);
	bk_ledger_watch_free(r->watch);
	bk_env_timer_free(r->c->env, r->notify);
	bk_env_timer_free(r->c->env, r->ticker);
	bk_replicas_free(r);
	bk_runs_fini(&r->candidates);
	bk_ledger_meta_fini(&r->meta);
	bk_free_when_unpinned(&r->pins, r);
}

int64_t
bk_reader_lac(const struct bk_reader *r)
{
	return (r->lac);
}

int64_t
bk_reader_last_stored(const struct bk_reader *r)
{
	return (r->closed || r->lac > r->last_stored ? r->lac : r->last_stored);
}

bool
bk_reader_closed(const struct bk_reader *r)
{
	return (r->closed);
}

bool
bk_reader_parked(const struct bk_reader *r)
{
	return (r->last_stored <= r->lac && bk_parked_get(&r->meta, NULL));
}

const struct bk_ledger_meta *
bk_reader_meta(const struct bk_reader *r)
{
	return (&r->meta);
}
