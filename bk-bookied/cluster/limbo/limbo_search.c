/*
 * limbo_search.c - finds the ledgers that unconfirmed files may lack.
 *
 * Listing the ledger ids takes one request per 10,000 ledgers, and is done at
 * startup. Reading their metadata takes one request each, so it may continue
 * while the bookie serves. Ledgers that are created later are never affected.
 */
#include "bk-bookied/cluster/limbo/limbo_search.h"

#include "base/backoff.h"
#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-bookied/cluster/history/history.h"
#include "bk-bookied/cluster/history/own_ids.h"
#include "bk-bookied/store/store.h"
#include "client/core/lost.h"
#include "meta/ledger/all_ledgers.h"
#include "meta/ledger/tree.h"

#include <stdlib.h>
#include <sys/param.h>

#define BATCH 512 /* The ledgers that are examined in one step. */
#define FIRST_PAUSE (100 * BK_MS)
#define PAUSE_MAX (60 * BK_SECOND)

struct limbo_search {
	struct limbo_search_config config;
	struct bk_env *env;
	struct bk_fiber *fiber;
	struct own_ids own;
	/* The files have had a generation, so they may be an older copy.
	 * Otherwise they began empty. */
	bool had_generation;
	/* The metadata store has lost the history node too, as in a restore. */
	bool is_restored;
	/* The ledgers that have not been examined yet, in ascending order. */
	struct ids unchecked;
	size_t nlimbo; /* The ledgers that the search has put in limbo. */
	int64_t found[BATCH]; /* Those of the current step. */
	size_t nfound;
};

/* Return whether the files may lack entries or the fence of a ledger. */
static bool
is_at_risk(const struct limbo_search *s, const struct bk_visit *v)
{
	if (!own_ids_listed(&s->own, v))
		return (false);
	if (!s->had_generation || v->status != BK_OK)
		return (true);
	/* A restore deprives all bookies of their records at once, and no
	 * recovery could finish if they were all in limbo. Limbo is not
	 * needed either, because the recovery of a restored ledger needs a response
	 * from every bookie. */
	if (v->meta.state != BK_LEDGER_CLOSED)
		return (!bk_is_restored_open(&v->meta));
	return (!s->is_restored);
}

static enum bk_status
examine_ledger(void *arg, struct bk_visit *v)
{
	struct limbo_search *s = arg;

	if (v->status != BK_OK && v->status != BK_EBADMETA)
		return (v->status == BK_ENOLEDGER ? BK_OK : v->status);
	if (is_at_risk(s, v))
		s->found[s->nfound++] = v->id;
	return (BK_OK);
}

/* Put the ledgers of the current step in limbo, and wait until that is durable. */
static enum bk_status
record_found(struct limbo_search *s)
{
	enum bk_status status = BK_OK;
	struct store_ledger l;

	if (store_limbo_begin(s->config.store, s->found, s->nfound) == -1)
		return (BK_EIO);
	for (size_t i = 0; i < s->nfound && status == BK_OK;) {
		store_ledger(s->config.store, s->found[i], &l);
		if (l.unsynced == 0)
			i++;
		else
			status = bk_sleep(s->env, BK_MS);
	}
	return (status);
}

/* Examine the newest unchecked ledgers, which are the most likely to be open. */
static enum bk_status
examine_batch(struct limbo_search *s)
{
	size_t n = MIN(s->unchecked.n, BATCH);
	enum bk_status status;

	s->nfound = 0;
	status = bk_ledgers_visit(s->config.tree,
	    s->unchecked.id + (s->unchecked.n - n), n, examine_ledger, s);
	if (status == BK_OK)
		status = record_found(s);
	if (status != BK_OK)
		return (status);
	s->nlimbo += s->nfound;
	s->unchecked.n -= n;
	store_set_unchecked(s->config.store, s->unchecked.id, s->unchecked.n);
	return (BK_OK);
}

/* Start a generation that also outdates the files of the id's previous bookie. */
static enum bk_status
start_generation(struct limbo_search *s)
{
	const struct limbo_search_config *c = &s->config;
	uint64_t floor;
	enum bk_status status =
	    generation_read_floor(c->tree, c->bookie_id, &floor);

	if (status != BK_OK)
		return (status);
	if (s->nlimbo > 0)
		bk_log(BK_LOG_WARNING,
		    "bookie %s: %zu ledgers list this id, but %s; these "
		    "ledgers are in limbo until 'bk-ledger replicate' has "
		    "repaired them",
		    c->bookie_id, s->nlimbo,
		    s->had_generation ?
			"the metadata store cannot confirm that the "
			"directories are up to date" :
			"the directories are new");
	store_advance(c->store,
	    generation_after(MAX(floor, store_generation(c->store))));
	ids_fini(&s->unchecked);
	/* The lock repeats a failed write by itself. */
	if (id_lock_flush(c->id_lock) == BK_OK)
		generation_remove_former(c->tree, c->bookie_id);
	return (BK_OK);
}

