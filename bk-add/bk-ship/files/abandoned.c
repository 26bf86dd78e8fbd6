/*
 * abandoned.c - ends a log with one compare-and-set, instead of opening and closing it.
 *
 * The writer lock is not taken, so a writer that starts meanwhile is never refused. Taking
 * the lock changes the version of the chain, and the compare-and-set here then fails.
 */
#include "bk-add/bk-ship/files/abandoned.h"

#include "client/ledger/parked.h"
#include "client/ledger/recovery/recover.h"
#include "client/name/lock/lock_probe.h"

static enum bk_status
close_ledger(struct bk_runtime *s, int64_t id,
    const struct bk_password *password)
{
	struct bk_ledger_meta m;
	enum bk_status status =
	    bk_ledger_read(&s->tree, id, BK_NO_WATCH, &m, NULL);

	if (status == BK_OK && m.state != BK_LEDGER_CLOSED &&
	    !bk_parked_get(&m, NULL))
		status = bk_recover(&s->client, id, password, NULL, NULL);
	bk_ledger_meta_fini(&m);
	return (status == BK_ENOLEDGER ? BK_OK : status);
}

/* A running process may have lost the lock only because its session has expired. */
static bool
is_abandoned(const struct bk_chain_snapshot *at,
    const struct bk_lock_probe *probe)
{
	return (at->version == probe->chain_version &&
	    at->chain.state == BK_CHAIN_WRITING && at->chain.count > 0 &&
	    !bk_lock_owner_running(at->chain.lock_owner));
}

enum bk_status
abandoned_end(struct bk_runtime *s, const char *name,
    const struct bk_password *password)
{
	struct bk_chain_snapshot at, next;
	struct bk_lock_probe probe;
	enum bk_status status =
	    bk_lock_probe(&s->tree, name, BK_NO_WATCH, &probe);

	if (status != BK_OK || probe.chain_id == -1 ||
	    probe.lock != BK_LOCK_FREE)
		return (status);
	status = bk_chain_read(&s->tree, probe.chain_id, BK_NO_WATCH, &at);
	if (status == BK_OK && is_abandoned(&at, &probe) &&
	    (status = close_ledger(s, bk_chain_last_ledger(&at), password)) ==
		BK_OK) {
		next = at;
		next.chain.epoch++;
		next.chain.state = BK_CHAIN_ENDED;
		next.chain.lock_owner[0] = '\0';
		status = bk_chain_commit(&s->tree, &at, &next, NULL, 0);
	}
	return (status == BK_EVERSION || status == BK_ENONODE ? BK_OK : status);
}
