/*
 * runtime_bookies.c - connects a runtime to the bookie registry, resolves the
 * addresses of bookies, and starts local bookies.
 */
#include "base/file/own_file.h"
#include "base/log/log.h"
#include "config/keys/trust_config.h"
#include "config/opt/config_table.h"
#include "config/opt/profile.h"
#include "connect/activate.h"
#include "connect/runtime_impl.h"
#include "loop/rpc/rpc.h"
#include "meta/ledger/tree.h"
#include "meta/store/node.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>

#define LOCAL_TIMEOUT BK_SECOND
#define REGISTRY_POLL (5 * BK_MS)
/* Timeout for connecting to a bookie. It is shorter than the default request
 * timeout, so that the cause of a failed connection is known before its
 * requests fail. */
#define CONNECT_TIMEOUT (4 * BK_SECOND)
/* In a cluster of up to this many bookies, a log probably uses most of them. */
#define SMALL_CLUSTER 8

static size_t
list_writable(void *arg, const char **ids, size_t max)
{
	struct bk_runtime_impl *in = arg;
	size_t n = 0;

	if (in->s.registry == NULL)
		return (0);
	for (size_t i = 0; i < bk_registry_count(in->s.registry); i++) {
		const struct bk_bookie_info *b =
		    bk_registry_at(in->s.registry, i);

		if (b->writable && !b->readonly && n < max)
			ids[n++] = b->id;
	}
	return (n);
}

/* Return a bookie's registration, or NULL. */
static const struct bk_bookie_info *
find_bookie(const struct bk_runtime_impl *in, const char *id)
{
	return (in->s.registry != NULL ? bk_registry_find(in->s.registry, id) :
					 NULL);
}

static bool
is_known(void *arg, const char *id)
{
	return (find_bookie(arg, id) != NULL);
}

static const char *
rack_of(void *arg, const char *id)
{
	const struct bk_runtime_impl *in = arg;

	return (in->s.registry != NULL ? bk_registry_rack(in->s.registry, id) :
					 NULL);
}

static size_t
machine_of(void *arg, const char *id)
{
	const struct bk_runtime_impl *in = arg;

	return (in->s.registry != NULL ?
		bk_registry_machine(in->s.registry, id) :
		0);
}

static int64_t
free_space_of(void *arg, const char *id)
{
	const struct bk_bookie_info *b = find_bookie(arg, id);

	return (b != NULL && b->service != NULL ? b->service->free_space : 0);
}

/* Return whether the directory of the embedded metadata store was removed or
 * replaced. The bookies' paths may then belong to a new cluster, which uses the
 * same ledger ids for other ledgers. */
static bool
is_replaced(const struct bk_runtime_impl *in)
{
	return (in->store_dir != -1 &&
	    bk_own_file_at(in->store_dir, AT_FDCWD, in->uri.dir) == 0);
}

/* A client of a gate may run a cluster of its own, whose bookie has a socket at the same
 * path as the server's. It must therefore use TCP. */
static const struct bk_endpoint *
endpoint_for(const struct bk_runtime_impl *in,
    const struct bk_service_info *service)
{
	if (!in->s.meta->serves_embedded && !in->s.meta->append_only)
		return (bk_service_endpoint(service));
	for (size_t i = 0; i < service->nendpoints; i++)
		if (strcmp(service->endpoints[i].protocol, "bookie-rpc") == 0)
			return (&service->endpoints[i]);
	return (NULL);
}

static int
resolve(void *arg, const char *id, struct bk_target *target)
{
	const struct bk_bookie_info *b = find_bookie(arg, id);
	const struct bk_endpoint *e = NULL;

	if (b != NULL && b->service != NULL)
		e = endpoint_for(arg, b->service);
	if (e == NULL || is_replaced(arg))
		return (-1);
	target->kind = strcmp(e->protocol, "bookie-unix") == 0 ?
	    BK_TARGET_UNIX :
	    BK_TARGET_TCP;
	target->host = e->host;
	target->port = e->port;
	return (0);
}

