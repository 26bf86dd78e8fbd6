/*
 * bookie.c - routes events between the bookie's components, and handles signals
 * and shutdown.
 *
 * Shutdown stops accepting connections, sends the outstanding responses,
 * flushes the ledger storage and finally deregisters the bookie.
 */
#include "bk-bookied/daemon/bookie.h"
#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-bookied/cluster/collection/expiry.h"
#include "bk-bookied/cluster/collection/gc.h"
#include "bk-bookied/cluster/identity/id_lock.h"
#include "bk-bookied/cluster/limbo/limbo_repair.h"
#include "bk-bookied/cluster/limbo/limbo_search.h"
#include "bk-bookied/cluster/session/membership.h"
#include "bk-bookied/cluster/session/restriction.h"
#include "bk-bookied/conf/apache.h"
#include "bk-bookied/daemon/admin_commands.h"
#include "bk-bookied/daemon/admin_socket.h"
#include "bk-bookied/daemon/bookie_impl.h"
#include "bk-bookied/daemon/idle.h"
#include "bk-bookied/daemon/metrics.h"
#include "bk-bookied/server/serve.h"
#include "config/keys/trust_config.h"
#include "config/opt/common.h"
#include "connect/protection.h"
#include "daemon/admission/follow.h"
#include "daemon/old_keys.h"
#include "daemon/process/new_dirs.h"
#include "daemon/process/watchdog.h"
#include "daemon/settings/advertise.h"
#include "daemon/settings/reload.h"
#include "meta/bookie/admin_cmd.h"
#include "meta/store/meta.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>

/* Time limit at shutdown for sending the outstanding responses. */
#define STOP_LIMIT (5 * BK_SECOND)
/* Time limit at shutdown for deregistering the bookie. */
#define DEREGISTER_LIMIT (2 * BK_SECOND)

/* Functions that shut the bookie down. */

static void
on_server_stopped(void *arg)
{
	struct bookie *b = arg;

	bk_loop_stop(b->loop);
}

/* End the background work, most of which uses the ledger storage. */
static void
stop_tasks(struct bookie *b)
{
	admin_socket_free(b->admin);
	b->admin = NULL;
	if (b->idle != NULL)
		idle_stop(b->idle);
	expiry_free(b->expiry);
	b->expiry = NULL;
	if (b->gc != NULL)
		gc_stop(b->gc);
	limbo_search_stop(b->limbo_search);
	limbo_repair_stop(b->limbo_repair);
	bk_fiber_cancel(&b->id_check);
	admin_commands_free(b->commands);
	b->commands = NULL;
}

/* Close the ledger storage and free its users. The event loop may run again
 * afterwards, so signal handlers and HTTP pages must check for b->store. The
 * server goes last, because closing the storage completes its pending reads. */
static void
close_storage(struct bookie *b)
{
	stop_tasks(b);
	store_close(b->store);
	b->store = NULL;
	server_free(b->server);
	b->server = NULL;
}

static void
deregister(struct bookie *b)
{
	int64_t outer = bk_fiber_limit(bk_loop_env(b->loop), DEREGISTER_LIMIT);

	(void)id_lock_flush(b->id_lock);
	membership_deregister(b->membership);
	bk_fiber_unlimit(outer);
}

static void
stop(struct bookie *b)
{
	if (b->is_stopping)
		return;
	b->is_stopping = true;
	bk_notify("STOPPING=1");
	if (!b->is_serving) {
		bk_loop_stop(b->loop);
		return;
	}
	stop_tasks(b);
	server_stop(b->server, STOP_LIMIT, on_server_stopped, b);
}

void
bookie_idle_exit(void *arg)
{
	struct bookie *b = arg;

	bk_log(BK_LOG_INFO, "idle timeout reached; shutting down");
	stop(b);
}

/* Functions that handle events from the bookie's components. */

static void
update_mode(struct bookie *b)
{
	if (b->membership != NULL && b->store != NULL)
		membership_set_readonly(b->membership,
		    store_readonly(b->store, NULL));
}

void
bookie_advertise_space(void *arg)
{
	struct bookie *b = arg;
	int64_t total, unused;

	if (b->membership != NULL && b->store != NULL && !b->is_stopping &&
	    store_space(b->store, &total, &unused) == 0)
		membership_set_space(b->membership,
		    store_repair_space(b->store, false), total);
}

static void
on_synced(void *arg, uint64_t position)
{
	struct bookie *b = arg;

	if (b->server == NULL)
		return;
	server_synced(b->server, position);
	id_lock_synced(b->id_lock, position);
}

static void
on_capacity(void *arg)
{
	struct bookie *b = arg;

	if (b->server != NULL)
		server_capacity(b->server);
}

