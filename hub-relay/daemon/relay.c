/*
 * relay.c - runs the hub: connects its parts, handles signals and shuts it
 * down.
 *
 * A shutdown first releases the shards, while requests are still served or
 * redirected, and then closes the connections.
 */
#include "hub-relay/daemon/relay.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "config/keys/trust_config.h"
#include "config/opt/common.h"
#include "connect/hub_alarm.h"
#include "connect/protection.h"
#include "daemon/admission/follow.h"
#include "daemon/conn/exposure.h"
#include "daemon/old_keys.h"
#include "daemon/process/new_dirs.h"
#include "daemon/process/process.h"
#include "daemon/process/watchdog.h"
#include "daemon/settings/advertise.h"
#include "daemon/settings/reload.h"
#include "hub-relay/daemon/metrics.h"
#include "hub-relay/daemon/relay_impl.h"
#include "hub-relay/persistence/log.h"
#include "hub-relay/region/links.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>

#define LEAVE_LIMIT (20 * BK_SECOND) /* time limit for releasing the shards */
#define LONE_LEAVE_LIMIT BK_SECOND   /* the same, without bookies */
/* Time limit for sending the queued responses during a shutdown. */
#define STOP_LIMIT (2 * BK_SECOND)
#define IDLE_CHECK_MAX BK_SECOND
/* Time limit for freeing log space before an exit caused by --idle-exit. */
#define RECLAIM_LIMIT (30 * BK_SECOND)
/* Seconds after which a starting hub warns that it waits for the bookies. */
#define BOOKIE_WAIT_TICKS 6

/* Functions that shut the hub down. */

static void
connections_ended(void *arg)
{
	struct relay *r = arg;

	bk_loop_stop(r->hub.runtime->loop);
}

void
relay_stop_server(void *arg)
{
	struct relay *r = arg;

	r->is_leaving = false;
	bk_timer_stop(r->limit);
	server_stop(r->server, STOP_LIMIT, connections_ended, r);
}

static void
on_shards_released(void *arg, enum bk_status status)
{
	if (status != BK_OK)
		bk_log(BK_LOG_WARNING,
		    "cannot remove this hub from the list of hubs: %s; "
		    "it stays listed until its session expires",
		    bk_status_text(status));
	relay_stop_server(arg);
}

/* Releasing a shard needs bookies. If the bookies of an embedded cluster have
 * stopped together with the hub, leave the shards to be recovered at the next
 * start. */
static void
limit_leaving(struct relay *r)
{
	const struct bk_runtime *s = r->hub.runtime;

	if (!r->is_leaving || !s->local ||
	    bk_registry_count(s->registry) >= (size_t)s->client.ack_quorum)
		return;
	r->is_leaving = false;
	bk_timer_set(r->limit, LONE_LEAVE_LIMIT);
}

static void
on_bookies_changed(void *arg)
{
	struct relay *r = arg;

	relay_bookies_changed(r);
	if (r->hub.ownership != NULL)
		ownership_bookies_changed(r->hub.ownership);
	limit_leaving(r);
}

static void
stop(struct relay *r)
{
	if (r->is_stopping)
		return;
	r->is_stopping = true;
	bk_notify("STOPPING=1");
	bk_runtime_stop_starting(r->hub.runtime);
	if (r->hub.ownership == NULL) {
		bk_loop_stop(r->hub.runtime->loop);
		return;
	}
	r->is_leaving = true;
	bk_timer_set(r->limit, LEAVE_LIMIT);
	limit_leaving(r);
	ownership_leave(r->hub.ownership, on_shards_released, r);
	server_notify_hubs(r->server);
}

/* Start or continue freeing log space before the hub exits because of
 * --idle-exit. Only a running hub frees that space, and none may run for a long
 * time afterwards. Return true when the hub may exit. */
static bool
reclaim_before_exit(struct relay *r)
{
	if (r->hub.ownership == NULL)
		return (true);
	if (r->reclaim_since <= server_conns(r->server)->active) {
		r->reclaim_since = bk_clock_now();
		ownership_reclaim(r->hub.ownership);
	}
	return (!ownership_is_reclaiming(r->hub.ownership) ||
	    bk_clock_now() - r->reclaim_since > RECLAIM_LIMIT);
}

/* Shut down if no client has been connected for the --idle-exit time. First
 * accept any connections in the listen backlog, because such a connection
 * cancels the shutdown. */
