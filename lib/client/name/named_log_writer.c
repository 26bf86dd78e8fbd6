/*
 * named_log_writer.c - writes to a named log, and rolls over to a new ledger
 * when the current one reaches its size or age limit.
 *
 * Opening takes four steps, and a crash after any of them is safe:
 *
 * - Step 1 acquires the writer lock.
 * - Step 2 recovers the last ledger if it is open. If that ledger is encrypted
 *   and the caller has no key, the open fails instead, so that a forgotten key
 *   does not lead to plaintext entries.
 * - Step 3 creates a ledger whose metadata refers to the chain.
 * - Step 4 appends the ledger to the chain, in a transaction that checks that
 *   the ledger's metadata is unchanged.
 *
 * Adds are accepted only after step 4. A rollover closes the ledger and repeats
 * steps 3 and 4. After a takeover, the old writer's step 4 fails, and the new
 * writer's step 2 fences the old writer's ledger.
 *
 * Each time a ledger is appended, the log's retention policy is applied in the
 * background.
 */
#include "client/name/named_log.h"

#include "base/pin.h"
#include "client/core/placement.h"
#include "client/ledger/recover.h"
#include "client/name/named_log_params.h"
#include "client/name/writer_lock.h"
#include "crypto/encrypt.h"
#include "meta/ledger/tree_call.h"

#include <bsd/string.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum step {
	OPENING, /* acquiring the lock and recovering the last ledger */
	ROLLING, /* closing a full ledger, or creating and appending one */
	PAUSED,  /* too few bookies for a new ledger; the next add retries */
	WRITING,
	CLOSING,
	FAILED,
	CLOSED,
};

struct bk_named_log_writer {
	struct bk_client *client;
	enum step step;
	char name[BK_NAME_MAX + 1];
	struct bk_named_log_params
	    /* points into the `name` and `password` fields of this struct */
	    params;
	uint8_t *password;

	struct bk_named_log_events events;
	void *arg;
	bk_named_log_writer_cb *opened; /* callback of the pending open */
	void *opened_arg;
	bk_done_cb *closed; /* callback of the pending close */
	void *closed_arg;
	/* the error that failed the writer, or the result of closing it */
	enum bk_status status;

	struct bk_writer_lock *lock;
	struct bk_recovery *recovery;
	struct bk_writer *writer; /* writer of the current ledger */
	int64_t ledger_bytes;     /* payload added to the current ledger */
	/* metadata of the log's last closed ledger, if has_previous is true */
	struct bk_ledger_meta previous;
	bool has_previous;
	/* true if the caller requested a rollover after describe() was last
	 * called */
	bool outdated;
	/* starts a new ledger when the current one is too old */
	struct bk_timer *age;
	/* true if an add was refused and waits for the next ledger */
	bool add_waits;
	bool trimming; /* the retention policy is being applied */
	/* true if the retention policy must be applied again, because a ledger
	 * was appended meanwhile */
	bool trim_again;
	/* keeps the struct allocated while uncancellable operations are
	 * pending */
	struct bk_pins pins;
};

static void create_ledger(struct bk_named_log_writer *w);
static void close_now(struct bk_named_log_writer *w);
static void report_closed(struct bk_named_log_writer *w);
static void roll(struct bk_named_log_writer *w);
static void trim(struct bk_named_log_writer *w);

static const struct bk_env_ops *
env(struct bk_named_log_writer *w)
{
	return (w->client->env->ops);
}

static void
opening_failed(struct bk_named_log_writer *w, enum bk_status status,
    const char *lock_owner)
{
	bk_named_log_writer_cb *opened = w->opened;

	w->step = FAILED;
	w->opened = NULL;
	opened(w->opened_arg, status, lock_owner, NULL);
	bk_named_log_writer_free(w);
}

static void
on_open_aborted(void *arg, enum bk_status status)
{
	struct bk_named_log_writer *w = arg;

	(void)status;
	opening_failed(w, w->status, NULL);
}

/*
 * Fail bk_named_log_writer_open() and release the writer lock. Acquiring the
 * lock cleared the flag that says that no more entries will come. If the flag
 * was set before, set it again, so that readers do not wait. If the metadata
 * store is unreachable, do not try to release the lock, because that would only
 * time out.
 */
