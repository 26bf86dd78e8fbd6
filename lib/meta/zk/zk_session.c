/*
 * zk_session.c - establish, monitor and renew the ZooKeeper session.
 *
 * The C client reports nothing while no server is reachable, and waits two
 * thirds of the session timeout for a server that hangs. While there is no
 * connection, a timer therefore probes all servers, steers the client to one
 * that works, and reports what the probes found.
 */
#include "meta/zk/meta_zk.h"

#include "base/log/log.h"
#include "meta/zk/zk_log.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TICK (100 * BK_MS)
/* If no connection is established within this time, send a status command (a
 * probe) to each server, to find one that works. */
#define PROBE_DELAY (200 * BK_MS)
#define PROBE_INTERVAL (2 * BK_SECOND)
/* Abandon a connection attempt after this time if a probe has found another
 * server that is serving requests. */
#define HEAD_START (500 * BK_MS)
/* Abandon any connection attempt after this time. A ZooKeeper server that is
 * starting up may accept a connection and never respond on it. */
#define ATTEMPT_MAX (10 * BK_SECOND)
/* Limits the rate of reconnection: one pass over all servers takes at least
 * this long. */
#define ROUND_MIN (200 * BK_MS)
#define AFTER_LOOKUP (3 * BK_SECOND)

static void open_client(void *arg);

static void
begin_outage(struct meta_zk *m)
{
	m->probe_due = bk_clock_now() + PROBE_DELAY;
	m->attempt_timeout = m->lease / 4;
	m->majority_seen = false;
	bk_timer_set(m->tick, TICK);
}

/* Point the ZooKeeper client at one server. zoo_set_servers() ignores a new
 * list that differs from the current one only in the ports, but it does notice
 * a different length. To force the change, first set a list that names the
 * server twice, and then a list that names it once. */
static void
set_server(struct meta_zk *m, const char *server)
{
	char twice[128];

	(void)snprintf(twice, sizeof(twice), "%s,%s", server, server);
	(void)zoo_set_servers(m->zh, twice);
	(void)zoo_set_servers(m->zh, server);
}

void
bk_zk_next_server(struct meta_zk *m, int rc)
{
	const char *server;

	if (zoo_state(m->zh) == ZOO_CONNECTED_STATE)
		return;
	if (m->link != NULL) {
		bk_zk_link_lost(m, rc);
		return;
	}
	bk_zk_hosts_failed(m->hosts, rc == ZCONNECTIONLOSS && !m->abandoned);
	bk_zk_forget_fd(m);
	m->rejected = NULL;
	if ((server = bk_zk_hosts_next(m->hosts)) == NULL)
		return;
	set_server(m, server);
	m->attempt_due = bk_clock_now() +
	    ROUND_MIN / (int64_t)bk_zk_hosts_survey(m->hosts).nservers;
}

static void
set_serving(struct meta_zk *m)
{
	uint64_t session = (uint64_t)zoo_client_id(m->zh)->client_id;
	bool fresh = m->session != 0 && m->session != session;

	bk_timer_stop(m->tick);
	m->rejected = NULL;
	m->session = session;
	m->connect_deadline = BK_FOREVER;
	m->lease = zoo_recv_timeout(m->zh) * BK_MS;
	m->lease_over = false;
	m->reason[0] = '\0';
	if (m->link != NULL)
		bk_zk_link_connected(m);
	else
		bk_zk_hosts_forget(m->hosts);
	bk_meta_report_state(&m->q,
	    fresh ? BK_META_NEW_SESSION : BK_META_CONNECTED, BK_OK, "");
}

/* The client itself ends a connection that is silent for two thirds of the lease. */
static void
set_lost(struct meta_zk *m)
{
	bool was_silent = bk_clock_now() - m->last_received > m->lease / 2;

	m->connected = m->serving = false;
	begin_outage(m);
	bk_meta_report_state(&m->q, BK_META_CONNECTING,
	    was_silent ? BK_ETIMEOUT : BK_ESTORE,
	    "the connection to ZooKeeper was lost");
}

