/* log_walk.c - opens a named log and moves from one ledger to the next. */
#include "client/walk/log_walk.h"

#include "client/name/previous_end.h"
#include "client/walk/restored_log.h"
#include "env/ahead.h"

#include <stdlib.h>
#include <sys/param.h>

bool
bk_is_outage(enum bk_status status)
{
	return (status == BK_EUNREACHABLE || status == BK_ETIMEOUT ||
	    status == BK_ENOTENOUGH || status == BK_ETOOMANY ||
	    status == BK_EUNKNOWNSTATE || status == BK_EUNDECIDED ||
	    status == BK_ESTORE || status == BK_ESESSION);
}

void
bk_walk_expect(struct bk_walk *w, int64_t *ids, size_t n, bool reads_entries,
    size_t max_width)
{
	const struct bk_readers_plan plan = {ids, n, w->password, reads_entries,
	    max_width, .accepts_partial = true};

	bk_readers_ahead_free(w->ahead);
	w->ahead = NULL;
	w->expects_all = false;
	if (n > 0)
		w->ahead = bk_readers_ahead_new(w->client, &plan);
	else
		free(ids);
}

static void
drop_kept(struct bk_walk *w)
{
	bk_reader_free(w->kept);
	w->kept = NULL;
}

void
bk_walk_keep_ledger(struct bk_walk *w)
{
	if (w->reader == NULL)
		return;
	drop_kept(w);
	w->kept = w->reader;
	w->kept_id = w->ledger_id;
	w->kept_opened_at = w->opened_at;
	w->reader = NULL;
}

static enum bk_status
open_reader(struct bk_walk *w)
{
	struct bk_client *c = w->client;
	enum bk_status status;

	if (w->kept != NULL && !bk_ahead_is_recent(c->env, w->kept_opened_at))
		drop_kept(w);
	if (w->kept != NULL && w->kept_id == w->ledger_id) {
		w->reader = w->kept;
		w->opened_at = w->kept_opened_at;
		w->kept = NULL;
		return (BK_OK);
	}
	status = w->ahead != NULL ?
	    bk_readers_ahead_open(w->ahead, w->ledger_id, &w->reader) :
	    bk_reader_open_partial(c, w->ledger_id, w->password, &w->reader);
	w->opened_at = bk_now(c->env);
	return (status);
}

enum bk_status
bk_walk_open_ledger(struct bk_walk *w, int64_t ledger_id)
{
	enum bk_status status;
	bool listed;

	w->ledger_id = ledger_id;
	w->lacks_end = false;
	do {
		if ((status = open_reader(w)) == BK_OK &&
		    (status = bk_walk_examine_tail(w)) != BK_OK)
			bk_walk_close_ledger(w);
	} while (w->ops->retry(w->arg, status));
	listed = status == BK_OK && w->chain != NULL;
	w->expired =
	    listed && bk_restored_has_expired(w->chain, ledger_id, w->reader);
	if (w->expired) {
		bk_walk_close_ledger(w);
		return (BK_ENOLEDGER);
	}
	w->found_end = listed && bk_restored_find_end(w->reader);
	return (status);
}

enum bk_status
bk_walk_complete(struct bk_walk *w)
{
	enum bk_status status;

	if (!bk_reader_is_partial(w->reader))
		return (BK_OK);
	do
		status = bk_reader_complete(w->reader);
	while (w->ops->retry(w->arg, status));
	w->lacks_end = status != BK_OK;
	return (status);
}

void
bk_walk_close_ledger(struct bk_walk *w)
{
	bk_reader_free(w->reader);
	w->reader = NULL;
}

enum bk_status
bk_walk_open(struct bk_walk *w)
{
	enum bk_status status;

	if (w->name == NULL) {
		status = bk_walk_open_ledger(w, w->ledger_id);
		if (w->ahead != NULL)
			bk_walk_keep_ledger(w);
		bk_walk_close_ledger(w);
		return (status);
	}
	if (w->chain != NULL)
		return (BK_OK);
	do
		status =
		    bk_named_log_reader_open(w->client, w->name, &w->chain);
	while (w->ops->retry(w->arg, status));
	return (status);
}

