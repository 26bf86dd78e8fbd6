/* store.c - opens the gate's own handle of the metadata store. */
#include "bk-bookied/bk-gate/gate.h"
#include "meta/gate/gate_presence.h"

#include <errno.h>
#include <sysexits.h>
#include <unistd.h>

#define ATTACH_RETRY (200 * BK_MS)

static void
on_renewed(void *gate)
{
	gate_sessions_check_host(gate);
}

static void
on_failed(void *arg, enum bk_status status)
{
	struct gate *gate = arg;

	gate->exit_status = bk_status_exit(status);
	bk_loop_stop(gate->loop);
}

static int
open_embedded(struct gate *gate, const char *address)
{
	const struct bk_runtime_config config = {.loop = gate->loop,
	    .cluster = bk_common.cluster,
	    .bookies = true,
	    .own_thread = true};
	enum bk_status status = bk_runtime_open(&config, &gate->runtime);

	if (status != BK_OK)
		return (bk_status_exit(status));
	gate->runtime->renewed = on_renewed;
	gate->runtime->failed = on_failed;
	gate->runtime->arg = gate;
	gate->store = gate->runtime->meta;
	gate->lock = bk_gate_presence_lock(gate->store->dir, address);
	if (gate->lock != -1)
		return (EX_OK);
	if (errno == EAGAIN) {
		bk_log(BK_LOG_ERROR,
		    "another gate already serves this metadata store");
		return (EX_TEMPFAIL);
	}
	bk_log(BK_LOG_ERROR, "%s/%s: %s", gate->store->dir, BK_GATE_FILE,
	    strerror(errno));
	return (EX_CANTCREAT);
}

static void
on_zookeeper_state(void *arg, enum bk_meta_state state, enum bk_status status,
    const char *reason)
{
	struct gate *gate = arg;

	gate->host = status == BK_OK ? bk_meta_session(gate->store) : 0;
	if (status == BK_OK)
		bk_log(BK_LOG_INFO, "metadata store: connected");
	else
		bk_log(state == BK_META_FAILED ? BK_LOG_ERROR : BK_LOG_WARNING,
		    "metadata store: %s", reason);
	if (state == BK_META_FAILED)
		on_failed(gate, status);
}

/* The rules need the list of bookies, which exists once the cluster does. */
static void
attach(void *arg)
{
	struct gate *gate = arg;
	struct bk_tree tree = {.meta = gate->store, .root = GATE_ROOT};

	while ((bk_tree_open(&tree, NULL) != BK_OK ||
		   bk_runtime_attach(gate->loop, &tree, false,
		       &gate->runtime) != BK_OK) &&
	    bk_sleep(gate->store->env, ATTACH_RETRY) == BK_OK)
		continue;
}

/* This does not wait, because the gate must answer probes without a quorum. */
static int
open_zookeeper(struct gate *gate)
{
	const struct bk_meta_config config = {.connect_timeout = BK_FOREVER,
	    .auth_file = bk_common.auth_file,
	    .accepts_any_cluster = true};
	const char *why = bk_status_text(BK_ENOMEM);
	enum bk_status status = BK_OK;

	gate->store = bk_meta_open(gate->loop, &gate->uri, &config,
	    on_zookeeper_state, gate, &status, &why);
	if (gate->store != NULL &&
	    (status = bk_fiber_start(gate->store->env, &gate->attacher, attach,
		 gate)) == BK_OK)
		return (EX_OK);
	bk_log(BK_LOG_ERROR, "cluster %s: %s", bk_common.cluster, why);
	return (bk_status_exit(status));
}

int
gate_store_open(struct gate *gate, const char *address)
{
	const char *why = bk_status_text(BK_ENOMEM);

	if ((gate->loop = bk_loop_new()) == NULL ||
	    bk_cluster_uri_parse(bk_common.cluster, &gate->uri, &why) == -1) {
		bk_log(BK_LOG_ERROR, "%s", why);
		return (EX_OSERR);
	}
	gate->is_embedded = gate->uri.kind == BK_CLUSTER_LOCAL;
	return (gate->is_embedded ? open_embedded(gate, address) :
				    open_zookeeper(gate));
}

/* Closing an embedded store ends the gate's session, and with it those of the clients. The
 * lock lasts until then, so that no write follows the start of the next gate. */
void
gate_store_close(struct gate *gate)
{
	bk_fiber_cancel(&gate->attacher);
	bk_runtime_close(gate->runtime);
	if (!gate->is_embedded)
		bk_meta_close(gate->store);
	gate_sessions_free(gate);
	bk_loop_free(gate->loop);
	bk_cluster_uri_fini(&gate->uri);
	if (gate->lock != -1)
		(void)close(gate->lock);
}