void
bk_runtime_retry_bookies(struct bk_runtime *s)
{
	for (size_t i = 0; i < bk_registry_count(s->registry); i++)
		bk_rpc_reset_backoff(s->env,
		    bk_registry_at(s->registry, i)->id);
	bk_client_bookies_changed(&s->client);
}

/* Return the default quorums. The valid settings of a gate's server replace the built-in
 * ones. */
static struct bk_ledger_params
default_quorum(const struct bk_runtime_impl *in)
{
	const struct bk_meta *m = in->s.meta;
	int copies = in->has_one_bookie ? 1 : 2;
	struct bk_runtime built_in = {.client = {.ensemble_size = copies,
					  .write_quorum = copies,
					  .ack_quorum = copies}};
	struct bk_ledger_params p = {.ensemble_size = (int)m->ensemble,
	    .write_quorum = (int)m->write_quorum,
	    .ack_quorum = (int)m->ack_quorum};

	if (!in->s.local && !m->serves_embedded) {
		built_in.client = (struct bk_client){.allow_degraded = true};
		bk_client_defaults(&built_in.client);
	}
	bk_runtime_quorum(&built_in, &p);
	if (bk_ledger_params_check(&p) != BK_OK) {
		p = (struct bk_ledger_params){0};
		bk_runtime_quorum(&built_in, &p);
	}
	return (p);
}

/* Give the client the default quorums if they have changed, and return whether they have. */
static bool
update_quorum(struct bk_runtime_impl *in)
{
	struct bk_ledger_params p = default_quorum(in), old = in->defaults;
	struct bk_client *c = &in->s.client;

	if (p.ensemble_size == old.ensemble_size &&
	    p.write_quorum == old.write_quorum &&
	    p.ack_quorum == old.ack_quorum &&
	    p.allow_degraded == old.allow_degraded)
		return (false);
	in->defaults = p;
	c->ensemble_size = p.ensemble_size;
	c->write_quorum = p.write_quorum;
	c->ack_quorum = p.ack_quorum;
	c->allow_degraded = p.allow_degraded;
	return (true);
}

static void
on_change(void *arg)
{
	struct bk_runtime_impl *in = arg;

	if (in->s.env == NULL)
		return;
	if (in->has_one_bookie && bk_registry_count(in->s.registry) > 1) {
		in->has_one_bookie = false;
		(void)update_quorum(in);
	}
	bk_runtime_retry_bookies(&in->s);
	if (in->s.bookies_changed != NULL)
		in->s.bookies_changed(in->s.arg);
}

void
bk_runtime_reconnected(struct bk_runtime_impl *in)
{
	if (in->s.env != NULL && update_quorum(in) && in->s.registry != NULL)
		on_change(in);
}

/* Functions that start the local bookies. */

static void
started(void *arg, enum bk_status status)
{
	struct bk_runtime_impl *in = arg;

	in->starter = NULL;
	bk_event_complete(&in->started, status);
}

/* Start the missing local bookies. A writer calls this repeatedly while it has
 * too few bookies. */
static void
need(void *arg)
{
	struct bk_runtime_impl *in = arg;

	if (in->starter == NULL && !in->is_stopping && !is_replaced(in))
		in->starter =
		    bk_starter_new(in->s.loop, &in->local, started, in);
}

void
bk_runtime_stop_starting(struct bk_runtime *s)
{
	struct bk_runtime_impl *in = bk_runtime_of(s);

	in->is_stopping = true;
	bk_starter_free(in->starter);
	in->starter = NULL;
}

enum bk_status
bk_runtime_restart_bookies(struct bk_runtime *s)
{
	struct bk_runtime_impl *in = bk_runtime_of(s);

	if (s->demand)
		need(in);
	if (in->starter == NULL)
		return (BK_EUNREACHABLE);
	/* Discard the result of an earlier start, for which nothing waited. */
	in->started.occurred = false;
	return (bk_event_wait(bk_loop_env(s->loop), &in->started, BK_FOREVER));
}

