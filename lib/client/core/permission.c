/* permission.c - sends a permission query and evaluates the responses. */
#include "client/core/permission.h"

#include "client/core/error_rank.h"
#include "env/fiber.h"
#include "meta/chain/chain.h"

#include <assert.h>

struct member {
	struct query *query;
	uint64_t ticket; /* pending request, or 0 */
};

struct query {
	const struct bk_permission_config *config;
	/* bit masks of the bookies that have agreed and that have not refused */
	uint64_t agreed, possible;
	enum bk_status refusal;
	bool timed_out;
	int pending;
	struct bk_event decided;
	struct member members[BK_ENSEMBLE_MAX];
};

static bool
is_enough(const struct query *q, uint64_t bookies)
{
	return (__builtin_popcountll(bookies) >= q->config->needed &&
	    (q->config->fence == NULL ||
		bk_quorum_covered(q->config->fence, bookies)));
}

static enum bk_status
verdict(const struct query *q)
{
	if (is_enough(q, q->agreed))
		return (BK_OK);
	if (q->refusal != BK_OK)
		return (q->refusal);
	return (q->agreed == 0 && q->timed_out ? BK_ETIMEOUT : BK_EUNREACHABLE);
}

/* Any response but a refusal counts as agreement. A bookie with a failed disk
 * or without the extension may respond with an error that says nothing about
 * this client's rights. */
static void
on_response(void *arg, const struct bk_response *resp)
{
	struct member *m = arg;
	struct query *q = m->query;
	uint64_t bit = UINT64_C(1) << (m - q->members);

	assert(m->ticket != 0 && q->pending > 0);
	m->ticket = 0;
	if (bk_error_is_refusal(resp->status)) {
		q->refusal = resp->status;
		q->possible &= ~bit;
	} else if (resp->status == BK_ETIMEOUT) {
		q->timed_out = true;
	} else if (resp->status != BK_EUNREACHABLE) {
		q->agreed |= bit;
	}
	if (--q->pending == 0 || is_enough(q, q->agreed) ||
	    !is_enough(q, q->possible))
		bk_event_signal(&q->decided);
}

enum bk_status
bk_permission_ask(struct bk_client *c,
    const struct bk_permission_config *config)
{
	const struct bk_request req = {.op = BK_OP_BOOKIE_INFO,
	    .version = 3,
	    .intent = config->intent,
	    .name = config->name};
	struct query q = {.config = config};
	struct bk_env *env = c->env;
	enum bk_status status = BK_OK;

	assert(config->nbookies <= BK_ENSEMBLE_MAX);
	for (int i = 0; i < config->nbookies; i++) {
		struct bk_peer *peer = env->ops->peer(env, config->bookies[i]);
		struct member *m = &q.members[i];

		m->query = &q;
		if (peer != NULL)
			m->ticket = env->ops->send(env, peer, &req,
			    c->request_timeout, on_response, m);
		q.pending += m->ticket != 0;
		q.possible |= UINT64_C(1) << i;
	}
	if (q.pending > 0)
		status = bk_event_wait(env, &q.decided, BK_FOREVER);
	for (int i = 0; i < config->nbookies; i++)
		bk_env_cancel(env, &q.members[i].ticket);
	if (config->agreed != NULL)
		*config->agreed = q.agreed;
	return (status == BK_OK ? verdict(&q) : status);
}

struct bk_permission_config
bk_permission_for_ledger(const struct bk_ledger_meta *m, enum bk_intent intent)
{
	return ((struct bk_permission_config){.intent = intent,
	    .name = bk_ledger_log_name(m),
	    .bookies =
		(const char *const *)m->fragments[m->nfragments - 1].bookies,
	    .nbookies = m->ensemble_size,
	    .needed = 1});
}