/* Track the connection by polling the ZooKeeper client's state, because the
 * client may skip or repeat connection events. */
void
bk_zk_update_state(struct meta_zk *m)
{
	bool connected = zoo_state(m->zh) == ZOO_CONNECTED_STATE;

	if (connected && !m->serving)
		bk_zk_verify(m);
	if (connected && m->serving && !m->connected) {
		m->connected = true;
		set_serving(m);
	}
	if (!connected && m->connected && m->link != NULL)
		bk_zk_next_server(m, ZCONNECTIONLOSS);
	else if (!connected && m->connected)
		set_lost(m);
	else if (!connected)
		m->serving = false;
}

void
bk_zk_close_client(struct meta_zk *m)
{
	zhandle_t *zh = m->zh;

	bk_zk_forget_fd(m);
	m->zh = NULL;
	m->verifying = m->connected = m->serving = false;
	m->rejected = NULL;
	m->in_client++;
	if (zh != NULL)
		(void)zookeeper_close(zh);
	m->in_client--;
}

/* Replace an expired session. The new session has none of the old watches and
 * ephemeral nodes, so every watch is fired with BK_WATCH_SESSION. */
void
bk_zk_renew(struct meta_zk *m)
{
	bool was_connected = m->connected;

	if (m->link != NULL) {
		bk_zk_fail(m, BK_ESESSION, "session expired");
		return;
	}
	bk_log(BK_LOG_DEBUG, "zookeeper: session %" PRIx64 " has expired",
	    m->session);
	bk_zk_close_client(m);
	m->expired = false;
	bk_zk_ephemerals_clear(&m->ephemerals);
	if (was_connected)
		bk_meta_report_state(&m->q, BK_META_CONNECTING, BK_ESESSION,
		    "session expired");
	bk_zk_fail_writes(m, BK_ESESSION);
	bk_watches_fire_all(&m->watches, BK_WATCH_SESSION);
	bk_zk_deliver_events(m);
	if (!m->q.closed) {
		begin_outage(m);
		open_client(m);
	}
}

/* Handle session expiry and authentication failure reported by the client. */
static void
session_event(zhandle_t *zh, int type, int state, const char *path, void *ctx)
{
	struct meta_zk *m = ctx;

	(void)zh;
	(void)path;
	if (m->q.closed || type != ZOO_SESSION_EVENT)
		return;
	if (state == ZOO_EXPIRED_SESSION_STATE)
		m->expired = true;
	else if (state == ZOO_AUTH_FAILED_STATE)
		bk_zk_fail(m, BK_EACCESS,
		    "the ZooKeeper server rejected the credentials");
}

static int
add_auth(struct meta_zk *m)
{
	const char *login = m->auth != NULL ? m->auth : "";
	int r = ZOK;

	while (r == ZOK && *login != '\0') {
		size_t len = strcspn(login, "\n");

		r = zoo_add_auth(m->zh, "digest", login, (int)len, NULL, NULL);
		login += len + (login[len] == '\n');
	}
	return (r);
}

void
bk_zk_open_client(struct meta_zk *m, const char *server, const clientid_t *id)
{
	int timeout = (int)(m->session_timeout / BK_MS);

	bk_zk_log_level();
	m->zh = zookeeper_init2(server, session_event, timeout, id, m,
	    ZOO_NO_LOG_CLIENTENV, bk_zk_log);
	if (m->zh == NULL) {
		bk_zk_fail(m, errno == ENOMEM ? BK_ENOMEM : BK_ESTORE,
		    strerror(errno));
		return;
	}
	(void)zoo_set_servers_resolution_delay(m->zh, -1);
	if (add_auth(m) != ZOK) {
		bk_zk_fail(m, BK_ENOMEM,
		    "cannot pass the credentials to the ZooKeeper client "
		    "library");
		return;
	}
	bk_zk_schedule(m);
}

