/*
 * membership.c - connects to the metadata store and maintains the registration.
 *
 * The bookie keeps serving while the connection is down. If the session
 * expires, the metadata client opens a new one and the bookie registers again.
 * Only a permanent failure, such as rejected credentials, stops the bookie.
 */
#include "bk-bookied/cluster/session/membership.h"
#include "base/file/path.h"
#include "base/log/log.h"
#include "base/xalloc.h"
#include "connect/cluster.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

/* A change of the free space is advertised if it exceeds both of these fractions. */
#define CHANGE_OF_FREE 8
#define CHANGE_OF_TOTAL 100

struct membership {
	struct membership_config config;
	struct bk_cluster_uri uri;
	struct bk_cluster cluster;
	char *instance;
	int64_t lost; /* Monotonic time of the disconnect; 0 if connected. */
	struct bk_registration *registration;
	struct bk_service_info info; /* What the registration advertises. */
	bool stays; /* The registration remains after the session ends. */
	/* Startup blocks on this until the first attempt to register the bookie
	 * has ended. */
	struct bk_event registered;
	bool was_registered; /* The first registration attempt has ended. */
};

static void
on_connected(struct membership *s)
{
	if (s->lost != 0)
		bk_log(BK_LOG_INFO,
		    "metadata store: reconnected after %" PRId64 " s",
		    (bk_clock_now() - s->lost) / BK_SECOND);
	s->lost = 0;
	if (s->config.reconnected != NULL)
		s->config.reconnected(s->config.arg);
}

static void
on_disconnected(struct membership *s, const char *reason)
{
	if (s->lost != 0)
		return;
	s->lost = bk_clock_now();
	bk_log(BK_LOG_WARNING,
	    "metadata store: %s; the bookie continues to serve requests",
	    reason);
}

static void
on_state(void *arg, enum bk_meta_state state, enum bk_status status,
    const char *reason)
{
	struct membership *s = arg;

	switch (state) {
	case BK_META_CONNECTING:
		on_disconnected(s, reason);
		break;
	case BK_META_CONNECTED:
		on_connected(s);
		break;
	case BK_META_NEW_SESSION:
		on_connected(s);
		if (s->registration == NULL || s->stays)
			break;
		bk_log(BK_LOG_WARNING,
		    "metadata store: the session expired; registering again");
		bk_registration_renew(s->registration);
		break;
	case BK_META_FAILED:
		bk_log(BK_LOG_ERROR, "cluster %s: %s", s->config.cluster,
		    reason);
		s->config.failed(s->config.arg, status);
		break;
	}
}

static enum bk_status
open_cluster(struct membership *s, struct bk_loop *loop)
{
	enum bk_status status;

	s->cluster = (struct bk_cluster){
	    .uri = &s->uri,
	    .config = {.session_timeout = s->config.session_timeout,
		.connect_timeout = s->config.connect_timeout,
		.auth_file = s->config.auth_file,
		.own_thread = true,
		.create = true},
	    .outwaits_lock = true,
	    .on_state = on_state,
	    .arg = s,
	};
	status = bk_cluster_open(&s->cluster, loop);
	if (status != BK_OK && status != BK_ECANCELED)
		bk_log(BK_LOG_ERROR, "cluster %s: %s", s->config.cluster,
		    s->cluster.reason);
	return (status);
}

static enum bk_status
read_instance_id(struct membership *s)
{
	enum bk_status status =
	    bk_tree_instance(&s->cluster.tree, &s->instance);

	if (status == BK_ENONODE)
		return (BK_OK);
	if (status != BK_OK)
		bk_log(BK_LOG_ERROR,
		    "cluster %s: cannot read the instance id: %s",
		    s->config.cluster, bk_status_text(status));
	return (status);
}

static enum bk_status
parse_cluster(struct membership *s)
{
	const char *why = "";

	if (bk_cluster_uri_parse(s->config.cluster, &s->uri, &why) == 0)
		return (BK_OK);
	bk_log(BK_LOG_ERROR, "cluster %s: %s", s->config.cluster, why);
	return (BK_EINVAL);
}

enum bk_status
membership_open(struct bk_loop *loop, const struct membership_config *config,
    struct membership **membership)
{
	struct membership *s = xcalloc(1, sizeof(*s));
	enum bk_status status;

	*membership = NULL;
	s->config = *config;
	status = parse_cluster(s);
	if (status == BK_OK)
		status = open_cluster(s, loop);
	if (status == BK_OK)
		status = read_instance_id(s);
	if (status == BK_OK)
		*membership = s;
	else if (status != BK_ECANCELED)
		membership_close(s);
	return (status);
}

