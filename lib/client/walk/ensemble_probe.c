/* ensemble_probe.c - sends a small request to each bookie of an ensemble. */
#include "client/walk/ensemble_probe.h"

void
bk_ensemble_probe_cancel(struct bk_ensemble_probe *p)
{
	while (p->sent > 0)
		bk_env_cancel(p->client->env, &p->tickets[--p->sent]);
	p->failed = 0;
}

static void
on_response(void *arg, const struct bk_response *response)
{
	struct bk_ensemble_probe *p = arg;
	enum bk_status status =
	    bk_is_outage(response->status) ? response->status : BK_OK;

	if (status != BK_OK && ++p->failed < p->sent)
		return;
	bk_ensemble_probe_cancel(p);
	p->done(p->arg, status);
}

void
bk_ensemble_probe_send(struct bk_ensemble_probe *p,
    const struct bk_ledger_meta *m)
{
	static const struct bk_request request = {.op = BK_OP_BOOKIE_INFO,
	    .version = 3};
	const struct bk_fragment *last = &m->fragments[m->nfragments - 1];
	struct bk_env *env = p->client->env;

	if (p->sent > 0 || p->client->wire_version == 2)
		return;
	for (int i = 0; i < m->ensemble_size; i++) {
		struct bk_peer *peer = env->ops->peer(env, last->bookies[i]);

		if (peer == NULL)
			continue;
		p->tickets[p->sent] = env->ops->send(env, peer, &request,
		    p->client->request_timeout, on_response, p);
		p->sent += p->tickets[p->sent] != 0;
	}
}