void
relay_check_idle(void *arg)
{
	struct relay *r = arg;
	int64_t time = r->options->idle_exit;
	int64_t pause =
	    time / 4 < IDLE_CHECK_MAX ? time / 4 + BK_MS : IDLE_CHECK_MAX;

	if (time == 0 || r->server == NULL || r->is_stopping)
		return;
	bk_timer_set(r->idle, pause);
	if (server_clients(r->server) > 0 ||
	    bk_clock_now() - server_conns(r->server)->active < time ||
	    !reclaim_before_exit(r))
		return;
	bk_conn_set_drain(server_conns(r->server));
	if (server_clients(r->server) > 0)
		return;
	bk_log(BK_LOG_INFO,
	    "no clients for the --idle-exit time; shutting down");
	if (r->hub.runtime->demand && r->hub.ownership != NULL)
		bk_hub_alarm_set(ownership_next_wakeup(r->hub.ownership,
		    (bk_clock_now() - r->reclaim_since) / BK_MS + 1));
	stop(r);
}

/* Callbacks through which the hub's modules report events to the daemon. */

static void
announce_ready(struct relay *r)
{
	char who[sizeof("hub ") + BK_HUB_ID];

	if (r->is_stopping || !r->awaits_bookies)
		return;
	r->awaits_bookies = false;
	r->is_ready = true;
	if (r->hub.runtime->demand)
		bk_hub_alarm_set(BK_HUB_ALARM_UNKNOWN_MS);
	r->watchdog = bk_watchdog_new(r->hub.runtime->loop);
	(void)snprintf(who, sizeof(who), "hub %s", r->hub.id);
	r->exit_status = bk_daemon_announce(&r->options->run, &r->sockets, who);
	if (r->exit_status != 0)
		stop(r);
}

static void
on_bookies_reached(void *arg)
{
	struct relay *r = arg;

	server_notify_hubs(r->server);
	announce_ready(r);
}

static void
on_ready(void *arg)
{
	struct relay *r = arg;

	r->awaits_bookies = true;
	if (ownership_has_bookies(r->hub.ownership))
		announce_ready(r);
	/* Restart the idle period of --idle-exit, so that the time spent
	 * starting does not count. */
	server_conns(r->server)->active = bk_clock_now();
	relay_check_idle(r);
}

static void
on_settled(void *arg, uint32_t shard)
{
	struct relay *r = arg;

	server_settled(r->server, shard);
}

static void
on_drained(void *arg)
{
	struct relay *r = arg;

	server_resume(r->server);
	if (r->hub.links != NULL)
		links_resume(r->hub.links);
}

static void
on_cut_off(void *arg)
{
	struct relay *r = arg;

	server_end_subscribers(r->server,
	    "the hub cannot reach the metadata store or any other hub");
}

static void
on_tick(void *arg)
{
	struct relay *r = arg;

	server_report_to_paused(r->server);
	if (r->awaits_bookies && ++r->wait_ticks == BOOKIE_WAIT_TICKS)
		bk_log(BK_LOG_WARNING,
		    "this hub cannot store messages yet: too few bookies "
		    "accept its requests");
}

const struct ownership_events relay_own_events = {
    .ready = on_ready,
    .settled = on_settled,
    .drained = on_drained,
    .cut_off = on_cut_off,
    .tick = on_tick,
    .bookies_reached = on_bookies_reached,
};

static void
on_renewed(void *arg)
{
	struct relay *r = arg;

	if (r->hub.ownership != NULL)
		ownership_renew(r->hub.ownership);
}

static void
on_failed(void *arg, enum bk_status status)
{
	struct relay *r = arg;

	r->exit_status = bk_status_exit(status);
	stop(r);
}

/*
 * Return why the hub is not ready, for GET /ready, or NULL if it is ready.
 *
 * Do not reword these texts or those of ownership_problem(), because users'
 * scripts may compare them. Scripts may also compare the connection states that
 * --list regions prints, so do not reword those either. They are defined in
 * region/ and network/request.c.
 */
static const char *
not_ready_reason(void *arg)
{
	const struct relay *r = arg;

	if (r->is_stopping)
		return ("ending");
	if (r->is_ready)
		return (ownership_problem(r->hub.ownership));
	return (r->wait_ticks >= BOOKIE_WAIT_TICKS ?
		"too few bookies serve it" :
		"starting");
}

const struct bk_web_pages relay_pages = {.metrics = relay_metrics,
    .unready = not_ready_reason};

/* Functions that handle signals. */

static void
print_metrics(struct relay *r)
{
	char *text = r->hub.ownership != NULL ?
	    xnonnull(bk_metrics_json(relay_metrics, r)) :
	    NULL;

	r->hub.is_monitored = true;
	if (text != NULL)
		(void)fprintf(stderr, "%s\n", text);
	free(text);
}