/* Create the ZooKeeper client handle. Do nothing if the handle already exists,
 * or if no server's host name has been resolved yet. */
static void
open_client(void *arg)
{
	struct meta_zk *m = arg;
	const char *server;

	if (m->zh == NULL && m->failed == BK_OK &&
	    (server = bk_zk_hosts_next(m->hosts)) != NULL)
		bk_zk_open_client(m, server, NULL);
}

/* Log why there is still no usable connection to ZooKeeper. Log only if the
 * cause has changed, and at most once per session timeout. */
static void
log_cause(struct meta_zk *m, int64_t now)
{
	char cause[sizeof(m->reason)];

	if (m->rejected != NULL)
		(void)snprintf(cause, sizeof(cause), "%s", m->rejected);
	else
		bk_zk_hosts_explain(m->hosts, cause, sizeof(cause));
	if (now < m->log_due || strcmp(cause, m->reason) == 0)
		return;
	m->log_due = now + m->lease;
	memcpy(m->reason, cause, sizeof(cause));
	bk_log(BK_LOG_WARNING, "metadata store: cannot reconnect: %s", cause);
}

static void
check_session_timeout(struct meta_zk *m, int64_t now)
{
	char reason[100];

	if (m->session == 0 || m->lease_over ||
	    now - m->last_received < m->lease)
		return;
	m->lease_over = true;
	(void)snprintf(reason, sizeof(reason),
	    "no response from ZooKeeper for %lld s",
	    (long long)(m->lease / BK_SECOND));
	bk_meta_report_state(&m->q, BK_META_CONNECTING, BK_ESESSION, reason);
}

/* After a permanent failure, close the ZooKeeper client and fail the queued
 * calls. This function runs from a timer, because the client cannot be closed
 * from its own callbacks. If more calls are queued later, the function runs
 * again and fails them too. */
static void
end_failed(struct meta_zk *m)
{
	bk_meta_enter(&m->q);
	bk_timer_stop(m->tick);
	bk_zk_close_client(m);
	if (!m->failure_reported)
		bk_meta_report_state(&m->q, BK_META_FAILED, m->failed,
		    m->reason);
	m->failure_reported = true;
	bk_meta_calls_fail(&m->resend, m->failed);
	bk_meta_calls_fail(&m->q.calls, m->failed);
	bk_meta_leave(&m->q);
}

void
bk_zk_fail(struct meta_zk *m, enum bk_status status, const char *reason)
{
	if (m->q.closed || m->failed != BK_OK)
		return;
	m->failed = status;
	if (reason != m->reason)
		(void)snprintf(m->reason, sizeof(m->reason), "%s", reason);
	if (m->link != NULL)
		(void)snprintf(m->link->failure, sizeof(m->link->failure),
		    "its connection to ZooKeeper has failed: %.200s", reason);
	bk_timer_set(m->tick, 0);
}

/* Abandon a connection attempt that takes too long, so that the next server is
 * tried. Each time m->attempt_timeout expires, it is doubled, so that the
 * client can still connect if all servers are slow. */
static void
check_attempt(struct meta_zk *m, const struct bk_zk_survey *survey, int64_t now)
{
	int64_t waited = now - m->dialed;

	if (m->fd == NULL || m->abandoned)
		return;
	if (waited >= ATTEMPT_MAX ||
	    (survey->has_better && waited >= HEAD_START)) {
		bk_zk_abandon(m);
	} else if (survey->nservers > 1 && waited >= m->attempt_timeout) {
		m->attempt_timeout *= 2;
		bk_zk_abandon(m);
	}
}

/* Return whether to treat the session as expired although no server has
 * reported an expiry. This is needed if ZooKeeper was restored from a backup. A
 * restored server disconnects every client that has seen a transaction newer
 * than the backup, and never tells it that its session is gone. The session
 * therefore counts as expired once a working server has refused it for a whole
 * session timeout. */