void
bk_walk_close(struct bk_walk *w)
{
	bk_walk_close_ledger(w);
	drop_kept(w);
	bk_walk_expect(w, NULL, 0, false, 0);
	bk_named_log_reader_free(w->chain);
	w->chain = NULL;
}

enum bk_status
bk_walk_ledger_at(struct bk_walk *w, uint64_t index,
    struct bk_named_log_ledger *ledger)
{
	enum bk_status status;

	if (w->chain == NULL) {
		*ledger = (struct bk_named_log_ledger){0, w->ledger_id};
		return (index == 0 ? BK_OK : BK_ENOENTRY);
	}
	do
		status = bk_named_log_reader_at(w->chain, index, ledger);
	while (w->ops->retry(w->arg, status));
	return (status);
}

enum bk_status
bk_walk_next_ledger(struct bk_walk *w, uint64_t index,
    struct bk_named_log_ledger *ledger)
{
	const struct bk_chain *chain;
	enum bk_status status;

	do {
		status = bk_walk_ledger_at(w, index, ledger);
		if (w->chain == NULL)
			break;
		chain = bk_named_log_reader_chain(w->chain);
		if ((status == BK_OK ? ledger->position : chain->first) >
			index &&
		    !bk_log_is_whole_from(w->client->tree, w->chain, index))
			w->ops->truncated(w->arg);
		if (status != BK_ENOENTRY || bk_walk_is_stopped(w) ||
		    w->follow == BK_FOLLOW_NONE ||
		    (w->follow == BK_FOLLOW_WRITER &&
			chain->state != BK_CHAIN_WRITING))
			break;
		if (chain->state == BK_CHAIN_DELETED || chain->count < index)
			return (BK_ENONAME);
		bk_named_log_reader_wait(w->chain, w->ops->done, w->arg);
	} while ((status = w->ops->wait(w->arg)) == BK_OK);
	return (status);
}

/* Return ENOLEDGER if a ledger that is older than all those of the log may have
 * belonged to it, and ENOENTRY if not. */
static enum bk_status
explain_absence(struct bk_walk *w, int64_t ledger_id)
{
	const struct bk_chain *chain = bk_named_log_reader_chain(w->chain);
	struct bk_ledger_meta m;
	enum bk_status status;
	int32_t version;

	if (chain->first == 0)
		return (BK_ENOENTRY);
	status = bk_ledger_read(w->client->tree, ledger_id, BK_NO_WATCH, &m,
	    &version);
	if (status == BK_OK)
		status = bk_ledger_chain_id(&m) == chain->id ? BK_ENOLEDGER :
							       BK_ENOENTRY;
	bk_ledger_meta_fini(&m);
	return (status);
}

enum bk_status
bk_walk_locate(struct bk_walk *w, struct bk_entry_position at,
    struct bk_named_log_ledger *ledger)
{
	int64_t oldest = INT64_MAX;
	enum bk_status status;
	uint64_t index = 0;

	while ((status = bk_walk_ledger_at(w, index, ledger)) == BK_OK &&
	    ledger->ledger_id != at.ledger_id) {
		oldest = MIN(oldest, ledger->ledger_id);
		index = ledger->position + 1;
	}
	if (status == BK_ENOENTRY && w->chain != NULL && at.ledger_id < oldest)
		return (explain_absence(w, at.ledger_id));
	if (status == BK_OK)
		status = bk_walk_open_ledger(w, at.ledger_id);
	if (status == BK_OK && at.entry_id > bk_reader_lac(w->reader) + 1)
		status = bk_walk_complete(w);
	if (status == BK_OK &&
	    at.entry_id > bk_reader_last_stored(w->reader) + 1 &&
	    !bk_walk_end_is_lost(w))
		status = BK_ENOENTRY;
	bk_walk_close_ledger(w);
	return (status);
}
