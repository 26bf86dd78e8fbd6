/*
 * ledger.c - creates the ledgers of shards, and recognizes orphans: ledgers
 * that were created for a shard but are not part of its log.
 */
#include "hub-relay/persistence/ledger.h"

#include "meta/ledger/tree.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define MESSAGES_KEY "bk.messages"

struct bk_ledger_params
ledger_params(const struct bk_client *c)
{
	return ((struct bk_ledger_params){
	    .ledger_id = -1,
	    .ensemble_size = c->ensemble_size,
	    .write_quorum = c->write_quorum,
	    .ack_quorum = c->ack_quorum,
	    .allow_degraded = c->allow_degraded,
	    .digest = BK_DIGEST_CRC32C,
	});
}

int
ledger_bookies_needed(const struct bk_client *c)
{
	struct bk_ledger_params p = ledger_params(c);

	return (bk_ledger_params_needed(&p));
}

int
ledger_bookies_writable(const struct bk_client *c)
{
	const char *ids[BK_ENSEMBLE_MAX];

	return ((int)c->candidates.writable(c->candidates.arg, ids,
	    BK_ENSEMBLE_MAX));
}

enum bk_status
ledger_create(struct bk_client *c, const struct claim *claim, uint64_t messages,
    const struct bk_writer_events *events, void *arg, struct bk_writer **writer)
{
	const struct bk_shard *node = claim_at(claim);
	char shard_key[] = BK_SHARD_KEY, shard[12];
	char term_key[] = BK_TERM_KEY, term[BK_TERM_SIZE];
	char count_key[] = MESSAGES_KEY, count[24];
	struct bk_custom custom[] = {{shard_key, (uint8_t *)shard, 0},
	    {term_key, (uint8_t *)term, 0}, {count_key, (uint8_t *)count, 0}};
	struct bk_ledger_params p = ledger_params(c);

	p.custom = custom;
	p.ncustom = messages > 0 ? 3 : 2;
	custom[0].len = (size_t)snprintf(shard, sizeof(shard), "%" PRIu32,
	    claim_shard(claim));
	custom[1].len =
	    bk_shard_term_text(&node->terms[node->nterms - 1], term);
	custom[2].len =
	    (size_t)snprintf(count, sizeof(count), "%" PRIu64, messages);
	return (bk_writer_create(c, &p, events, arg, writer));
}

int64_t
ledger_messages(const struct bk_ledger_meta *m)
{
	return (bk_ledger_meta_number(m, MESSAGES_KEY));
}

int64_t
ledger_shard(const struct bk_ledger_meta *m)
{
	return (bk_ledger_meta_number(m, BK_SHARD_KEY));
}

bool
ledger_is_orphan(const struct claim *claim, int64_t ledger_id,
    const struct bk_ledger_meta *m)
{
	const struct bk_custom *term = bk_ledger_meta_custom(m, BK_TERM_KEY);
	const struct bk_shard *node = claim_at(claim);
	char text[BK_TERM_SIZE];

	for (size_t i = 0; i < node->nledgers; i++)
		if (node->ledgers[i].ledger_id == ledger_id)
			return (false);
	for (size_t i = 0; term != NULL && i + 1 < node->nterms; i++)
		if (bk_shard_term_text(&node->terms[i], text) == term->len &&
		    memcmp(text, term->value, term->len) == 0)
			return (true);
	return (false);
}