static void
abort_open(struct bk_named_log_writer *w, enum bk_status status)
{
	if (bk_response_lost(status)) {
		opening_failed(w, status, NULL);
		return;
	}
	w->step = FAILED;
	w->status = status;
	bk_writer_lock_release(w->lock, bk_writer_lock_found_ended(w->lock),
	    on_open_aborted, w);
}

/* Stop the writer with an error. The error goes to the open or close callback
 * if one is pending, and otherwise to failed(). */
static void
fail(struct bk_named_log_writer *w, enum bk_status status)
{
	if (w->step == FAILED || w->step == CLOSED)
		return;
	if (w->opened != NULL) {
		abort_open(w, status);
		return;
	}
	w->step = FAILED;
	w->status = status;
	env(w)->timer_stop(w->age);
	if (w->closed != NULL)
		close_now(w);
	else
		w->events.failed(w->arg, status);
}

/* The functions below delete expired ledgers. After an error, the writer tries
 * again when it starts the next ledger. */

static void
trimmed(void *arg, enum bk_status status)
{
	struct bk_named_log_writer *w = arg;

	w->trimming = false;
	if (!bk_unpin(&w->pins, w))
		return;
	if (status == BK_OK && w->trim_again)
		trim(w);
	if (!w->trimming && w->step == CLOSED && w->closed != NULL)
		report_closed(w);
}

static void
on_retention_computed(void *arg, enum bk_status status, uint64_t position)
{
	struct bk_named_log_writer *w = arg;

	if (status == BK_OK && !w->pins.freed &&
	    position > bk_writer_lock_chain(w->lock)->chain.first)
		bk_named_log_truncate(w->client, w->name, position, trimmed, w);
	else
		trimmed(w, status);
}

static void
trim(struct bk_named_log_writer *w)
{
	const struct bk_chain *c = &bk_writer_lock_chain(w->lock)->chain;

	if (c->keep_age_ms == 0 && c->keep_bytes == 0 && c->keep_count == 0)
		return;
	w->trim_again = w->trimming;
	if (w->trimming)
		return;
	w->trimming = true;
	bk_pin(&w->pins);
	bk_named_log_find_expired(w->client, w->name, NULL, false,
	    on_retention_computed, w);
}

/* The new ledger has been appended to the log's list of ledgers, so entries may
 * now be added to it. */

static void
appended(void *arg, enum bk_status status)
{
	struct bk_named_log_writer *w = arg;
	bk_named_log_writer_cb *opened = w->opened;

	if (status != BK_OK) {
		fail(w, status);
		return;
	}
	w->step = WRITING;
	w->ledger_bytes = 0;
	w->add_waits = false;
	if (w->params.roll_age > 0)
		env(w)->timer_set(w->age, w->params.roll_age);
	w->opened = NULL;
	trim(w);
	if (opened != NULL)
		opened(w->opened_arg, BK_OK, NULL, w);
	else if (w->closed != NULL)
		close_now(w);
	else if (w->outdated)
		roll(w);
	else
		w->events.writable(w->arg);
}

/* The functions below create a ledger and forward its writer's callbacks. */

static void
writer_acked(void *arg, int64_t last_entry)
{
	struct bk_named_log_writer *w = arg;

	w->events.acked(w->arg, bk_writer_ledger(w->writer), last_entry);
}

static void
writer_writable(void *arg)
{
	struct bk_named_log_writer *w = arg;

	if (w->step == WRITING)
		w->events.writable(w->arg);
}

/* Ignore the error while the ledger is being closed, because the callback of
 * bk_writer_close() gets the same error. */
static void
writer_failed(void *arg, enum bk_status status)
{
	struct bk_named_log_writer *w = arg;

	if (w->step == WRITING)
		fail(w, status);
}

static void
writer_replaced(void *arg, const char *lost, const char *spare, int64_t entry)
{
	struct bk_named_log_writer *w = arg;

	if (w->events.replaced != NULL)
		w->events.replaced(w->arg, lost, spare, entry);
}

static const struct bk_writer_events writer_events = {
    .acked = writer_acked,
    .writable = writer_writable,
    .failed = writer_failed,
    .replaced = writer_replaced,
};

/* Create a ledger again after an outdated one was deleted. If the deletion
 * failed, compaction deletes that ledger, because no log lists it. */
static void
on_outdated_removed(void *arg, enum bk_status status)
{
	struct bk_named_log_writer *w = arg;

	(void)status;
	if (bk_unpin(&w->pins, w))
		create_ledger(w);
}

