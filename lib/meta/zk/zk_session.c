/*
 * zk_session.c - establish, monitor and renew the ZooKeeper session.
 *
 * The C client reports "connected" before the server has agreed to serve it, so
 * an initial request must succeed before any call is sent. The client also
 * reports nothing while no server is reachable, so a local timer warns when the
 * session may have expired.
 */
#include "meta/zk/meta_zk.h"

#include "base/log.h"
#include "meta/zk/zk_log.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TICK (100 * BK_MS)
/* If the first connection takes longer than this, probe the servers to find the
 * cause. */
#define PROBE_DELAY BK_SECOND
#define PROBE_INTERVAL (2 * BK_SECOND)
#define RESOLVE_FIRST BK_SECOND
#define RESOLVE_AGAIN (30 * BK_SECOND)

static void open_client(struct meta_zk *m);

static void
on_probe_done(void *arg, enum bk_status status, const char *reason)
{
	struct meta_zk *m = arg;

	m->probe = NULL;
	m->probe_due = bk_clock_now() + PROBE_INTERVAL;
	(void)snprintf(m->reason, sizeof(m->reason), "%s", reason);
	if (status == BK_ETLS)
		bk_zk_fail(m, BK_ETLS, reason);
}

void
bk_zk_diagnose(struct meta_zk *m)
{
	if (m->session == 0 && m->probe == NULL &&
	    bk_clock_now() >= m->probe_due)
		m->probe =
		    bk_zk_probe_new(m->q.loop, m->hosts, on_probe_done, m);
}

static void
set_serving(struct meta_zk *m)
{
	uint64_t session = (uint64_t)zoo_client_id(m->zh)->client_id;
	bool fresh = m->session != 0 && m->session != session;

	bk_timer_stop(m->tick);
	bk_zk_probe_cancel(m->probe);
	m->probe = NULL;
	m->session = session;
	m->connect_deadline = BK_FOREVER;
	m->lease = zoo_recv_timeout(m->zh) * BK_MS;
	m->lease_over = false;
	m->reason[0] = '\0';
	bk_meta_report_state(&m->q,
	    fresh ? BK_META_NEW_SESSION : BK_META_CONNECTED, BK_OK, "");
}

static void
set_lost(struct meta_zk *m)
{
	m->connected = m->serving = false;
	bk_timer_set(m->tick, TICK);
	m->resolve_due = bk_clock_now() + RESOLVE_AGAIN;
	bk_meta_report_state(&m->q, BK_META_CONNECTING, BK_ESTORE,
	    "the connection to ZooKeeper was lost");
}

/* Track the connection by polling the ZooKeeper client's state, because the
 * client may skip or repeat connection events. */
void
bk_zk_update_state(struct meta_zk *m)
{
	bool connected = zoo_state(m->zh) == ZOO_CONNECTED_STATE;

	if (connected && !m->connected)
		bk_zk_send_initial(m);
	if (connected && m->serving && !m->connected) {
		m->connected = true;
		set_serving(m);
	}
	if (!connected && m->connected)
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
	m->awaiting_initial = m->connected = m->serving = false;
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
		bk_timer_set(m->tick, TICK);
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

static void
open_client(struct meta_zk *m)
{
	int timeout = (int)(m->session_timeout / BK_MS);

	bk_zk_log_level();
	m->zh = zookeeper_init2(m->list, session_event, timeout, NULL, m,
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

static void
on_resolved(void *arg)
{
	struct meta_zk *m = arg;
	const char *list = bk_zk_hosts_list(m->hosts);
	char *copy;

	m->resolve_due =
	    bk_clock_now() + (list == NULL ? RESOLVE_FIRST : RESOLVE_AGAIN);
	if (list == NULL)
		return;
	if (m->list != NULL && strcmp(list, m->list) == 0)
		return;
	copy = strdup(list);
	if (copy == NULL)
		return;
	free(m->list);
	m->list = copy;
	if (m->zh == NULL)
		open_client(m);
	else
		(void)zoo_set_servers(m->zh, m->list);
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
	    "no response from ZooKeeper for %lld s; the session may have "
	    "expired",
	    (long long)(m->lease / BK_SECOND));
	bk_meta_report_state(&m->q, BK_META_CONNECTING, BK_ESESSION, reason);
}

/* After a permanent failure, close the ZooKeeper client and fail the queued
 * calls. This function runs from a timer, because the client cannot be closed
 * from its own callbacks. Calls that are queued later make it run again. */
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
	bk_timer_set(m->tick, 0);
}

static void
give_up(struct meta_zk *m)
{
	const char *host, *why;
	uint16_t port;

	if (m->list == NULL) {
		host = bk_zk_hosts_unknown(m->hosts, &why);
		(void)snprintf(m->reason, sizeof(m->reason), "%s: %s", host,
		    why);
	} else if (m->reason[0] == '\0') {
		host = bk_zk_hosts_name(m->hosts, 0, &port);
		(void)snprintf(m->reason, sizeof(m->reason),
		    "%s:%u: no response from the ZooKeeper server", host,
		    (unsigned)port);
	}
	bk_zk_fail(m, BK_ESTORE, m->reason);
}

static void
tick(void *arg)
{
	struct meta_zk *m = arg;
	int64_t now = bk_clock_now();

	if (m->failed != BK_OK) {
		end_failed(m);
		return;
	}
	bk_timer_set(m->tick, TICK);
	if (now >= m->connect_deadline) {
		give_up(m);
		return;
	}
	if (now >= m->first_probe_due)
		bk_zk_diagnose(m);
	bk_zk_drop_silent(m, now);
	if (m->resolve_due <= now &&
	    (m->list == NULL || bk_zk_hosts_named(m->hosts)))
		bk_zk_hosts_resolve(m->hosts);
	bk_meta_enter(&m->q);
	check_session_timeout(m, now);
	if (!m->q.closed)
		bk_zk_expire_calls(m, now);
	bk_meta_leave(&m->q);
}

enum bk_status
bk_zk_start(struct meta_zk *m, const char *hosts)
{
	m->timer = bk_timer_new(m->q.loop, bk_zk_drive_timer, m);
	m->tick = bk_timer_new(m->q.loop, tick, m);
	m->hosts = bk_zk_hosts_new(m->q.loop, hosts, on_resolved, m);
	if (m->timer == NULL || m->tick == NULL || m->hosts == NULL)
		return (BK_ENOMEM);
	m->first_probe_due = bk_clock_now() + PROBE_DELAY;
	bk_timer_set(m->tick, TICK);
	bk_zk_hosts_resolve(m->hosts);
	return (BK_OK);
}

void
bk_zk_stop(struct meta_zk *m)
{
	bk_zk_unschedule(m);
	bk_zk_probe_cancel(m->probe);
	bk_zk_hosts_free(m->hosts);
	bk_timer_free(m->timer);
	bk_timer_free(m->tick);
	m->probe = NULL;
	m->hosts = NULL;
	m->timer = m->tick = NULL;
}
