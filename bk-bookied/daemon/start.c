/*
 * start.c - the bookie's startup sequence, with one function per step.
 *
 * Connections wait in the listen backlog until the ledger storage is open and
 * the bookie has locked its id. It registers only once it can serve requests.
 */
#include "base/log.h"
#include "bk-bookied/cluster/cookie.h"
#include "bk-bookied/cluster/cookiefile.h"
#include "bk-bookied/cluster/expiry.h"
#include "bk-bookied/cluster/gc.h"
#include "bk-bookied/cluster/id_check.h"
#include "bk-bookied/cluster/limbo_repair.h"
#include "bk-bookied/cluster/limbo_search.h"
#include "bk-bookied/cluster/membership.h"
#include "bk-bookied/cluster/old_store.h"
#include "bk-bookied/cluster/predecessor.h"
#include "bk-bookied/cluster/restriction.h"
#include "bk-bookied/conf/owner.h"
#include "bk-bookied/daemon/admin_commands.h"
#include "bk-bookied/daemon/admin_socket.h"
#include "bk-bookied/daemon/bookie_impl.h"
#include "bk-bookied/daemon/idle.h"
#include "bk-bookied/daemon/start_timeout.h"
#include "bk-bookied/files/logs.h"
#include "bk-bookied/server/serve.h"
#include "config/keys/trust_config.h"
#include "config/opt/common.h"
#include "connect/protection.h"
#include "daemon/new_dirs.h"
#include "daemon/process.h"
#include "daemon/watchdog.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>

#define MIB ((size_t)1024 * 1024)
/* Time limit for connecting to the metadata store. */
#define CONNECT_LIMIT (10 * BK_SECOND)
/* Time limit for receiving the rest of a partial frame. */
#define FRAME_LIMIT (30 * BK_SECOND)
/* A connection is closed if its client reads no response data for this long. */
#define WRITE_LIMIT (60 * BK_SECOND)
#define QUEUED_BYTES_LIMIT (256 * MIB)
#define GC_INTERVAL (600 * BK_SECOND)

static int
fail_loop(void)
{
	bk_log(BK_LOG_ERROR, "cannot set up the event loop: %s",
	    strerror(errno));
	return (EX_OSERR);
}

/* Catch the signals from number `first` to number `end` - 1 of the table. */
static int
watch_signals(struct bookie *b, size_t first, size_t end)
{
	static const int watched[NSIGNALS] = {SIGHUP, SIGUSR1, SIGUSR2, SIGTERM,
	    SIGINT};

	for (size_t i = first; i < end; i++) {
		b->signals[i] =
		    bk_signal_new(b->loop, watched[i], bookie_signal, b);
		if (b->signals[i] == NULL)
			return (fail_loop());
	}
	return (0);
}

/* SIGTERM and SIGINT are caught only after the bookie has resolved its own host
 * names, so that they end a bookie whose lookup hangs. */
static int
watch_stop_signals(struct bookie *b)
{
	return (watch_signals(b, NSIGNALS - NSTOP_SIGNALS, NSIGNALS));
}

/*
 * Return the time between garbage collection passes. Removing a deleted ledger
 * takes two passes. With --idle-exit, the interval is shortened so that both
 * run before the bookie exits.
 */
int64_t
bookie_gc_interval(const struct options *o)
{
	if (o->gc_interval >= 0)
		return (o->gc_interval);
	if (o->idle_exit > 0 && o->idle_exit / 3 < GC_INTERVAL)
		return (o->idle_exit / 3 + BK_MS);
	return (GC_INTERVAL);
}

/* The startup steps. Each returns 0 or an exit status. */

static int
exit_status(enum bk_status status)
{
	return (status == BK_ECANCELED ? EX_OK : bk_status_exit(status));
}

static int
create_loop(struct bookie *b)
{
	b->loop = bk_loop_new();
	if (b->loop == NULL)
		return (fail_loop());
	return (watch_signals(b, 0, NSIGNALS - NSTOP_SIGNALS));
}

/* Return whether a listening socket is inside the first data directory, which
 * is the default with the embedded metadata store. */
