/* log_walk_entries.c - reads and follows the open ledger of a walk. */
#include "client/walk/log_walk.h"

#include "base/array.h"
#include "client/core/lost.h"
#include "client/name/previous_end.h"
#include "crypto/encrypt.h"

#include <sys/param.h>

static bool
got_probed(void *arg, const struct bk_read_entry *e)
{
	struct bk_walk *w = arg;

	w->probed_time = e->time_ms;
	return (true);
}

static bool
is_encrypted(const struct bk_walk *w)
{
	return (bk_ledger_meta_custom(bk_reader_meta(w->reader),
		    BK_ENCRYPT_MARK) != NULL);
}

static enum bk_status
probe(struct bk_walk *w, int64_t entry, struct bk_keyring *keyring)
{
	struct bk_read_options options = {.unconfirmed = true,
	    .bookie = w->bookie,
	    .keyring = keyring};
	enum bk_status status;

	do {
		bk_walk_announce(w, true);
		status = bk_reader_scan(w->reader, entry, entry, &options,
		    got_probed, w);
		bk_walk_announce(w, false);
	} while (w->ops->retry(w->arg, status));
	if (bk_reader_closed(w->reader) && entry > bk_reader_lac(w->reader))
		return (BK_ENOENTRY);
	return (status);
}

static enum bk_status
probe_once(struct bk_walk *w, int64_t entry)
{
	struct bk_probes *known = w->probes;
	enum bk_status status;

	for (size_t i = 0; i < known->n; i++) {
		if (known->items[i].at.ledger_id == w->ledger_id &&
		    known->items[i].at.entry_id == entry) {
			w->probed_time = known->items[i].time_ms;
			return (BK_OK);
		}
	}
	if ((status = probe(w, entry, NULL)) == BK_OK && w->is_early &&
	    BK_ARRAY_GROW(known->items, known->n) == 0)
		known->items[known->n++] =
		    (struct bk_probe){{w->ledger_id, entry}, w->probed_time};
	return (status);
}

/* An entry that cannot be decrypted must not fail a search that only passes it.
 * Its stored time counts only if the key is missing, as old keys may be. */
enum bk_status
bk_walk_probe(struct bk_walk *w, int64_t entry)
{
	enum bk_status status =
	    w->probes != NULL ? probe_once(w, entry) : probe(w, entry, NULL);

	if (status != BK_OK || w->keyring == NULL || !is_encrypted(w))
		return (status);
	status = probe(w, entry, w->keyring);
	if (status == BK_ECANCELED || status == BK_ENOMEM)
		return (status);
	if (status != BK_OK && status != BK_ENOKEY)
		w->probed_time = BK_TIME_UNKNOWN;
	return (BK_OK);
}

/* Unconfirmed entries are found by reading single entries. The distance between
 * these reads doubles until an entry is missing, and then halves. The search
 * therefore ends even if the writer keeps adding entries. */
enum bk_status
bk_walk_last(struct bk_walk *w, int64_t *last)
{
	enum bk_status status;
	bool overshot = false;

	*last = bk_reader_lac(w->reader);
	if (bk_reader_is_partial(w->reader))
		return (BK_OK);
	for (int64_t step = 1; w->unconfirmed && step > 0;
	     step = overshot ? step / 2 : step * 2) {
		if ((status = probe(w, *last + step, NULL)) == BK_OK)
			*last += step;
		else if (status == BK_ENOENTRY)
			overshot = true;
		else
			return (status);
	}
	return (BK_OK);
}

bool
bk_walk_end_is_lost(const struct bk_walk *w)
{
	return (bk_ledger_meta_custom(bk_reader_meta(w->reader),
		    BK_LOST_END_KEY) != NULL);
}

/* Check that the walk has keys if and only if the ledger is encrypted. Rejecting
 * an unencrypted ledger ensures that only entries from a writer that has the
 * key are delivered. */
static enum bk_status
check_encryption(const struct bk_walk *w)
{
	bool encrypted = is_encrypted(w);

	if (w->keyring != NULL)
		return (encrypted ? BK_OK : BK_EPLAIN);
	return (encrypted && !w->ciphertext ? BK_ESEALED : BK_OK);
}

enum bk_status
bk_walk_check_key(struct bk_walk *w)
{
	struct bk_read_options options = {.unconfirmed = true,
	    .keyring = w->keyring};
	enum bk_status status = probe(w, 0, NULL);

	if (status != BK_OK || (status = check_encryption(w)) != BK_OK ||
	    options.keyring == NULL)
		return (status);
	return (bk_reader_scan(w->reader, 0, 0, &options, got_probed, w));
}

/* `last` may be above the reader's LAC, if another reader has seen it confirmed. */
static enum bk_status
read_run(struct bk_walk *w, int64_t last)
{
	struct bk_read_options options = {.unconfirmed = true,
	    .bookie = w->bookie,
	    .keyring = w->keyring};
	enum bk_status status = check_encryption(w);

	return (
	    status == BK_OK ? w->ops->read(w->arg, last, &options) : status);
}

/* The end of the ledger is looked up on each call, because the ledger may have
 * been closed during the previous read. */
static bool
is_finished(const struct bk_walk *w, int64_t limit)
{
	return (bk_walk_is_stopped(w) || w->next > limit ||
	    (bk_reader_closed(w->reader) &&
		w->next > bk_reader_lac(w->reader)));
}