void
membership_close(struct membership *s)
{
	if (s == NULL)
		return;
	bk_registration_free(s->registration);
	bk_cluster_close(&s->cluster);
	bk_cluster_uri_fini(&s->uri);
	free(s->instance);
	free(s);
}

bool
membership_is_connected(const struct membership *s)
{
	return (s->lost == 0);
}

const struct bk_tree *
membership_tree(const struct membership *s)
{
	return (&s->cluster.tree);
}

const char *
membership_instance(const struct membership *s)
{
	return (s->instance);
}

bool
membership_is_local(const struct membership *s)
{
	return (s->uri.kind == BK_CLUSTER_LOCAL);
}

const char *
membership_store_dir(const struct membership *s)
{
	return (membership_is_local(s) ? s->uri.dir : NULL);
}

/*
 * Return whether `status` means that the embedded metadata store is full or
 * locked. Both conditions are temporary.
 */
static bool
is_transient(enum bk_status status)
{
	return (status == BK_ENOSPACE || status == BK_EHELD);
}

static void
log_refusal(enum bk_status status)
{
	bk_log(BK_LOG_WARNING,
	    "cannot update the bookie's registration in the metadata "
	    "store: %s; retrying",
	    bk_status_text(status));
}

/* Called whenever the registration succeeds or fails. */
static void
registration_state(void *arg, enum bk_status status)
{
	struct membership *s = arg;

	if (!s->was_registered) {
		s->was_registered = true;
		bk_event_complete(&s->registered, status);
		return;
	}
	if (status == BK_OK)
		bk_log(BK_LOG_INFO, "registered in the metadata store");
	else if (is_transient(status))
		log_refusal(status);
	else if (status != BK_EEXIST)
		s->config.failed(s->config.arg, status);
}

static void
begin_registration(struct membership *s, const char *id,
    const struct bk_service_info *info, bool readonly, bool stays)
{
	int64_t free_space = s->info.free_space;
	struct bk_buf payload = {0};

	s->info = *info;
	s->info.free_space = free_space;
	s->stays = stays;
	if (stays && membership_is_local(s))
		(void)bk_absolute_path(s->uri.dir, s->info.store,
		    sizeof(s->info.store));
	xcheck(bk_service_info_encode(&s->info, &payload));
	s->registration = xnonnull(
	    bk_registration_new(&s->cluster.tree, id, bk_buf_content(&payload),
		stays ? BK_NODE_PERSISTENT : BK_NODE_EPHEMERAL, readonly,
		registration_state, s));
	bk_buf_fini(&payload);
}

enum bk_status
membership_register(struct membership *s, const char *bookie_id,
    const struct bk_service_info *info, bool readonly, bool stays)
{
	enum bk_status status = BK_OK;

	begin_registration(s, bookie_id, info, readonly, stays);
	status = bk_event_wait(s->cluster.tree.meta->env, &s->registered,
	    BK_FOREVER);
	/* BK_EEXIST means that the registration node from the bookie's previous
	 * run still exists. That is not an error, because clients can find the
	 * bookie through the old node until a new node replaces it. */
	if (status == BK_EEXIST)
		status = BK_OK;
	if (is_transient(status)) {
		log_refusal(status);
		status = BK_OK;
	}
	if (status != BK_OK && status != BK_ECANCELED)
		bk_log(BK_LOG_ERROR, "bookie %s: cannot register: %s",
		    bookie_id, bk_status_text(status));
	return (status);
}

void
membership_set_readonly(struct membership *s, bool readonly)
{
	if (s->registration != NULL)
		bk_registration_mode(s->registration, readonly);
}

void
membership_set_space(struct membership *s, int64_t free_bytes, int64_t total)
{
	int64_t advertised = s->info.free_space;
	struct bk_buf payload = {0};

	if (s->registration != NULL && advertised > 0 &&
	    llabs(free_bytes - advertised) <=
		MAX(advertised / CHANGE_OF_FREE, total / CHANGE_OF_TOTAL))
		return;
	/* A client would take 0 for an unknown amount. */
	s->info.free_space = MAX(free_bytes, 1);
	if (s->registration != NULL) {
		xcheck(bk_service_info_encode(&s->info, &payload));
		bk_registration_update(s->registration, &payload);
	}
	bk_buf_fini(&payload);
}

/* A failure is ignored, because closing the session removes the bookie's
 * ephemeral node anyway. */
void
membership_deregister(struct membership *s)
{
	(void)bk_registration_remove(s->registration);
}
