/* gate_probe.c - sends a PROBE to each gate, and collects the reports. */
#include "bk-ledger/common/health/gate_probe.h"

#include "base/xalloc.h"
#include "config/keys/trust_config.h"
#include "env/fiber.h"
#include "loop/conn/dialer.h"
#include "loop/core/addr.h"

#include <bsd/string.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

/* The time for the connection, and again for the handshake. The time for the report exceeds
 * that of the gate's own probes, so that a frozen ZooKeeper does not look like a dead gate. */
#define STEP_TIMEOUT (2 * BK_SECOND)
#define REPORT_TIMEOUT (15 * BK_SECOND)

struct survey {
	struct bk_loop *loop;
	struct bk_trust *trust;
	bool wants_session;
	struct gate_state *gates;
};

struct probe {
	struct gate_state *gate;
	struct bk_dialer dialer;
	struct bk_event step;
};

static void
on_dialed(void *arg, int error)
{
	struct probe *p = arg;

	if (error != 0 && error != ETIMEDOUT)
		p->gate->contact = GATE_UNREACHABLE;
	if (error != 0)
		(void)strlcpy(p->gate->why, bk_dial_strerror(error),
		    sizeof(p->gate->why));
	bk_event_signal(&p->step);
}

static bool
on_frame(void *arg, uint8_t *payload, size_t len)
{
	struct probe *p = arg;
	struct gate_state *g = p->gate;
	struct bk_gate_frame f;
	bool is_valid =
	    bk_gate_decode((struct bk_bytes){payload, len}, &f) == BK_OK &&
	    (f.type == BK_GATE_REPORT || f.type == BK_GATE_ERROR);

	g->contact = GATE_RESPONDED;
	(void)strlcpy(g->why, is_valid ? f.why : "invalid response",
	    sizeof(g->why));
	if (is_valid && f.type == BK_GATE_REPORT) {
		g->condition = GATE_REPORTS;
		g->store = f.store;
		g->digests = f.digests;
		g->disk = f.disk;
		if (strlen(f.servers) < sizeof(g->servers))
			(void)strlcpy(g->servers, f.servers,
			    sizeof(g->servers));
	} else if (is_valid && f.status == BK_EACCESS) {
		g->condition = GATE_DENIES;
	}
	bk_gate_frame_fini(&f);
	bk_event_signal(&p->step);
	return (false);
}

static void
on_end(void *arg, enum bk_conn_end why, const char *what)
{
	struct probe *p = arg;
	struct gate_state *g = p->gate;

	if (why == BK_CONN_REFUSED)
		g->contact = GATE_RESPONDED;
	if (g->condition == GATE_DOWN && *g->why == '\0')
		(void)strlcpy(g->why, what, sizeof(g->why));
	bk_event_signal(&p->step);
}

static enum bk_status
converse(const struct survey *s, struct probe *p)
{
	const struct bk_gate_frame request = {.type = BK_GATE_PROBE,
	    .version = BK_GATE_VERSION,
	    .digests.wants_session = s->wants_session};
	struct bk_env *env = bk_loop_env(s->loop);
	enum bk_status status = bk_event_wait(env, &p->step, BK_FOREVER);
	struct bk_conn *conn = p->dialer.conn;

	if (status != BK_OK || conn == NULL || *p->gate->why != '\0')
		return (status);
	xcheck(bk_gate_encode(&request, bk_conn_out(conn)));
	bk_conn_flush(conn);
	status = bk_event_wait(env, &p->step, STEP_TIMEOUT);
	if (status == BK_ETIMEOUT && bk_conn_peer_key(conn) != NULL)
		status = bk_event_wait(env, &p->step, REPORT_TIMEOUT);
	if (status != BK_ETIMEOUT)
		return (status);
	(void)strlcpy(p->gate->why, "no response", sizeof(p->gate->why));
	return (BK_OK);
}

/* A relative path could not be told from a host with the name "unix". */
static bool
is_socket_path(const char *name)
{
	const char *path = bk_addr_unix_path(name);

	return (path != NULL && *path == '/');
}

static enum bk_status
probe_one(void *arg, size_t i)
{
	static const struct bk_conn_config conn = {.max_frame =
						       BK_GATE_REQUEST_MAX,
	    .out_high = BK_GATE_REQUEST_MAX};
	static const struct bk_conn_events events = {.frame = on_frame,
	    .end = on_end};
	static const struct bk_dialer_config config = {.conn = &conn,
	    .events = &events,
	    .dialed = on_dialed,
	    .timeout = STEP_TIMEOUT};
	const struct survey *s = arg;
	struct probe p = {.gate = &s->gates[i],
	    .dialer = {.loop = s->loop,
		.config = &config,
		.arg = &p,
		.security = {.trust = s->trust,
		    .envelope = &bk_gate_envelope,
		    .name = s->gates[i].name,
		    .strict = true}}};
	char address[sizeof("tcp://") + sizeof(p.gate->name)];
	enum bk_status status;

	(void)snprintf(address, sizeof(address), "%s%s",
	    is_socket_path(p.gate->name) ? "" : "tcp://", p.gate->name);
	if (bk_dialer_connect_address(&p.dialer, address) == -1)
		on_dialed(&p, errno);
	status = converse(s, &p);
	bk_dialer_close(&p.dialer);
	return (status);
}

static bool
is_listed(const struct gate_state *gates, size_t n, const char *name)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(gates[i].name, name) == 0)
			return (true);
	return (false);
}

enum bk_status
gate_probe(struct bk_loop *loop, const char *hosts, bool wants_session,
    struct gate_state **gates, size_t *n)
{
	struct survey s = {.loop = loop, .wants_session = wants_session};
	size_t most = 1;

	*gates = NULL;
	*n = 0;
	if (bk_trust_config_open(&s.trust) == -1)
		return (BK_ECONFIG);
	for (const char *p = hosts; *p != '\0'; p++)
		most += *p == ',';
	*gates = s.gates = xcalloc(most, sizeof(*s.gates));
	while (*hosts != '\0') {
		size_t len = strcspn(hosts, ",");
		char *name = s.gates[*n].name;

		(void)snprintf(name, sizeof(s.gates->name), "%.*s", (int)len,
		    hosts);
		hosts += len + (hosts[len] == ',');
		if (!is_listed(s.gates, *n, name))
			(*n)++;
	}
	return (bk_fiber_each(bk_loop_env(loop), *n, most, probe_one, &s));
}

const char *
gate_role(const struct gate_state *gate)
{
	if (gate->condition != GATE_REPORTS)
		return ("unreachable");
	if (gate->store == BK_GATE_EMBEDDED)
		return ("embedded");
	if (gate->store == BK_GATE_ZK_STOPPED)
		return ("stopped");
	if (gate->store != BK_GATE_ZK_SERVING)
		return ("no-quorum");
	return (gate->digests.is_leader || gate->digests.is_standalone ?
		"leader" :
		"follower");
}