static enum bk_status
read_skipping_lost(struct bk_walk *w, int64_t last, const struct bk_runs *lost)
{
	enum bk_status status = BK_OK;
	size_t i = 0;

	while (status == BK_OK && !is_finished(w, last)) {
		if (i == lost->set.n) {
			status = read_run(w, last);
		} else if (w->next < bk_runs_at(lost, i).first) {
			status = read_run(w,
			    MIN(last, bk_runs_at(lost, i).first - 1));
		} else if (w->next > bk_runs_at(lost, i).last) {
			i++;
		} else {
			int64_t end = MIN(last, bk_runs_at(lost, i).last);

			w->ops->lost(w->arg, end);
			w->next = end + 1;
		}
	}
	return (status);
}

/* The list of lost entries is read again after a failure, because the failed
 * entry may have been declared lost in the meantime. */
enum bk_status
bk_walk_read_to(struct bk_walk *w, int64_t last)
{
	struct bk_runs lost = {0};
	enum bk_status status = BK_OK;

	do {
		if (bk_lost_read(bk_reader_meta(w->reader), &lost) != 0) {
			status = BK_ENOMEM;
			break;
		}
		if (status != BK_OK && !bk_runs_contain(&lost, w->next) &&
		    !w->ops->retry(w->arg, status))
			break;
	} while ((status = read_skipping_lost(w, last, &lost)) != BK_OK);
	bk_runs_fini(&lost);
	/* Beyond the last confirmed entry, a missing entry marks the end of the
	 * data and is not an error. */
	if (status == BK_ENOENTRY && w->unconfirmed &&
	    w->next > bk_reader_lac(w->reader))
		return (BK_OK);
	return (status);
}

static enum bk_status
read_available(struct bk_walk *w, int64_t limit)
{
	int64_t last;
	enum bk_status found = bk_walk_last(w, &last);
	enum bk_status status = bk_walk_read_to(w, MIN(last, limit));

	return (status != BK_OK || last >= limit ? status : found);
}

enum bk_status
bk_walk_read(struct bk_walk *w, int64_t limit)
{
	enum bk_status status = read_available(w, limit);

	if (status == BK_OK && bk_reader_is_partial(w->reader) &&
	    !is_finished(w, limit) && (status = bk_walk_complete(w)) == BK_OK)
		status = read_available(w, limit);
	return (status);
}

static bool
is_at_parked_end(const struct bk_walk *w)
{
	return (
	    w->next > bk_reader_lac(w->reader) && bk_reader_parked(w->reader));
}

/* A parked ledger can grow again, so the walk may end in it, but never moves past it. */
static bool
has_writer_ended(const struct bk_walk *w)
{
	if (w->follow != BK_FOLLOW_WRITER || !is_at_parked_end(w))
		return (false);
	return (w->chain == NULL ||
	    (bk_named_log_reader_chain(w->chain)->state != BK_CHAIN_WRITING &&
		bk_named_log_reader_last(w->chain) == w->ledger_id));
}

bool
bk_walk_expects_more(const struct bk_walk *w, int64_t limit)
{
	return (w->follow != BK_FOLLOW_NONE && !is_finished(w, limit) &&
	    !has_writer_ended(w));
}

struct log_wait {
	struct bk_reader *reader;
	enum bk_status status;
};

static void
on_log_changed(void *arg, enum bk_status status)
{
	struct log_wait *wait = arg;

	wait->status = status;
	bk_reader_wake(wait->reader);
}

/* Wait for the reader, or for the writer to end the log. The ledger's metadata is then
 * read again, because the writer may have claimed and parked it in between. */
static enum bk_status
await_ledger_or_log(struct bk_walk *w)
{
	struct log_wait wait = {w->reader, BK_OK};
	enum bk_status status;

	bk_named_log_reader_wait(w->chain, on_log_changed, &wait);
	status = w->ops->wait(w->arg);
	bk_named_log_reader_cancel(w->chain);
	if (status != BK_OK || (status = wait.status) != BK_OK)
		return (status);
	do
		status = bk_reader_refresh(w->reader);
	while (w->ops->retry(w->arg, status));
	return (status);
}

/* Return whether the deletion of the parked ledger may have truncated unread entries. If
 * the whole log was deleted, bk_walk_next_ledger() reports that instead. */
static bool
leaves_gap(const struct bk_walk *w)
{
	struct bk_named_log_reader *log;
	enum bk_status status =
	    bk_named_log_reader_open(w->client, w->name, &log);
	bool is_gap;

	if (status != BK_OK)
		return (status != BK_ENONAME);
	is_gap = bk_named_log_reader_chain(log)->id ==
		bk_named_log_reader_chain(w->chain)->id &&
	    !bk_log_starts_after(w->client->tree, log, w->ledger_id, w->next);
	bk_named_log_reader_free(log);
	return (is_gap);
}

enum bk_status
bk_walk_follow(struct bk_walk *w, int64_t limit)
{
	enum bk_status status = BK_OK;

	while (status == BK_OK && bk_walk_expects_more(w, limit)) {
		bool is_parked = w->chain != NULL && is_at_parked_end(w);

		bk_reader_wait(w->reader, w->next - 1, BK_FOREVER, w->ops->done,
		    w->arg);
		status = is_parked && w->follow == BK_FOLLOW_WRITER ?
		    await_ledger_or_log(w) :
		    w->ops->wait(w->arg);
		if (status == BK_ENOLEDGER && is_parked && !leaves_gap(w))
			return (BK_OK);
		if (status == BK_OK)
			status = bk_walk_read(w, limit);
	}
	return (status);
}