static void
ledger_created(void *arg, enum bk_status status, struct bk_writer *writer)
{
	struct bk_named_log_writer *w = arg;
	int32_t version;

	if (!bk_unpin(&w->pins, w)) {
		bk_writer_free(writer);
		return;
	}
	if (status == BK_ENOTENOUGH && w->opened == NULL && !w->add_waits) {
		w->step = PAUSED;
		if (w->closed != NULL)
			close_now(w);
		return;
	}
	if (status != BK_OK) {
		fail(w, status);
		return;
	}
	if (w->outdated) {
		int64_t id = bk_writer_ledger(writer);

		bk_writer_free(writer);
		bk_pin(&w->pins);
		bk_ledger_remove(w->client->tree, id, on_outdated_removed, w);
		return;
	}
	w->writer = writer;
	(void)bk_writer_meta(writer, &version);
	bk_writer_lock_append(w->lock, bk_writer_ledger(writer), version,
	    appended, w);
}

/* Set the custom metadata of the next ledger in `m`. */
static enum bk_status
describe(struct bk_named_log_writer *w, struct bk_ledger_meta *m)
{
	enum bk_status status = BK_OK;
	char id[24];

	w->outdated = false;
	if (w->events.describe != NULL)
		status = w->events.describe(w->arg,
		    w->has_previous ? &w->previous : NULL, m);
	(void)snprintf(id, sizeof(id), "%lld",
	    (long long)bk_writer_lock_chain_id(w->lock));
	if (bk_ledger_meta_set_custom(m, BK_CHAIN_KEY, id, strlen(id)) != 0 ||
	    bk_ledger_meta_set_custom(m, BK_NAME_KEY, w->name,
		strlen(w->name)) != 0)
		return (BK_ENOMEM);
	return (status);
}

static void
create_ledger(struct bk_named_log_writer *w)
{
	struct bk_ledger_params p = w->params.ledger;
	struct bk_ledger_meta m;
	enum bk_status status;

	w->step = ROLLING;
	bk_ledger_meta_init(&m);
	if ((status = describe(w, &m)) == BK_OK) {
		p.custom = m.custom;
		p.ncustom = m.ncustom;
		bk_pin(&w->pins);
		bk_writer_create(w->client, &p, &writer_events, w,
		    ledger_created, w);
	} else {
		fail(w, status);
	}
	bk_ledger_meta_fini(&m);
}

/* Create the ledger that follows the closed ledger with the metadata `m`. */
static void
create_successor(struct bk_named_log_writer *w, const struct bk_ledger_meta *m)
{
	bk_ledger_meta_fini(&w->previous);
	w->has_previous = bk_ledger_meta_copy(&w->previous, m) == 0;
	bk_writer_free(w->writer);
	w->writer = NULL;
	if (w->has_previous)
		create_ledger(w);
	else
		fail(w, BK_ENOMEM);
}

/* The functions below recover the last ledger, which the previous writer may
 * have left open. */

static void
read_last_ledger(struct bk_named_log_writer *w, bk_ledger_meta_cb *cb)
{
	const struct bk_chain_page *page =
	    &bk_writer_lock_chain(w->lock)->last_page;

	bk_pin(&w->pins);
	bk_ledger_read(w->client->tree, page->ledgers[page->n - 1], BK_NO_WATCH,
	    cb, w);
}

static void
on_recovered_read(void *arg, enum bk_status status,
    const struct bk_ledger_meta *m, int32_t version)
{
	struct bk_named_log_writer *w = arg;

	(void)version;
	if (!bk_unpin(&w->pins, w))
		return;
	if (status == BK_OK)
		create_successor(w, m);
	else if (status == BK_ENOLEDGER)
		create_ledger(w);
	else
		fail(w, status);
}

static void
recovered(void *arg, enum bk_status status, int64_t last_entry, int64_t length)
{
	struct bk_named_log_writer *w = arg;

	(void)last_entry;
	(void)length;
	w->recovery = NULL;
	/* A ledger that was deleted manually needs no recovery. */
	if (status != BK_OK && status != BK_ENOLEDGER)
		fail(w, status);
	else
		read_last_ledger(w, on_recovered_read);
}

