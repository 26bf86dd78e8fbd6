/*
 * revocation.c - ends the sessions of revoked keys, so that their locks are free at once.
 *
 * With ZooKeeper, each gate also ends the sessions of which it has no record, because the
 * gate that served them may be down or may have restarted.
 */
#include "bk-bookied/bk-gate/gate.h"
#include "meta/gate/gate_owner.h"
#include "meta/store/meta_queue.h"

#include "base/xalloc.h"

#define RETRY_DELAY (500 * BK_MS)
/* If closing a resumed session fails, it expires after this time. */
#define RESUMED_TIMEOUT (4 * BK_SECOND)

struct search {
	struct gate *gate;
	bool has_found;
};

static void
on_link_state(void *event, enum bk_meta_state state, enum bk_status status,
    const char *reason)
{
	(void)reason;
	if (state != BK_META_CONNECTING)
		bk_event_complete(event, status);
}

static void
on_ended(void *event, enum bk_status status, const struct bk_meta_reply *reply)
{
	(void)reply;
	bk_event_complete(event, status);
}

/* Resume a session and close it. The next search shows whether that has worked. */
static void
end_in_zookeeper(struct gate *gate, struct bk_zk_link *zk)
{
	const struct bk_meta_config config = {.link = zk,
	    .session_timeout = RESUMED_TIMEOUT,
	    .connect_timeout = BK_FOREVER};
	struct bk_env *env = gate->store->env;
	struct bk_event step = {};
	struct bk_meta_call *call;
	enum bk_status status;
	const char *why;
	struct bk_meta *link = bk_meta_open(gate->loop, &gate->uri, &config,
	    on_link_state, &step, &status, &why);

	if (link != NULL &&
	    bk_event_wait(env, &step, RESUMED_TIMEOUT) == BK_OK) {
		call = xnonnull(bk_meta_call_new(BK_META_CALL_END_GUEST, "/",
		    (struct bk_bytes){}, on_ended, &step));
		bk_meta_queue_submit(link, call);
		(void)bk_event_wait(env, &step, RESUMED_TIMEOUT);
	}
	bk_meta_close(link);
}

static enum bk_status
end_if_revoked(void *arg, const struct bk_gate_owner *owner)
{
	struct search *s = arg;
	struct bk_zk_link zk = {.via = s->gate->store,
	    .session = owner->session};
	char path[BK_PATH_MAX + 1];
	enum bk_status status;
	struct bk_node node;

	if (!gate_is_revoked(s->gate, owner->key))
		return (BK_OK);
	bk_gate_owner_path(GATE_ROOT, owner, path);
	status = bk_node_get(s->gate->store, path, BK_NO_WATCH, &node);
	if (status == BK_OK && node.data.len == sizeof(zk.password)) {
		s->has_found = true;
		memcpy(zk.password, node.data.data, sizeof(zk.password));
		end_in_zookeeper(s->gate, &zk);
	}
	bk_node_fini(&node);
	return (status == BK_ENONODE ? BK_OK : status);
}

/* Return whether no session of a revoked key was left. */
static bool
end_sessions(struct gate *gate)
{
	struct search s = {.gate = gate};

	gate_sessions_end_revoked(gate);
	return (gate->is_embedded ||
	    (bk_gate_owners_each(gate->store, GATE_ROOT, end_if_revoked, &s) ==
		    BK_OK &&
		!s.has_found));
}

static void
run(void *arg)
{
	struct gate *gate = arg;
	int64_t pause = BK_FOREVER;

	while (bk_event_wait(gate->store->env, &gate->keys_changed, pause) !=
	    BK_ECANCELED)
		pause = end_sessions(gate) ? BK_FOREVER : RETRY_DELAY;
}

static void
on_keys_changed(void *arg)
{
	bk_event_signal(&((struct gate *)arg)->keys_changed);
}

int
gate_revocations_start(struct gate *gate)
{
	bk_trust_watch(gate->conns.trust, &gate->keys_watch, on_keys_changed,
	    gate);
	return (bk_fiber_start(gate->store->env, &gate->revoker, run, gate) ==
		    BK_OK ?
		0 :
		-1);
}

void
gate_revocations_stop(struct gate *gate)
{
	bk_trust_unwatch(&gate->keys_watch);
	bk_fiber_cancel(&gate->revoker);
}