static void
on_mode(void *arg, bool readonly, const char *why)
{
	struct bookie *b = arg;

	bk_log(BK_LOG_WARNING,
	    readonly ? "the bookie is read-only: %s" :
		       "the bookie is writable: %s",
	    why);
	update_mode(b);
}

/* Exit immediately when the ledger storage fails. An orderly shutdown would
 * send the outstanding responses, and no response may be sent after such a
 * failure. */
static void
on_store_failed(void *arg, const char *what)
{
	(void)arg;
	bk_log(BK_LOG_ERROR, "ledger storage failed: %s; exiting immediately",
	    what);
	_exit(EX_IOERR);
}

static void
on_ledger_changed(void *arg, int64_t ledger_id, bool fenced, bool deleted)
{
	struct bookie *b = arg;

	if (b->server != NULL)
		server_ledger_changed(b->server, ledger_id, fenced, deleted);
}

static void
on_entered_limbo(void *arg, int64_t low, int64_t high)
{
	struct bookie *b = arg;

	(void)low;
	(void)high;
	limbo_repair_wake(b->limbo_repair);
}

static void
on_advanced(void *arg, uint64_t generation)
{
	struct bookie *b = arg;

	id_lock_advanced(b->id_lock, generation);
}

static void
on_ledger_added(void *arg, int64_t ledger_id)
{
	struct bookie *b = arg;

	history_ledger_added(gc_history(b->gc), ledger_id);
}

const struct store_events bookie_store_events = {
    .synced = on_synced,
    .capacity = on_capacity,
    .mode = on_mode,
    .failed = on_store_failed,
    .ledger_changed = on_ledger_changed,
    .entered_limbo = on_entered_limbo,
    .advanced = on_advanced,
    .ledger_added = on_ledger_added,
    .space_checked = bookie_advertise_space,
};

void
bookie_session_failed(void *arg, enum bk_status status)
{
	struct bookie *b = arg;

	b->exit_status = bk_status_exit(status);
	stop(b);
}

static void
on_passed_connection(void *arg, int fd)
{
	struct bookie *b = arg;

	if (bk_conn_set_adopt(server_connections(b->server), fd) == -1 &&
	    errno != EPERM)
		bk_log(BK_LOG_WARNING,
		    "cannot accept a connection passed by inetd: %s",
		    strerror(errno));
}

/* Handle another bookie's request to exit because the local cluster is idle.
 * Keep running if a client is still connected. */
static void
on_exit_request(void *arg)
{
	struct bookie *b = arg;

	if (b->idle != NULL && server_connections(b->server)->n == 0)
		bookie_idle_exit(b);
}

const struct admin_socket_events bookie_admin_events = {
    .connection = on_passed_connection,
    .leave = on_exit_request,
};

static const char *
not_ready_reason(void *arg)
{
	const struct bookie *b = arg;

	if (b->is_stopping)
		return ("ending");
	return (b->is_serving ? store_why_unready(b->store) : "starting");
}

const struct bk_web_pages bookie_pages = {bookie_metrics, not_ready_reason,
    bookie_probes};

/* Functions that handle signals and admin commands. */

static void
print_metrics(struct bookie *b)
{
	char *text;

	if (b->server == NULL || b->store == NULL)
		return;
	text = xnonnull(bk_metrics_json(bookie_metrics, b));
	(void)fprintf(stderr, "%s\n", text);
	free(text);
}

static void
set_readonly(struct bookie *b, bool readonly, const char *why)
{
	if (b->store == NULL || readonly == b->operator_readonly)
		return;
	b->operator_readonly = readonly;
	store_set_readonly(b->store, readonly);
	bk_log(BK_LOG_INFO, "%s: %s", readonly ? "read-only" : "writable", why);
	update_mode(b);
}

/* Apply the admin flags, the persistent settings that bk-ledger stores for this
 * bookie. While the retire flag is set, neither a signal nor a reloaded
 * configuration makes the bookie writable. */
void
bookie_set_admin_flags(void *arg, unsigned which)
{
	struct bookie *b = arg;

	b->is_retired = (which & BK_ADMIN_FLAG_RETIRE) != 0;
	set_readonly(b, which != 0 || b->options->read_only,
	    "set by an admin command");
}

void
bookie_retire(void *arg)
{
	bk_log(BK_LOG_INFO, "the bookie has been retired; shutting down");
	stop(arg);
}

/* Apply the settings that can change at run time. */
static void
apply_options(struct bookie *b, const struct options *fresh)
{
	if (fresh->read_only != b->options->read_only && !b->is_retired)
		set_readonly(b, fresh->read_only,
		    "set by the reloaded configuration");
	*b->options = *fresh;
	if (b->gc != NULL)
		gc_set_schedule(b->gc, bookie_gc_interval(fresh),
		    fresh->gc_interval < 0);
	if (b->expiry != NULL)
		expiry_set_schedule(b->expiry, bookie_gc_interval(fresh),
		    fresh->gc_interval < 0);
	if (b->store != NULL) {
		store_compact_rate(b->store, (uint64_t)fresh->compact_rate);
		store_scrub_every(b->store, fresh->scrub_every);
	}
	/* The reload may have added a peers file. */
	if (b->gc != NULL && !b->is_stopping)
		restriction_publish(membership_tree(b->membership),
		    b->identity.id, false);
	bk_log(BK_LOG_INFO, "configuration reloaded");
}

