/* named_log_params.c - merges a writer's parameters with a log's settings. */
#include "client/name/named_log_params.h"

#include <string.h>

void
bk_named_log_params_merge(struct bk_named_log_params *p,
    const struct bk_chain *c, const struct bk_client *client)
{
	struct bk_ledger_params *l = &p->ledger;

	if (l->ensemble_size == 0) {
		l->ensemble_size = c->ensemble_size;
		l->write_quorum = c->write_quorum;
		l->ack_quorum = c->ack_quorum;
	}
	if (l->ensemble_size == 0) {
		l->ensemble_size = client->ensemble_size;
		l->write_quorum = client->write_quorum;
		l->ack_quorum = client->ack_quorum;
	}
	if (p->roll_bytes == 0)
		p->roll_bytes = c->roll_bytes;
	if (p->roll_age == 0)
		p->roll_age = c->roll_age_ms * BK_MS;
}

struct bk_chain
bk_named_log_params_chain(const struct bk_named_log_params *p)
{
	struct bk_chain c;

	memset(&c, 0, sizeof(c));
	c.state = BK_CHAIN_WRITING;
	c.ensemble_size = p->ledger.ensemble_size;
	c.write_quorum = p->ledger.write_quorum;
	c.ack_quorum = p->ledger.ack_quorum;
	c.roll_bytes = p->roll_bytes;
	c.roll_age_ms = p->roll_age / BK_MS;
	return (c);
}
