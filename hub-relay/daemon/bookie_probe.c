/*
 * bookie_probe.c - probes the bookies with a request to sync a nonexistent
 * ledger to disk (BookKeeper's force request).
 *
 * The request causes no disk I/O. A bookie permits it only for clients that may
 * add entries, so the response shows whether the hub may write.
 */
#include "hub-relay/daemon/bookie_probe.h"

#include "base/log.h"

#define TIMEOUT (4 * BK_SECOND) /* timeout of one request */
/* Delay before all bookies are probed again. It exceeds TIMEOUT, so that the
 * previous probes have ended by then. */
#define RETRY_DELAY (5 * BK_SECOND)

static void
on_response(void *arg, const struct bk_response *resp)
{
	struct bookie_probe *b = arg;

	switch (resp->status) {
	case BK_EUNREACHABLE:
	case BK_ETIMEOUT:
	case BK_EPROTO:
	case BK_ETLS:
	case BK_ESASL:
	case BK_EACCESS:
		return;
	/* Any other status shows that the bookie is reachable and has not
	 * denied access. For example, older Apache bookies reject the probe as
	 * an unknown request. */
	default:
		break;
	}
	if (++b->nserving != b->hub->runtime->client.ack_quorum)
		return;
	bk_timer_stop(b->timer);
	b->serve(b->arg);
}

static void
probe_all(struct bookie_probe *b)
{
	const struct bk_request force = {.op = BK_OP_FORCE,
	    .ledger_id = INT64_MAX};
	const struct bk_registry *all = b->hub->runtime->registry;
	struct bk_env *env = b->hub->runtime->env;
	struct bk_peer *peer;
	size_t i;

	b->nserving = 0;
	for (i = 0; i < bk_registry_count(all); i++) {
		peer = env->ops->peer(env, bk_registry_at(all, i)->id);
		if (peer != NULL)
			(void)env->ops->send(env, peer, &force, TIMEOUT,
			    on_response, b);
	}
	bk_timer_set(b->timer, RETRY_DELAY);
}

static void
on_retry(void *arg)
{
	struct bookie_probe *b = arg;

	if (!b->warned)
		bk_log(BK_LOG_WARNING,
		    "this hub cannot store messages yet: too few bookies "
		    "accept its requests");
	b->warned = true;
	probe_all(b);
}

int
bookie_probe_start(struct bookie_probe *b, struct hub *hub,
    void (*serve)(void *arg), void *arg)
{
	*b = (struct bookie_probe){.hub = hub, .serve = serve, .arg = arg};
	b->timer = bk_timer_new(hub->runtime->loop, on_retry, b);
	if (b->timer == NULL)
		return (-1);
	probe_all(b);
	return (0);
}

void
bookie_probe_fini(struct bookie_probe *b)
{
	bk_timer_free(b->timer);
}