/* Reload the configuration, but keep the old one if the new one is invalid. */
static void
reload(struct bookie *b)
{
	struct options fresh;
	struct bk_common common;

	if (b->is_serving)
		bk_notify("RELOADING=1");
	if (options_reload(&fresh, &common) == 0 &&
	    bk_trust_config_reload(&common) == 0) {
		(void)bk_daemon_check_guards(&b->sockets,
		    options_guards(b->options));
		apply_options(b, &fresh);
	} else
		bk_reload_report_failure();
	if (b->is_serving)
		bk_notify("READY=1");
}

void
bookie_signal(void *arg, int signo)
{
	struct bookie *b = arg;

	switch (signo) {
	case SIGHUP:
		reload(b);
		break;
	case SIGUSR1:
		print_metrics(b);
		break;
	case SIGUSR2:
		set_readonly(b, !b->operator_readonly || b->is_retired,
		    "set by SIGUSR2");
		break;
	default:
		/* A second signal exits immediately. The next start replays the
		 * journal. */
		if (b->is_stopping)
			_exit(EX_OK);
		bk_log(BK_LOG_INFO, "received signal %d; shutting down", signo);
		stop(b);
		break;
	}
}

static void
finish(struct bookie *b)
{
	size_t i;

	close_storage(b);
	id_lock_free(b->id_lock);
	gc_free(b->gc);
	limbo_search_free(b->limbo_search);
	limbo_repair_free(b->limbo_repair);
	bk_watchdog_free(b->watchdog);
	idle_free(b->idle);
	bk_admission_stop(b->admission);
	bk_old_keys_stop(b->old_keys);
	membership_close(b->membership);
	bk_web_free(b->web);
	bk_sockets_close(&b->sockets);
	bk_sockets_close(&b->web_sockets);
	for (i = 0; i < NSIGNALS; i++)
		bk_signal_free(b->signals[i]);
	bk_loop_free(b->loop);
	paths_fini(&b->paths);
	if (!b->is_serving)
		bk_new_dirs_undo();
}

int
bookie_run(struct options *o, const struct bk_inherited *in)
{
	struct bookie *b = xcalloc(1, sizeof(*b));
	int status;

	b->options = o;
	b->inherited = in;
	bk_log_summarize();
	status = paths_resolve(&b->paths, o);
	if (status == 0 && o->idle_exit > 0 && !o->stay_listed &&
	    !b->paths.is_local && in->how == BK_START_PLAIN)
		bk_usage("with a ZooKeeper cluster, --idle-exit requires "
			 "--stay-listed or a socket from inetd or systemd");
	if (status == 0)
		status = apache_check(&b->paths);
	if (status == 0 && (status = bookie_start(b)) != 0)
		paths_explain_unwritable(&b->paths);
	if (status == 0 && b->is_serving) {
		if (bk_loop_run(b->loop) == -1) {
			bk_log(BK_LOG_ERROR, "event loop failed: %s",
			    strerror(errno));
			b->exit_status = EX_OSERR;
		} else {
			close_storage(b);
			deregister(b);
		}
		status = b->exit_status;
	} else if (b->is_stopping) {
		/* Startup was interrupted. Exit at once, because closing the
		 * stores could block. The next start replays the journal. */
		bk_sockets_close(&b->sockets);
		bk_sockets_close(&b->web_sockets);
		_exit(status != 0 ? status : b->exit_status);
	}
	finish(b);
	free(b);
	return (status);
}

int
bookie_init(struct options *o, const struct bk_inherited *in)
{
	struct bookie *b = xcalloc(1, sizeof(*b));
	int status;

	b->options = o;
	b->inherited = in;
	b->must_be_new = true;
	status = paths_resolve(&b->paths, o);
	if (status == 0)
		status = apache_check(&b->paths);
	if (status == 0)
		status = bookie_create(b);
	finish(b);
	free(b);
	return (status);
}

int
bookie_test(const struct options *o)
{
	struct paths paths;
	int status = paths_resolve(&paths, o);

	if (status == 0)
		status = apache_check(&paths);
	if (status == 0)
		status = bk_daemon_test(&o->run, options_guards(o));
	if (status == 0)
		status = bk_advertise_test(o->advertise);
	if (status == 0)
		status = bk_protection_test(paths.cluster);
	paths_fini(&paths);
	return (status);
}