static void
recover(struct bk_named_log_writer *w)
{
	const struct bk_chain_page *page =
	    &bk_writer_lock_chain(w->lock)->last_page;

	w->recovery = bk_recover(w->client, page->ledgers[page->n - 1],
	    &w->params.ledger.password, recovered, w);
	if (w->recovery == NULL)
		fail(w, BK_ENOMEM);
}

static void
on_last_ledger_read(void *arg, enum bk_status status,
    const struct bk_ledger_meta *m, int32_t version)
{
	struct bk_named_log_writer *w = arg;

	(void)version;
	if (!bk_unpin(&w->pins, w))
		return;
	if (status == BK_OK &&
	    bk_ledger_meta_custom(m, BK_ENCRYPT_MARK) != NULL)
		status = BK_ESEALED;
	if (status != BK_OK && status != BK_ENOLEDGER)
		fail(w, status);
	else
		recover(w);
}

/* Check that enough bookies are writable for a new ledger. This runs before the
 * log is created or locked, so that a failure changes nothing. */
static enum bk_status
check_enough_bookies(void *arg, const struct bk_chain *c)
{
	const struct bk_named_log_writer *w = arg;
	struct bk_named_log_params p = w->params;

	bk_named_log_params_merge(&p, c, w->client);
	return (bk_placement_check_writable(w->client, p.ledger.ensemble_size));
}

/* Receive the result of acquiring the writer lock. On success, recover the
 * log's last ledger, if there is one, and then create a new ledger. */
static void
on_lock_acquired(void *arg, enum bk_status status, const char *lock_owner)
{
	struct bk_named_log_writer *w = arg;
	const struct bk_chain_snapshot *at;

	if (status != BK_OK) {
		opening_failed(w, status, lock_owner);
		return;
	}
	at = bk_writer_lock_chain(w->lock);
	bk_named_log_params_merge(&w->params, &at->chain, w->client);
	if (at->chain.count == at->chain.first || at->last_page.n == 0) {
		create_ledger(w);
		return;
	}
	if (w->params.ledger.keyring != NULL)
		recover(w);
	else
		read_last_ledger(w, on_last_ledger_read);
}

/* The functions below roll over: they close the current ledger and start a new
 * one. */

static void
rolled(void *arg, enum bk_status status)
{
	struct bk_named_log_writer *w = arg;

	if (status == BK_OK)
		create_successor(w, bk_writer_meta(w->writer, NULL));
	else
		fail(w, status);
}

static void
roll(struct bk_named_log_writer *w)
{
	w->step = ROLLING;
	env(w)->timer_stop(w->age);
	bk_writer_close(w->writer, rolled, w);
}

static void
on_roll_timer(void *arg)
{
	struct bk_named_log_writer *w = arg;

	/* In the ROLLING step, this timer retries a ledger creation that failed
	 * for lack of bookies. bk_named_log_writer_add() sets the timer instead
	 * of retrying directly, so that no callback runs inside that
	 * function. */
	if (w->step == ROLLING) {
		create_ledger(w);
		return;
	}
	if (w->step != WRITING)
		return;
	if (bk_writer_pushed(w->writer) < 0)
		/* The ledger is empty, so do not roll over. Restart the age
		 * timer instead. */
		env(w)->timer_set(w->age, w->params.roll_age);
	else
		roll(w);
}

void
bk_named_log_writer_roll(struct bk_named_log_writer *w)
{
	w->outdated = true;
	if (w->step == WRITING)
		roll(w);
}

/* The functions below close the writer. */

static void
report_closed(struct bk_named_log_writer *w)
{
	bk_done_cb *closed = w->closed;

	w->closed = NULL;
	closed(w->closed_arg, w->status);
}

/* Mark the writer as closed and run the close callback. If expired ledgers are
 * being deleted, the callback waits for that, unless the metadata store is
 * unreachable. */
static void
finish_close(void *arg, enum bk_status status)
{
	struct bk_named_log_writer *w = arg;

	w->step = CLOSED;
	if (w->status == BK_OK)
		w->status = status;
	if (!w->trimming || bk_response_lost(w->status))
		report_closed(w);
}

static void
ledger_closed(void *arg, enum bk_status status)
{
	struct bk_named_log_writer *w = arg;

	/* If the metadata store timed out, releasing the lock would time out
	 * too, so skip that. The lock is released when the metadata store
	 * session ends. */
	if (bk_response_lost(status)) {
		finish_close(w, status);
		return;
	}
	w->status = status;
	bk_writer_lock_release(w->lock, status == BK_OK, finish_close, w);
}