static int
count_up(const struct bk_runtime_impl *in)
{
	int n = 0;

	for (int i = 1; i <= BK_LOCAL_BOOKIES; i++)
		n += bk_local_is_up(&in->local, i);
	return (n);
}

static enum bk_status
start_missing(struct bk_runtime_impl *in)
{
	int up = count_up(in);

	if (up == BK_LOCAL_BOOKIES || (up > 0 && !in->config.need_all))
		return (BK_OK);
	if (in->local.is_new)
		bk_log(BK_LOG_WARNING,
		    "no cluster is configured; using %d local bookies, "
		    "which keep all replicas on one disk (in the "
		    "directory %s)",
		    BK_LOCAL_BOOKIES, in->local.dir);
	return (bk_runtime_restart_bookies(&in->s));
}

void
bk_runtime_revive_bookies(struct bk_runtime *s)
{
	struct bk_runtime_impl *in = bk_runtime_of(s);
	struct bk_env *env = bk_loop_env(s->loop);
	int64_t outer;
	size_t up;

	if (count_up(in) == BK_LOCAL_BOOKIES ||
	    bk_runtime_restart_bookies(s) != BK_OK)
		return;
	up = (size_t)count_up(in);
	outer = bk_fiber_limit(env, bk_runtime_step_limit(in));
	while (bk_registry_count(s->registry) < up &&
	    bk_sleep(env, REGISTRY_POLL) == BK_OK)
		continue;
	bk_fiber_unlimit(outer);
}

static void
on_listed(void *arg, enum bk_status status)
{
	struct bk_runtime_impl *in = arg;

	bk_event_complete(&in->listed, status);
}

void
bk_runtime_watch_bookies(struct bk_runtime_impl *in)
{
	in->s.registry = bk_registry_new(&in->s.tree, on_listed, on_change, in);
	if (in->s.registry != NULL && !in->s.local)
		bk_registry_watch_racks(in->s.registry);
}

static enum bk_status
list_bookies(struct bk_runtime_impl *in)
{
	struct bk_env *env = in->s.meta->env;
	enum bk_status status;
	int64_t outer;

	if (in->s.registry == NULL)
		bk_runtime_watch_bookies(in);
	outer = bk_fiber_limit(env, bk_runtime_step_limit(in));
	status = in->s.registry == NULL ?
	    BK_ENOMEM :
	    bk_event_wait(env, &in->listed, BK_FOREVER);
	bk_fiber_unlimit(outer);
	if (status != BK_OK)
		bk_log(BK_LOG_ERROR, "cannot list the bookies: %s",
		    bk_status_brief(status));
	return (status);
}

/* Return whether a local bookie is registered with a socket that does not exist.
 * If `must_listen` is true, it must also listen in the state directory. */
static bool
has_displaced_bookie(const struct bk_runtime_impl *in, bool must_listen)
{
	char name[16];

	for (int i = 1; i <= BK_LOCAL_BOOKIES; i++) {
		const struct bk_bookie_info *b =
		    find_bookie(in, bk_local_name(i, name));

		if (b != NULL && b->service != NULL &&
		    bk_service_endpoint(b->service) == NULL &&
		    (!must_listen || bk_local_is_up(&in->local, i)))
			return (true);
	}
	return (false);
}

/* If the state directory was moved while its bookies were running, they notice
 * that and exit within seconds. Wait for them, and start new ones. */
static void
replace_displaced(struct bk_runtime_impl *in)
{
	struct bk_env *env = bk_loop_env(in->s.loop);
	int64_t outer;

	if (!has_displaced_bookie(in, true))
		return;
	outer = bk_fiber_limit(env, bk_runtime_step_limit(in));
	while (has_displaced_bookie(in, false) &&
	    bk_sleep(env, REGISTRY_POLL) == BK_OK)
		continue;
	bk_fiber_unlimit(outer);
	bk_runtime_revive_bookies(&in->s);
}

