/*
 * register.c - registers this hub in the list of hubs, and frees the ownership
 * state.
 *
 * The registration is an ephemeral node, which disappears with the metadata
 * session and is created again in the next one. Its name is the hub's random
 * id. If the node already exists, this hub must have created it, so the
 * registration counts as successful.
 */
#include "base/log/log.h"
#include "hub-relay/ownership/ownership_impl.h"

#include <assert.h>
#include <stdlib.h>

#define PAUSE (200 * BK_MS)

static void
log_no_memory(const struct ownership *o)
{
	bk_log(BK_LOG_ERROR,
	    "hub %s: cannot register in the metadata store: out of memory",
	    o->self.id);
}

static void
register_hub(void *arg)
{
	struct ownership *o = arg;
	char path[BK_PATH_MAX + 1];
	struct bk_buf text = {0};
	enum bk_status status;

	/* If encoding fails, the hub registers with empty data. Empty
	 * registrations are left out of the list of hubs. This hub then notices
	 * that it is not listed, and registers again. */
	if (bk_hub_info_encode(&o->self, &text) == -1)
		log_no_memory(o);
	(void)bk_hub_path(o->tree, o->self.id, path);
	do
		status = bk_node_create_path(o->tree->meta, path,
		    bk_buf_content(&text), BK_NODE_EPHEMERAL, NULL);
	while (status != BK_OK && status != BK_EEXIST &&
	    (status = bk_node_pause(o->tree->meta, PAUSE)) == BK_OK);
	bk_buf_fini(&text);
	if (status != BK_OK && status != BK_EEXIST)
		return;
	o->registered = true;
	ownership_decide_all(o);
}

/* Until it is registered again, the hub takes no shard, because the other hubs would
 * take it away at once. */
void
ownership_register(struct ownership *o)
{
	o->registered = false;
	if (o->registrar == NULL && o->left == NULL &&
	    bk_fiber_start(o->hub->runtime->env, &o->registrar, register_hub,
		o) != BK_OK)
		log_no_memory(o);
}

static void
unregister_hub(void *arg)
{
	struct ownership *o = arg;
	char path[BK_PATH_MAX + 1];
	enum bk_status status;

	(void)bk_hub_path(o->tree, o->self.id, path);
	status = bk_node_remove(o->tree->meta, path, BK_ANY_VERSION);
	if (status != BK_ECANCELED)
		o->left(o->left_arg, status == BK_ENONODE ? BK_OK : status);
}

void
ownership_unregister(struct ownership *o)
{
	assert(o->left != NULL);
	if (!o->unregistering)
		o->unregistering =
		    bk_fiber_start(o->hub->runtime->env, &o->registrar,
			unregister_hub, o) == BK_OK;
}

void
ownership_free(struct ownership *o)
{
	uint32_t i;

	if (o == NULL)
		return;
	bk_fiber_cancel(&o->registrar);
	bk_fiber_cancel(&o->prober);
	bk_fiber_cancel(&o->orphans.fiber);
	bk_fiber_cancel(&o->store_clock.fiber);
	for (i = 0; i < READERS_MAX; i++)
		bk_fiber_cancel(&o->readers[i]);
	for (i = 0; i < o->hub->region.nshards; i++)
		slot_drop(&o->slots[i]);
	bk_hub_list_free(o->list);
	peers_free(o->peers);
	ping_responder_stop(&o->pings);
	bookie_probe_free(o->bookies);
	bk_meta_unwatch(o->tree->meta, ownership_on_request, o);
	bk_timer_free(o->reread_timer);
	bk_timer_free(o->timer);
	free(o);
}