/* Examine one batch, and start the generation if it was the last. */
static enum bk_status
take_step(struct limbo_search *s, bool *is_done)
{
	enum bk_status status = s->unchecked.n > 0 ? examine_batch(s) : BK_OK;

	*is_done = false;
	if (status != BK_OK || s->unchecked.n > 0)
		return (status);
	status = start_generation(s);
	*is_done = status == BK_OK;
	return (status);
}

static void
search_main(void *arg)
{
	struct limbo_search *s = arg;
	int64_t pause = 0, delay = BK_MS;
	bool is_done = false;

	while (!is_done && bk_sleep(s->env, delay) == BK_OK) {
		enum bk_status status = take_step(s, &is_done);

		if (status == BK_OK)
			pause = 0;
		else if (status != BK_ECANCELED && pause == 0)
			bk_log(BK_LOG_WARNING,
			    "bookie %s: cannot check which ledgers list this "
			    "id: %s; retrying",
			    s->config.bookie_id, bk_status_text(status));
		delay = status == BK_OK ?
		    BK_MS :
		    bk_backoff(&pause, FIRST_PAUSE, PAUSE_MAX);
	}
}

/* Return whether the files have a ledger with entries. */
static bool
has_entries(struct store *store)
{
	struct store_ledger l = {.last_entry = -1};
	struct ids local;

	store_ledgers(store, &local.id, &local.n);
	for (size_t i = 0; i < local.n && l.last_entry < 0; i++)
		store_ledger(store, local.id[i], &l);
	ids_fini(&local);
	return (l.last_entry >= 0);
}

/* Omit the ledgers that the bookie has stored since its files were empty. Each
 * of them is either newer than the files, or already in limbo. */
static void
omit_stored(struct limbo_search *s)
{
	size_t n = s->unchecked.n;
	struct store_ledger l;

	s->unchecked.n = 0;
	for (size_t i = 0; i < n; i++) {
		store_ledger(s->config.store, s->unchecked.id[i], &l);
		if (!l.known)
			ids_add(&s->unchecked, s->unchecked.id[i]);
	}
}

static enum bk_status
list_unchecked(struct limbo_search *s)
{
	const struct limbo_search_config *c = &s->config;
	enum bk_status status;

	/* These files were written before bookies had generations. */
	if (!s->had_generation && !c->is_resumed && has_entries(c->store))
		return (BK_OK);
	status = own_ids_read(&s->own, c->tree, c->bookie_id);
	for (size_t i = 1; i < s->own.n && status == BK_OK; i++)
		status =
		    generation_supersede(c->tree, s->own.ids[i], c->bookie_id);
	if (status == BK_OK && s->had_generation) {
		status = history_exists(c->tree, c->bookie_id);
		s->is_restored = status == BK_ENONODE;
	}
	if (status == BK_OK || s->is_restored)
		status =
		    bk_all_ledgers(c->tree, &s->unchecked.id, &s->unchecked.n);
	if (!s->had_generation)
		omit_stored(s);
	store_set_unchecked(c->store, s->unchecked.id, s->unchecked.n);
	return (status);
}

enum bk_status
limbo_search_start(const struct limbo_search_config *config,
    struct limbo_search **search)
{
	struct limbo_search *s = *search = xcalloc(1, sizeof(*s));
	enum bk_status status;
	bool is_done = false;

	s->config = *config;
	s->env = config->tree->meta->env;
	s->had_generation = store_generation(config->store) != 0;
	status = list_unchecked(s);
	/* The background search repeats a step that fails here. */
	if (status == BK_OK && take_step(s, &is_done) == BK_ECANCELED)
		status = BK_ECANCELED;
	if (status == BK_OK && !is_done)
		status = bk_fiber_start(s->env, &s->fiber, search_main, s);
	if (status != BK_OK && status != BK_ECANCELED)
		bk_log(BK_LOG_ERROR,
		    "bookie %s: cannot check which ledgers list this id: %s",
		    config->bookie_id, bk_status_text(status));
	return (status);
}

void
limbo_search_stop(struct limbo_search *s)
{
	if (s != NULL)
		bk_fiber_cancel(&s->fiber);
}

void
limbo_search_free(struct limbo_search *s)
{
	if (s == NULL)
		return;
	limbo_search_stop(s);
	own_ids_fini(&s->own);
	ids_fini(&s->unchecked);
	free(s);
}
