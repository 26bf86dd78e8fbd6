/*
 * named_log.c - reads the settings, ledgers and current writer of a named log.
 */
#include "bk-ledger/common/ledger/named_log.h"

#include "base/xalloc.h"
#include "client/name/lock/writer_lock.h"

#include <bsd/string.h>
#include <stdio.h>
#include <stdlib.h>
#include <sysexits.h>

enum bk_status
named_log_chain(struct bk_runtime *s, const char *name, struct bk_chain *chain)
{
	struct bk_named_log_reader *r;
	enum bk_status status = bk_named_log_reader_open(&s->client, name, &r);

	if (status != BK_OK)
		return (status);
	*chain = *bk_named_log_reader_chain(r);
	bk_named_log_reader_free(r);
	return (BK_OK);
}

enum bk_status
named_log_list(struct bk_named_log_reader *r,
    struct bk_named_log_ledger **ledgers, size_t *n)
{
	struct bk_named_log_ledger at = {0};
	enum bk_status status = BK_OK;

	*ledgers = NULL;
	*n = 0;
	for (; status == BK_OK &&
	     (status = bk_named_log_reader_at(r, at.position, &at)) == BK_OK;
	     at.position++) {
		XARRAY_GROW(*ledgers, *n);
		(*ledgers)[(*n)++] = at;
	}
	if (status == BK_ENOENTRY)
		return (BK_OK);
	free(*ledgers);
	*ledgers = NULL;
	return (status);
}

enum bk_status
named_log_ledgers(struct bk_runtime *s, const char *name,
    struct bk_named_log_ledger **ledgers, size_t *n)
{
	struct bk_named_log_reader *r;
	enum bk_status status = bk_named_log_reader_open(&s->client, name, &r);

	*ledgers = NULL;
	*n = 0;
	if (status == BK_OK)
		status = named_log_list(r, ledgers, n);
	bk_named_log_reader_free(r);
	return (status);
}

enum bk_status
named_log_ledger_ids(struct bk_runtime *s, const char *name, int64_t **ids,
    size_t *n)
{
	struct bk_named_log_ledger *ledgers;
	enum bk_status status = named_log_ledgers(s, name, &ledgers, n);
	size_t i;

	*ids = NULL;
	if (status != BK_OK)
		return (status);
	*ids = xcalloc(*n + 1, sizeof(**ids));
	for (i = 0; i < *n; i++)
		(*ids)[i] = ledgers[i].ledger_id;
	free(ledgers);
	return (BK_OK);
}

const char *
named_log_state(const struct bk_chain *chain)
{
	return (chain->state == BK_CHAIN_WRITING ? "writing" : "ended");
}

struct bk_chain
named_log_settings(const struct bk_chain *c)
{
	return ((struct bk_chain){.state = BK_CHAIN_ENDED,
	    .ensemble_size = c->ensemble_size,
	    .write_quorum = c->write_quorum,
	    .ack_quorum = c->ack_quorum,
	    .allow_degraded = c->allow_degraded,
	    .is_lagged = c->is_lagged,
	    .keep_age_ms = c->keep_age_ms,
	    .keep_bytes = c->keep_bytes,
	    .keep_count = c->keep_count,
	    .roll_bytes = c->roll_bytes,
	    .roll_age_ms = c->roll_age_ms});
}

bool
named_log_has_writer(struct bk_runtime *s, const struct bk_chain *chain)
{
	struct bk_lock_holder holder;

	(void)bk_writer_lock_read(&s->tree, chain->id, BK_NO_WATCH, &holder);
	return (holder.is_alive);
}

void
named_log_lock_owner(struct bk_runtime *s, const struct bk_chain *chain,
    char out[LOCK_OWNER_TEXT])
{
	bk_lock_owner_text(chain->lock_owner, out);
	if (*out != '\0' && !named_log_has_writer(s, chain))
		(void)strlcat(out, ", gone", LOCK_OWNER_TEXT);
}

int
named_log_report_locked(const char *name, const char *lock_owner)
{
	char who[BK_LOCK_OWNER_TEXT];

	bk_lock_owner_text(lock_owner, who);
	return (bk_runtime_fail(BK_EHELD, "%s: %s", name, who));
}

int
named_log_check_chain_unlocked(struct bk_runtime *s, const char *name,
    const struct bk_chain *chain)
{
	struct bk_lock_holder holder;

	(void)bk_writer_lock_read(&s->tree, chain->id, BK_NO_WATCH, &holder);
	return (holder.exists && holder.is_alive ?
		named_log_report_locked(name, holder.owner) :
		EX_OK);
}

int
named_log_check_unlocked(struct bk_runtime *s, const char *name)
{
	struct bk_chain chain;
	enum bk_status status = named_log_chain(s, name, &chain);

	if (status != BK_OK)
		return (bk_runtime_fail(status, "%s", name));
	return (named_log_check_chain_unlocked(s, name, &chain));
}