static bool
socket_in_data_dir(const struct bookie *b)
{
	const struct bk_opt_list *listen = &b->options->run.listen;
	const char *dir = b->paths.data[0];
	size_t len = strlen(dir), i;

	for (i = 0; i < listen->n; i++)
		if (strncmp(listen->values[i], "unix:", 5) == 0 &&
		    strncmp(listen->values[i] + 5, dir, len) == 0 &&
		    listen->values[i][5 + len] == '/')
			return (true);
	return (listen->n == 0 && b->paths.is_local);
}

static int
bind_sockets(struct bookie *b)
{
	struct bk_daemon_options run = b->options->run;

	if (run.user == NULL)
		run.user = owner_of_bookie(&b->paths);
	if (socket_in_data_dir(b) && bk_new_dirs_make(b->paths.data[0]) == -1) {
		bk_log(BK_LOG_ERROR, "%s: %s", b->paths.data[0],
		    strerror(errno));
		return (EX_CANTCREAT);
	}
	return (bk_daemon_bind(&run, b->inherited, b->paths.listen, &b->sockets,
	    &b->web_sockets));
}

/* Start the HTTP server early, so that GET /ready can report that the bookie is
 * still starting. */
static int
open_web(struct bookie *b)
{
	b->web = bk_web_new(b->loop, &b->web_sockets, &bookie_pages, b);
	if (b->web != NULL || errno == 0)
		return (0);
	bk_log(BK_LOG_ERROR, "cannot start the metrics server: %s",
	    strerror(errno));
	return (EX_OSERR);
}

static void
recheck_ids(void *arg)
{
	struct bookie *b = arg;

	if (!bk_fiber_cancelled())
		id_check(membership_tree(b->membership), b->store);
}

/* After reconnecting to the metadata store, check again whether it has lost
 * ledger metadata or would reissue the ids of existing ledgers. The store may
 * have been restored from a backup while the connection was down. */
static void
on_reconnected(void *arg)
{
	struct bookie *b = arg;

	if (b->gc == NULL || b->is_stopping)
		return;
	restriction_publish(membership_tree(b->membership), b->identity.id,
	    false);
	history_reconnected(gc_history(b->gc));
	limbo_repair_wake(b->limbo_repair);
	(void)bk_fiber_start(bk_loop_env(b->loop), &b->id_check, recheck_ids,
	    b);
}

static int
check_guards(struct bookie *b)
{
	return (
	    bk_daemon_check_guards(&b->sockets, options_guards(b->options)));
}

/* Check the directories before anything is written. A used directory needs an
 * existing metadata store. A new bookie must be able to create all of its
 * directories. */
static int
check_dirs(struct bookie *b)
{
	const struct paths *p = &b->paths;
	size_t n = p->ndata + p->njournal;
	const char *used = NULL;

	for (size_t i = 0; i < n; i++) {
		const char *dir = paths_dir(p, i);
		struct cookiefile f;
		bool has_cookie;

		/* check_cookies() reports any error. */
		(void)cookiefile_read(dir, &f);
		has_cookie = f.exists;
		if (f.has_data)
			used = dir;
		cookiefile_fini(&f);
		if (has_cookie)
			return (paths_require_store(p, dir));
	}
	if (used != NULL && paths_lack_store(p)) {
		bk_log(BK_LOG_ERROR,
		    "%s: the directory is not empty and has no bookie "
		    "cookie; use an empty directory",
		    used);
		return (EX_CONFIG);
	}
	for (size_t i = 0; used == NULL && i < n; i++) {
		const char *dir = paths_dir(p, i);
		const char *current = paths_current(p, i);

		if (bk_new_dirs_make(dir) == -1 ||
		    bk_new_dirs_make(current) == -1 ||
		    eaccess(current, W_OK) == -1) {
			int status = errno == ENOSPC ?
			    bk_status_exit(BK_ENOSPACE) :
			    EX_OSERR;

			bk_log(BK_LOG_ERROR, "%s: %s", dir, strerror(errno));
			return (status);
		}
	}
	return (0);
}

/* This follows check_dirs(), because the file may be in a new directory. */
static int
check_ports_file(struct bookie *b)
{
	return (bk_daemon_check_ports_file(&b->options->run));
}

static int
join_cluster(struct bookie *b)
{
	struct membership_config config = {
	    .cluster = b->paths.cluster,
	    .auth_file = bk_common.auth_file,
	    .session_timeout = b->options->session_timeout,
	    .connect_timeout = CONNECT_LIMIT,
	    .failed = bookie_session_failed,
	    .reconnected = on_reconnected,
	    .arg = b,
	};
	enum bk_status status =
	    membership_open(b->loop, &config, &b->membership);

	if (status == BK_OK)
		bk_protection_warn(membership_tree(b->membership));
	return (exit_status(status));
}