static void
apply_options(struct relay *r, const struct options *fresh)
{
	*r->options = *fresh;
	peer_sync_reload(&r->peers, fresh);
	if (r->hub.ownership != NULL) {
		cache_resize(r->hub.cache, bk_clamp_size(fresh->memory));
		bk_conn_set_limit(server_conns(r->server),
		    relay_connections(fresh));
		server_reload_peers(r->server);
	}
	relay_check_idle(r);
	bk_log(BK_LOG_INFO, "configuration reloaded");
}

/* A reload can add regions, but cannot change the hub's addresses. */
static int
check_exposure(const struct relay *r, const struct options *fresh)
{
	if (fresh->peers.n == 0 || r->hub.trust == NULL ||
	    !options_guards(r->options).lacks_address)
		return (0);
	return (bk_exposure_check(r->hub.trust, true));
}

/* Reload the configuration, and keep all of the old one if any part of the new
 * one is invalid. */
static void
reload(struct relay *r)
{
	struct options fresh;
	struct bk_common common;

	if (r->is_ready)
		bk_notify("RELOADING=1");
	if (options_reload(&fresh, &common) == 0 &&
	    relay_check_peers(&fresh, r->hub.region.name) == 0 &&
	    bk_trust_config_reload(&common) == 0 &&
	    check_exposure(r, &fresh) == 0) {
		(void)bk_daemon_check_guards(&r->sockets,
		    options_guards(r->options));
		apply_options(r, &fresh);
	} else
		bk_reload_report_failure();
	if (r->is_ready)
		bk_notify("READY=1");
}

/* Start or stop draining. Draining moves this hub's shards to other hubs, for
 * example before maintenance of the machine. */
static void
drain(struct relay *r)
{
	if (r->hub.ownership == NULL || r->is_stopping)
		return;
	r->is_drained = !r->is_drained;
	ownership_drain(r->hub.ownership, r->is_drained);
	server_notify_hubs(r->server);
	bk_log(BK_LOG_INFO,
	    r->is_drained ? "draining: handing all shards to other hubs" :
			    "draining ended: accepting shards again");
}

void
relay_signal(void *arg, int signo)
{
	struct relay *r = arg;

	switch (signo) {
	case SIGHUP:
		reload(r);
		break;
	case SIGUSR1:
		print_metrics(r);
		break;
	case SIGUSR2:
		drain(r);
		break;
	default:
		/* If the hub is already shutting down, exit at once. The other
		 * hubs then take over its shards as they do after a crash. */
		if (r->is_stopping)
			_exit(EX_OK);
		bk_log(BK_LOG_INFO, "received signal %d; shutting down", signo);
		stop(r);
		break;
	}
}

static void
finish(struct relay *r)
{
	size_t i;

	bk_web_free(r->web);
	server_free(r->server);
	bk_admission_stop(r->admission);
	bk_old_keys_stop(r->old_keys);
	links_free(r->hub.links);
	ownership_free(r->hub.ownership);
	peer_sync_fini(&r->peers);
	remotes_fini(&r->remotes);
	cache_free(r->hub.cache);
	intern_free(r->hub.names);
	bk_watchdog_free(r->watchdog);
	bk_timer_free(r->idle);
	bk_timer_free(r->limit);
	for (i = 0; i < NSIGNALS; i++)
		bk_signal_free(r->signals[i]);
	bk_runtime_close(r->hub.runtime);
	bk_sockets_close(&r->sockets);
	bk_sockets_close(&r->web_sockets);
}

int
relay_run(struct options *o, const struct bk_inherited *in)
{
	struct relay *r = xcalloc(1, sizeof(*r));
	int status;

	r->options = o;
	r->inherited = in;
	bk_log_summarize();
	/* Ignore these signals until the event loop handles them. */
	(void)signal(SIGHUP, SIG_IGN);
	(void)signal(SIGUSR1, SIG_IGN);
	(void)signal(SIGUSR2, SIG_IGN);
	status = relay_start(r);
	if (status == 0 && !r->is_stopping) {
		r->hub.runtime->renewed = on_renewed;
		r->hub.runtime->failed = on_failed;
		r->hub.runtime->bookies_changed = on_bookies_changed;
		r->hub.runtime->arg = r;
		/* A bookie may have joined during the startup. */
		on_bookies_changed(r);
		if (bk_loop_run(r->hub.runtime->loop) == -1) {
			bk_log(BK_LOG_ERROR, "event loop failed: %s",
			    strerror(errno));
			r->exit_status = EX_OSERR;
		}
		status = r->exit_status;
	}
	finish(r);
	free(r);
	if (status != 0)
		bk_new_dirs_undo();
	return (status);
}

int
relay_test(const struct options *o)
{
	int status = relay_check(o);

	if (status == 0)
		status = bk_advertise_test(o->advertise);
	if (status == 0)
		status = bk_daemon_test(&o->run, options_guards(o));
	return (status == 0 ? bk_protection_test(bk_common.cluster) : status);
}