static bool
is_session_refused(const struct meta_zk *m, const struct bk_zk_survey *survey)
{
	return (m->zh != NULL && zoo_client_id(m->zh)->client_id != 0 &&
	    zoo_state(m->zh) != ZOO_CONNECTED_STATE &&
	    survey->refusing_for > m->lease);
}

/* While there is no connection, probe the servers periodically and abandon a
 * connection attempt that takes too long. Start a new session if a working
 * server keeps refusing the current session. */
static void
find_server(struct meta_zk *m, const struct bk_zk_survey *survey, int64_t now)
{
	if (now >= m->probe_due) {
		m->probe_due = now + PROBE_INTERVAL;
		bk_zk_hosts_probe(m->hosts);
		/* The machine may have got an address of the servers' family. */
		open_client(m);
	}
	check_attempt(m, survey, now);
	if (!is_session_refused(m, survey))
		return;
	bk_log(BK_LOG_WARNING,
	    "metadata store: ZooKeeper is running but has refused the "
	    "session for %lld s; starting a new session",
	    (long long)(survey->refusing_for / BK_SECOND));
	bk_zk_hosts_forget(m->hosts);
	bk_zk_renew(m);
}

static void
tick(void *arg)
{
	struct meta_zk *m = arg;
	int64_t now = bk_clock_now(), grace;
	struct bk_zk_survey survey;
	bool needs_tls;

	if (m->failed != BK_OK) {
		end_failed(m);
		return;
	}
	if (m->link != NULL)
		return;
	bk_timer_set(m->tick, TICK);
	survey = bk_zk_hosts_survey(m->hosts);
	m->majority_seen |= survey.majority_runs;
	grace =
	    m->majority_seen || survey.majority_may_run ? m->election_grace : 0;
	/* The default timeout leaves time to connect after a slow lookup. */
	if (survey.resolving && m->election_grace > 0 &&
	    m->connect_deadline < now + AFTER_LOOKUP)
		m->connect_deadline = now + AFTER_LOOKUP;
	needs_tls = m->session == 0 && survey.complete && survey.needs_tls;
	if (needs_tls || now - grace >= m->connect_deadline) {
		bk_zk_hosts_explain(m->hosts, m->reason, sizeof(m->reason));
		bk_zk_fail(m, needs_tls ? BK_ETLS : BK_ESTORE, m->reason);
		return;
	}
	bk_meta_enter(&m->q);
	if (m->rejected != NULL)
		bk_zk_schedule(m);
	else
		find_server(m, &survey, now);
	if (!m->q.closed)
		check_session_timeout(m, now);
	if (!m->q.closed &&
	    (m->rejected != NULL ||
		(m->lease_over && bk_zk_hosts_survey(m->hosts).complete)))
		log_cause(m, now);
	/* A deadline for the first connection also ends the calls that await it. */
	if (!m->q.closed && m->connect_deadline == BK_FOREVER)
		bk_zk_expire_calls(m, now - grace);
	bk_meta_leave(&m->q);
}

enum bk_status
bk_zk_start(struct meta_zk *m, const char *hosts)
{
	m->timer = bk_timer_new(m->q.loop, bk_zk_drive_timer, m);
	m->tick = bk_timer_new(m->q.loop, tick, m);
	if (m->timer == NULL || m->tick == NULL)
		return (BK_ENOMEM);
	if (m->link != NULL)
		return (bk_zk_link_start(m));
	m->hosts = bk_zk_hosts_new(m->q.loop, hosts, open_client, m);
	if (m->hosts == NULL)
		return (BK_ENOMEM);
	begin_outage(m);
	open_client(m);
	return (BK_OK);
}

void
bk_zk_stop(struct meta_zk *m)
{
	bk_zk_unschedule(m);
	bk_zk_hosts_free(m->hosts);
	bk_timer_free(m->timer);
	bk_timer_free(m->tick);
	m->hosts = NULL;
	m->timer = m->tick = NULL;
}