/* Return the id in the cookie of a bookie on the embedded metadata store whose
 * address is not configured, or NULL. That address changes with the way in which
 * the bookie is started, so it must not change the id. */
static const char *
previous_id(const struct bookie *b, struct cookiefile *f)
{
	if (!b->paths.is_local || b->options->advertise != NULL ||
	    b->options->run.listen.n > 0 ||
	    cookiefile_read(b->paths.data[0], f) != BK_OK || !f->exists)
		return (NULL);
	return (f->cookie.bookie_id);
}

static int
find_identity(struct bookie *b)
{
	struct cookiefile f = {0};
	struct identity_subject subject = {
	    .id = b->paths.id != NULL ? b->paths.id : previous_id(b, &f),
	    .advertise = b->options->advertise,
	    .rack = b->options->rack,
	    .names = (const char *const *)b->sockets.names,
	    .nnames = b->sockets.n,
	    .is_local = b->paths.is_local,
	};
	const char *why = "";
	int r = identity_find(&b->identity, &subject, &why);

	cookiefile_fini(&f);
	if (r == 0)
		return (0);
	bk_log(BK_LOG_ERROR, "%s", why);
	return (EX_CONFIG);
}

static int
await_address(struct bookie *b)
{
	return (exit_status(
	    predecessor_await_address(membership_tree(b->membership),
		&b->identity, &b->sockets)));
}

static int
read_acceptance(struct bookie *b)
{
	b->is_damage_accepted =
	    bk_damage_is_accepted(membership_tree(b->membership),
		b->identity.id) == BK_OK;
	return (0);
}

static bool
accepts_damage(const struct bookie *b)
{
	return (!b->must_be_new &&
	    (b->options->accept_damage || b->is_damage_accepted));
}

static struct cookie_subject
subject_of(const struct bookie *b)
{
	return ((struct cookie_subject){
	    .bookie_id = b->identity.id,
	    .paths = &b->paths,
	    .instance_id = membership_instance(b->membership),
	    .must_be_new = b->must_be_new,
	    .accepts_damage = accepts_damage(b),
	});
}

static int
check_cookies(struct bookie *b)
{
	const struct cookie_subject subject = subject_of(b);
	const struct paths *p = &b->paths;
	enum bk_status status =
	    cookie_check(membership_tree(b->membership), &subject, &b->cookies);

	for (size_t i = 0;
	     b->cookies.lost_dir != NULL && i < p->ndata + p->njournal; i++)
		if (bk_new_dirs_make(paths_current(p, i)) == -1) {
			bk_log(BK_LOG_ERROR, "%s: %s", paths_dir(p, i),
			    strerror(errno));
			return (EX_OSERR);
		}
	if (status == BK_OK)
		old_store_retire(b->loop, membership_tree(b->membership),
		    bk_common.cluster, b->paths.data[0]);
	return (exit_status(status));
}

/* This step precedes watch_files(), which would restore the old cookies. */
static int
record_paths(struct bookie *b)
{
	const struct cookie_subject subject = subject_of(b);

	if (b->cookies.has_old_paths)
		cookie_update_paths(membership_tree(b->membership), &subject);
	return (0);
}

static int
watch_files(struct bookie *b)
{
	if (store_watch_files(b->store) == 0)
		return (0);
	bk_log(BK_LOG_ERROR, "cannot start to check the bookie's files: %s",
	    strerror(errno));
	return (EX_OSERR);
}

/* Call this after open_store(), which records any loss in the manifest. The
 * operator's acceptance must not cover a later loss, so it is then withdrawn. */
static int
settle_damage(struct bookie *b)
{
	const struct cookie_subject subject = subject_of(b);
	const struct bk_tree *tree = membership_tree(b->membership);
	enum bk_status status;

	if (b->cookies.lost_dir != NULL &&
	    (status = cookie_restore(tree, &subject)) != BK_OK)
		return (exit_status(status));
	if (b->is_damage_accepted &&
	    (status = bk_damage_accept(tree, b->identity.id, false)) != BK_OK)
		bk_log(BK_LOG_WARNING,
		    "bookie %s: its next start may accept damage too, because "
		    "the metadata store cannot be updated: %s",
		    b->identity.id, bk_status_text(status));
	return (0);
}

