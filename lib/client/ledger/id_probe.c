/*
 * id_probe.c - checks that a new ledger's id is unused, by reading the last
 * entry of that ledger from each bookie of its ensemble.
 *
 * After ZooKeeper is restored from a backup, its ledger id counter may be too
 * low until the bookies reconnect and correct it. A new ledger may then get the
 * id of an old one. The bookies would reject conflicting adds, but readers
 * would still see the old ledger's entries.
 *
 * A ledger creation is cancelled by closing the metadata store. The probe uses
 * bk_meta_pause() as its timer, so that it is cancelled too. The last timer
 * callback frees the probe.
 */
#include "client/ledger/id_probe.h"

#include <stdlib.h>

/* Interval between checks for responses from the bookies. One response is
 * enough to end the wait at the next check, so a stalled bookie barely delays
 * ledger creation. */
#define TICK (200 * BK_MS)
#define TICKS_MAX 15

struct probe {
	struct bk_client *c;
	bk_done_cb *cb; /* NULL once the result is reported */
	void *arg;
	int sent, received, ticks;
	uint64_t tickets[BK_ENSEMBLE_MAX];
};

static void
report(struct probe *p, enum bk_status status)
{
	bk_done_cb *cb = p->cb;

	if (cb == NULL)
		return;
	p->cb = NULL;
	for (int i = 0; i < p->sent; i++)
		p->c->env->ops->cancel(p->c->env, p->tickets[i]);
	cb(p->arg, status);
}

static void
on_response(void *arg, const struct bk_response *resp)
{
	struct probe *p = arg;

	if (resp->status == BK_OK)
		report(p, BK_EEXIST);
	else if (++p->received == p->sent)
		report(p, BK_OK);
}

static void
on_tick(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct probe *p = arg;

	(void)reply;
	if (status == BK_OK && p->cb != NULL && p->received == 0 &&
	    ++p->ticks < TICKS_MAX) {
		bk_meta_pause(p->c->tree->meta, TICK, on_tick, p);
		return;
	}
	report(p, status);
	free(p);
}

void
bk_id_probe(struct bk_client *c, int64_t ledger_id,
    const struct bk_ledger_meta *m, bk_done_cb *cb, void *arg)
{
	struct bk_request req = {
	    .op = BK_OP_READ,
	    .version = (uint8_t)c->wire_version,
	    .ledger_id = ledger_id,
	    .entry_id = -1,
	};
	struct probe *p = malloc(sizeof(*p));
	struct bk_peer *peer;

	if (p == NULL) {
		cb(arg, BK_ENOMEM);
		return;
	}
	*p = (struct probe){.c = c, .cb = cb, .arg = arg};
	for (int i = 0; i < m->ensemble_size; i++) {
		peer = c->env->ops->peer(c->env, m->fragments[0].bookies[i]);
		if (peer == NULL)
			continue;
		p->tickets[p->sent] = c->env->ops->send(c->env, peer, &req,
		    c->add_timeout, on_response, p);
		if (p->tickets[p->sent] != 0)
			p->sent++;
	}
	bk_meta_pause(c->tree->meta, TICK, on_tick, p);
}
