/*
 * ledger_repair_await.c - gets an open ledger closed without fencing its writer.
 *
 * A writer that is killed during a rollover can leave an open ledger that its log or shard
 * does not end with. The next writer never closes that ledger, so it is recovered here.
 */
#include "bk-ledger/repair/copy/ledger_repair_impl.h"

#include "client/ledger/recovery/recover.h"
#include "env/fiber.h"
#include "meta/chain/chain.h"
#include "meta/hub/hub_tree.h"

#include <string.h>

#define POLL_INTERVAL (250 * BK_MS)

static enum bk_status
read_state(const struct ledger_repair *r, enum bk_ledger_state *state)
{
	struct bk_ledger_meta m;
	enum bk_status status =
	    bk_ledger_read(r->c->tree, r->ledger_id, BK_NO_WATCH, &m, NULL);

	*state = m.state;
	bk_ledger_meta_fini(&m);
	return (status);
}

/* A hub writes only to the ledgers of its current term. */
static bool
is_of_other_term(const struct ledger_repair *r)
{
	const struct bk_ledger_meta *m = &r->found->meta;
	const struct bk_custom *term = bk_ledger_meta_custom(m, BK_TERM_KEY);
	int64_t number = bk_ledger_meta_number(m, BK_SHARD_KEY);
	char current[BK_TERM_SIZE] = "";
	struct bk_shard shard;
	size_t len = 0;

	if (term == NULL || number < 0 ||
	    bk_shard_read(r->c->tree, (uint32_t)number, &shard, NULL) != BK_OK)
		return (false);
	if (shard.nterms > 0)
		len =
		    bk_shard_term_text(&shard.terms[shard.nterms - 1], current);
	bk_shard_fini(&shard);
	return (len > 0 &&
	    (len != term->len || memcmp(current, term->value, len) != 0));
}

/* Return whether the ledger's log has grown since the previous call, and now ends with
 * another ledger. A writer creates one ledger at a time, so it will never use this one.
 * *count is the log's number of ledgers, and UINT64_MAX before the first call. */
static bool
is_passed_over(struct ledger_repair *r, uint64_t *count)
{
	int64_t chain_id = bk_ledger_chain_id(&r->found->meta);
	struct bk_chain_snapshot at;
	bool has_grown;

	if (chain_id < 0 ||
	    bk_chain_read(r->c->tree, chain_id, BK_NO_WATCH, &at) != BK_OK)
		return (false);
	has_grown = at.chain.count > *count;
	*count = at.chain.count;
	/* Appending a ledger clears the request, even if it was meant for that ledger. */
	if (has_grown)
		r->writer_notified = false;
	return (has_grown && bk_chain_last_ledger(&at) != r->ledger_id);
}

/* More copies are not urgent enough to fence a writer, so the ledger is recovered only
 * if its writer is known to be gone. */
enum bk_status
ledger_repair_await_close(struct ledger_repair *r)
{
	int64_t deadline = bk_now(r->c->env) + r->options.grace;
	enum bk_ledger_state state = r->found->meta.state;
	uint64_t count = UINT64_MAX;
	enum bk_status status;

	while (state != BK_LEDGER_CLOSED) {
		enum ledger_writer writer =
		    is_of_other_term(r) || is_passed_over(r, &count) ?
		    LEDGER_WRITER_GONE :
		    ledger_repair_notify_writer(r);

		if (writer == LEDGER_WRITER_GONE)
			return (
			    bk_recover(r->c, r->ledger_id, NULL, NULL, NULL));
		if (writer == LEDGER_WRITER_UNKNOWN ||
		    bk_now(r->c->env) > deadline + POLL_INTERVAL)
			return (BK_ENOTCLOSED);
		if ((status = bk_sleep(r->c->env, POLL_INTERVAL)) != BK_OK ||
		    (status = read_state(r, &state)) != BK_OK)
			return (status);
	}
	return (BK_OK);
}