static int
read_generation(struct bookie *b)
{
	return (exit_status(generation_read_own(membership_tree(b->membership),
	    b->identity.id, &b->generation)));
}

static void
log_replay(const struct store_replay *r)
{
	if (r->torn_file != NULL)
		bk_log(BK_LOG_WARNING,
		    "journal: discarded %" PRIu64 " bytes of a torn write "
		    "in %s at offset %" PRIu64,
		    r->torn_bytes, r->torn_file, r->torn_offset);
	if (r->batches > 0)
		bk_log(BK_LOG_INFO,
		    "journal: replayed %" PRIu64 " batches with %" PRIu64 " "
		    "records",
		    r->batches, r->entries);
}

static size_t
ballast(const struct bookie *b)
{
	if (b->options->ballast >= 0)
		return (bk_clamp_size(b->options->ballast));
	return (membership_is_local(b->membership) ? MIB : 64 * MIB);
}

/* Return how many file descriptors entry logs may use: a quarter of `all`, the
 * process's descriptor limit, but at most LOGS_OPEN_MAX. start_server() sets
 * aside an equal number for other files, and leaves the remaining descriptors
 * for connections. */
static size_t
log_descriptors(long all)
{
	return (all / 4 < LOGS_OPEN_MAX ? (size_t)all / 4 : LOGS_OPEN_MAX);
}

static int
open_store(struct bookie *b)
{
	const struct options *o = b->options;
	struct store_config config = {
	    .journal_dirs = (const char *const *)b->paths.journal_current,
	    .njournal_dirs = b->paths.njournal,
	    .ledger_dirs = (const char *const *)b->paths.data_current,
	    .nledger_dirs = b->paths.ndata,
	    .memtable_bytes = bk_clamp_size(o->memory),
	    .journal_max = bk_clamp_size(o->journal_size),
	    .ballast_bytes = ballast(b),
	    .limits_ballast = o->ballast < 0,
	    .high_mark = (double)o->disk_full / 100,
	    .low_mark = (double)o->disk_resume / 100,
	    .accept_damage = accepts_damage(b),
	    .lost_dir = b->cookies.lost_dir,
	    .generation = b->generation.number,
	    .position = b->generation.position,
	    .compact_rate = (uint64_t)o->compact_rate,
	    .scrub_every = o->scrub_every,
	    .no_compression = bk_common_uncompressed(),
	    .open_logs = log_descriptors(bk_daemon_raise_descriptors()),
	};
	struct store_replay replay = {0};
	struct start_timeout *extender = start_timeout_extend();
	const char *why = "";
	enum bk_status status;

	status = store_open(b->loop, &config, &bookie_store_events, b,
	    &b->store, &replay, &why);
	start_timeout_stop(extender);
	if (status == BK_EDAMAGE)
		bk_log(BK_LOG_ERROR,
		    "%s; restore the latest version of the affected files, or "
		    "run 'bk-ledger bookie --accept-damage %s'",
		    why, b->identity.id);
	else if (status != BK_OK)
		bk_log(BK_LOG_ERROR, "%s", why);
	if (status != BK_OK)
		return (bk_status_exit(status));
	log_replay(&replay);
	if (o->read_only) {
		b->operator_readonly = true;
		store_set_readonly(b->store, true);
	}
	if (store_readonly(b->store, &why))
		bk_log(BK_LOG_WARNING, "the bookie is read-only: %s", why);
	return (0);
}

/* Return whether `status` means that the embedded metadata store is full or
 * locked. The bookie then starts anyway, so that clients can still read. */
static bool
is_unwritable(enum bk_status status)
{
	return (status == BK_ENOSPACE || status == BK_EHELD);
}

static enum bk_status
await_claim(struct bookie *b)
{
	enum bk_status status = id_lock_flush(b->id_lock);

	return (status == BK_OK ? status :
				  generation_failed(b->identity.id, status));
}

static int
search_limbo(struct bookie *b)
{
	struct limbo_search_config config = {
	    .tree = membership_tree(b->membership),
	    .store = b->store,
	    .bookie_id = b->identity.id,
	    .id_lock = b->id_lock,
	    .is_resumed = b->generation.exists,
	};

	return (exit_status(limbo_search_start(&config, &b->limbo_search)));
}