/* Close the current ledger and release the writer lock. No rollover may be in
 * progress. A failed writer only releases the lock, so that the next writer
 * need not wait for this process to exit. */
static void
close_now(struct bk_named_log_writer *w)
{
	bool failed = w->step == FAILED;

	w->step = CLOSING;
	env(w)->timer_stop(w->age);
	if (failed || w->writer == NULL)
		bk_writer_lock_release(w->lock, !failed, finish_close, w);
	else
		bk_writer_close(w->writer, ledger_closed, w);
}

void
bk_named_log_writer_close(struct bk_named_log_writer *w, bk_done_cb *cb,
    void *arg)
{
	w->closed = cb;
	w->closed_arg = arg;
	if (w->step == WRITING || w->step == PAUSED || w->step == FAILED)
		close_now(w);
}

/* The functions below open a writer, add entries and free the writer. */

static int
copy_params(struct bk_named_log_writer *w,
    const struct bk_named_log_params *params)
{
	const struct bk_password *password = &params->ledger.password;

	w->params = *params;
	w->params.ledger.custom = NULL;
	w->params.ledger.ncustom = 0;
	w->params.ledger.ledger_id = -1;
	(void)strlcpy(w->name, params->name, sizeof(w->name));
	w->params.name = w->name;
	if (password->len == 0)
		return (0);
	if ((w->password = malloc(password->len)) == NULL)
		return (-1);
	memcpy(w->password, password->data, password->len);
	w->params.ledger.password.data = w->password;
	return (0);
}

static int
begin(struct bk_named_log_writer *w, const struct bk_named_log_params *params)
{
	struct bk_chain settings;

	w->age = env(w)->timer_new(w->client->env, on_roll_timer, w);
	if (w->age == NULL || copy_params(w, params) != 0)
		return (-1);
	settings = bk_named_log_params_chain(&w->params);
	w->lock = bk_writer_lock_open(w->client, w->name, &settings,
	    params->fence, check_enough_bookies, on_lock_acquired, w);
	return (w->lock == NULL ? -1 : 0);
}

struct bk_named_log_writer *
bk_named_log_writer_open(struct bk_client *c,
    const struct bk_named_log_params *params,
    const struct bk_named_log_events *events, void *arg,
    bk_named_log_writer_cb *cb, void *cb_arg)
{
	struct bk_named_log_writer *w;

	if (!bk_named_log_valid(params->name)) {
		cb(cb_arg, BK_EINVAL, NULL, NULL);
		return (NULL);
	}
	if ((w = calloc(1, sizeof(*w))) == NULL) {
		cb(cb_arg, BK_ENOMEM, NULL, NULL);
		return (NULL);
	}
	w->client = c;
	bk_ledger_meta_init(&w->previous);
	w->events = *events;
	w->arg = arg;
	w->opened = cb;
	w->opened_arg = cb_arg;
	if (begin(w, params) != 0) {
		bk_named_log_writer_free(w);
		cb(cb_arg, BK_ENOMEM, NULL, NULL);
		return (NULL);
	}
	return (w);
}

int
bk_named_log_writer_add(struct bk_named_log_writer *w, const void *payload,
    size_t len, int64_t *ledger_id, int64_t *entry_id)
{
	if (w->step != WRITING) {
		w->add_waits = true;
		if (w->step == PAUSED) {
			w->step = ROLLING;
			env(w)->timer_set(w->age, 0);
		}
		errno = w->step == ROLLING ? EAGAIN : EPIPE;
		return (-1);
	}
	if (bk_writer_add(w->writer, payload, len, entry_id) != 0)
		return (-1);
	*ledger_id = bk_writer_ledger(w->writer);
	w->ledger_bytes += (int64_t)len;
	if (w->params.roll_bytes > 0 && w->ledger_bytes >= w->params.roll_bytes)
		roll(w);
	return (0);
}

void
bk_named_log_writer_free(struct bk_named_log_writer *w)
{
	if (w == NULL)
		return;
	bk_writer_lock_free(w->lock);
	bk_recover_abort(w->recovery);
	bk_writer_free(w->writer);
	bk_env_timer_free(w->client->env, w->age);
	bk_ledger_meta_fini(&w->previous);
	free(w->password);
	bk_free_when_unpinned(&w->pins, w);
}