enum bk_status
bk_runtime_open_bookies(struct bk_runtime_impl *in)
{
	bool needs = in->config.need_all || in->config.need_any;
	enum bk_status status = BK_OK;

	if (in->s.demand && needs)
		status = start_missing(in);
	if (status == BK_OK)
		status = list_bookies(in);
	if (status == BK_OK && needs && in->s.demand)
		replace_displaced(in);
	if (status == BK_OK && needs)
		bk_activate_bookie(bk_loop_env(in->s.loop), in->config.cluster,
		    in->s.registry);
	return (status);
}

/* Return whether the configuration file describes the embedded cluster and its
 * bookie, and no second bookie has joined. Cookies are counted, because a bookie
 * that is merely down must not lower the number of copies. */
static bool
has_one_bookie(const struct bk_runtime_impl *in)
{
	char path[BK_PATH_MAX + 1];
	struct bk_node_stat stat = {0};
	enum bk_status status;

	if (bk_config_cluster(in->config.cluster) == NULL ||
	    !bk_config_has_bookie())
		return (false);
	bk_tree_path(&in->s.tree, path, "/cookies");
	status = bk_node_exists(in->s.meta, path, BK_NO_WATCH, &stat);
	return (
	    status == BK_ENONODE || (status == BK_OK && stat.nchildren <= 1));
}

/* Connect to the bookies while the program reads the metadata of its log. */
static void
connect_early(const struct bk_runtime_impl *in)
{
	size_t n = bk_registry_count(in->s.registry);

	for (size_t i = 0; n <= SMALL_CLUSTER && i < n; i++)
		bk_rpc_connect(in->s.env,
		    bk_registry_at(in->s.registry, i)->id);
}

enum bk_status
bk_runtime_open_client(struct bk_runtime_impl *in)
{
	struct bk_rpc_config rpc = {
	    .version = in->config.wire_version,
	    .connect_timeout = CONNECT_TIMEOUT,
	    .max_frame = (size_t)bk_profile()->common->max_frame,
	};
	struct bk_client *c = &in->s.client;

	if (bk_trust_config_open(&rpc.trust) == -1)
		return (BK_ECONFIG);
	in->s.env = bk_rpc_new(in->s.loop, &rpc, resolve, in);
	if (in->s.env == NULL) {
		bk_log(BK_LOG_ERROR, "%s", strerror(errno));
		return (BK_ESYS);
	}
	c->env = in->s.env;
	c->candidates.arg = in;
	c->candidates.writable = list_writable;
	c->candidates.known = is_known;
	c->candidates.rack = rack_of;
	c->candidates.machine = machine_of;
	c->candidates.free_space = free_space_of;
	if (in->s.demand && in->config.need_all)
		c->candidates.need = need;
	if (in->s.local) {
		c->request_timeout = LOCAL_TIMEOUT;
		in->has_one_bookie = has_one_bookie(in);
	} else if (in->s.meta->serves_embedded) {
		in->has_one_bookie = in->s.meta->nbookies <= 1;
	}
	(void)update_quorum(in);
	c->has_identity = rpc.trust != NULL &&
	    (bk_trust_has_key(rpc.trust) || bk_trust_tls(rpc.trust) != NULL);
	c->embedded = in->s.local;
	c->asks_permission = !in->s.demand;
	c->window_entries = in->config.window_entries;
	c->window_bytes = in->config.window_bytes;
	c->uncompressed = bk_common_uncompressed();
	c->wire_version = in->config.wire_version;
	bk_client_defaults(c);
	if (in->config.first_log != NULL && !in->s.local)
		connect_early(in);
	return (BK_OK);
}

void
bk_runtime_close_bookies(struct bk_runtime_impl *in)
{
	bk_starter_free(in->starter);
	in->starter = NULL;
	bk_registry_free(in->s.registry);
	in->s.registry = NULL;
}