/* Take over the id from its previous process, and then start a new generation,
 * which outdates every copy of the directories. In the opposite order, a copy
 * that fails to get the id would look newer than the original. */
static int
lock_id(struct bookie *b)
{
	struct id_lock_config config = {
	    .tree = membership_tree(b->membership),
	    .bookie_id = b->identity.id,
	    .found = b->generation,
	    .lost = bookie_session_failed,
	    .arg = b,
	};
	uint64_t generation = store_generation(b->store);
	struct start_timeout *extender = start_timeout_extend();
	char lock[PATH_MAX];
	enum bk_status status;

	store_lock_path(b->store, lock, sizeof(lock));
	status = predecessor_await(&config, lock, generation);
	start_timeout_stop(extender);
	if (status != BK_OK)
		return (exit_status(status));
	if ((b->id_lock = id_lock_new(&config)) == NULL) {
		bk_log(BK_LOG_ERROR, "out of memory");
		return (EX_OSERR);
	}
	status = await_claim(b);
	if (b->is_stopping || (status != BK_OK && !is_unwritable(status)))
		return (exit_status(status));
	if (b->generation.number == 0)
		return (search_limbo(b));
	store_advance(b->store, generation_after(generation));
	if (status == BK_OK)
		status = await_claim(b);
	return (is_unwritable(status) ? 0 : exit_status(status));
}

/* Start garbage collection, which first checks whether the metadata store was
 * restored from a backup. Call this before check_ids(), which may advance the
 * ledger id counter and so erase the evidence of a restore. */
static int
start_collection(struct bookie *b)
{
	struct history_config config = {
	    .tree = membership_tree(b->membership),
	    .store = b->store,
	    .bookie_id = b->identity.id,
	    .instance_id = membership_instance(b->membership),
	    .dir = b->paths.data_current[0],
	};

	if ((b->gc = gc_open(&config)) == NULL) {
		bk_log(BK_LOG_ERROR, "out of memory");
		return (EX_OSERR);
	}
	gc_set_schedule(b->gc, bookie_gc_interval(b->options),
	    b->options->gc_interval < 0);
	return (exit_status(gc_start(b->gc)));
}

static int
start_server(struct bookie *b)
{
	long all = bk_daemon_raise_descriptors();
	size_t descriptors = (size_t)all - 2 * log_descriptors(all);
	struct server_config config = {
	    .tree = membership_tree(b->membership),
	    .max_connections = (size_t)b->options->max_connections,
	    .max_frame = (size_t)bk_common.max_frame,
	    .max_queued_bytes = QUEUED_BYTES_LIMIT,
	    .frame_timeout = FRAME_LIMIT,
	    .write_timeout = WRITE_LIMIT,
	};

	if (bk_trust_config_open(&config.trust) == -1)
		return (EX_CONFIG);
	if (config.max_connections > descriptors)
		config.max_connections = descriptors;
	b->server = server_new(b->loop, b->store, &config);
	if (b->server == NULL ||
	    bk_conn_set_listen(server_connections(b->server), &b->sockets) ==
		-1) {
		bk_log(BK_LOG_ERROR, "cannot accept client connections: %s",
		    strerror(errno));
		return (EX_OSERR);
	}
	b->admin = admin_socket_new(b->loop, b->paths.data[0],
	    &bookie_admin_events, b);
	if (b->admin == NULL)
		bk_log(BK_LOG_WARNING,
		    "%s/admin: cannot create the admin socket: %s",
		    b->paths.data[0], strerror(errno));
	return (0);
}

/* Start watching the metadata store for admin commands and for admin flags, the
 * operator's persistent settings for this bookie. This step precedes
 * registration, because the flags decide whether the bookie registers as
 * read-only. */
static int
start_admin_commands(struct bookie *b)
{
	struct admin_commands_config config = {
	    .tree = membership_tree(b->membership),
	    .bookie_id = b->identity.id,
	    .store = b->store,
	    .gc = b->gc,
	    .flags_changed = bookie_set_admin_flags,
	    .retired = bookie_retire,
	    .arg = b,
	};
	enum bk_status status = BK_ENOMEM;

	b->commands = admin_commands_new(b->loop, &config);
	if (b->commands != NULL)
		status = admin_commands_await_flags(b->commands);
	if (status == BK_OK)
		return (0);
	if (status != BK_ECANCELED)
		bk_log(BK_LOG_ERROR,
		    "bookie %s: cannot watch the metadata store for "
		    "admin commands: %s",
		    b->identity.id, bk_status_text(status));
	return (exit_status(status));
}

/* Advance the cluster's ledger id counter if it could reissue the id of a
 * ledger that this bookie stores. A failure does not stop the bookie, which can
 * still serve reads. */
static int
check_ids(struct bookie *b)
{
	id_check(membership_tree(b->membership), b->store);
	return (0);
}

static int
publish_restriction(struct bookie *b)
{
	restriction_publish(membership_tree(b->membership), b->identity.id,
	    true);
	return (0);
}

/* This step follows check_ids(), because it may create ledgers. */
static int
start_expiry(struct bookie *b)
{
	b->expiry = expiry_start(b->loop, membership_tree(b->membership),
	    membership_store_dir(b->membership), bookie_gc_interval(b->options),
	    b->options->gc_interval < 0);
	if (b->expiry != NULL)
		return (0);
	bk_log(BK_LOG_ERROR, "out of memory");
	return (EX_OSERR);
}

/* Clients connect only to registered bookies. A bookie must therefore stay
 * registered if inetd or systemd is to start it again after an idle exit. */
static bool
stays_listed(const struct bookie *b)
{
	return (b->options->stay_listed ||
	    (b->options->idle_exit > 0 && b->inherited->how != BK_START_PLAIN));
}

static int
register_bookie(struct bookie *b)
{
	enum bk_status status;

	bookie_advertise_space(b);
	status = membership_register(b->membership, b->identity.id,
	    &b->identity.info, store_readonly(b->store, NULL), stays_listed(b));
	return (exit_status(status));
}

static int
start_limbo_repair(struct bookie *b)
{
	struct limbo_repair_config limbo_repair = {
	    .tree = membership_tree(b->membership),
	    .store = b->store,
	    .bookie_id = b->identity.id,
	};

	b->limbo_repair = limbo_repair_new(&limbo_repair);
	if (b->limbo_repair != NULL)
		return (0);
	bk_log(BK_LOG_ERROR, "out of memory");
	return (EX_OSERR);
}

/* Start the idle timer last, so that the startup does not count as idle
 * time. */
static int
start_idle_timer(struct bookie *b)
{
	struct idle_config idle = {
	    .time = b->options->idle_exit,
	    .tree = membership_tree(b->membership),
	    .store_dir = membership_store_dir(b->membership),
	    .server = b->server,
	    .leave = bookie_idle_exit,
	    .arg = b,
	};

	if (idle.time == 0 || (b->idle = idle_new(&idle)) != NULL)
		return (0);
	bk_log(BK_LOG_ERROR, "out of memory");
	return (EX_OSERR);
}

static int
report_ready(struct bookie *b)
{
	char who[sizeof("bookie ") + sizeof(b->identity.id)];

	b->watchdog = bk_watchdog_new(b->loop);
	(void)snprintf(who, sizeof(who), "bookie %s", b->identity.id);
	return (bk_daemon_announce(&b->options->run, &b->sockets, who));
}

int
bookie_create(struct bookie *b)
{
	static int (*const steps[])(struct bookie * b) = {create_loop,
	    bind_sockets, find_identity, watch_stop_signals, check_dirs,
	    join_cluster, check_cookies};
	size_t i;
	int status = 0;

	for (i = 0; i < sizeof(steps) / sizeof(steps[0]) && status == 0; i++)
		status = steps[i](b);
	return (status);
}

int
bookie_start(struct bookie *b)
{
	static int (*const steps[])(struct bookie * b) = {create_loop,
	    bind_sockets, open_web, check_guards, find_identity,
	    watch_stop_signals, check_dirs, check_ports_file, join_cluster,
	    await_address, read_acceptance, check_cookies, read_generation,
	    open_store, settle_damage, lock_id, record_paths, watch_files,
	    start_collection, start_server, check_ids, start_limbo_repair,
	    start_admin_commands, publish_restriction, start_expiry,
	    register_bookie, start_idle_timer, report_ready};
	size_t i;
	int status = 0;

	for (i = 0; i < sizeof(steps) / sizeof(steps[0]) && status == 0; i++) {
		status = steps[i](b);
		if (b->is_stopping)
			return (status);
	}
	b->is_serving = status == 0;
	return (status);
}
