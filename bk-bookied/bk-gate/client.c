/* client.c - accepts the gate's connections, and handles their frames and heartbeats. */
#include "bk-bookied/bk-gate/gate.h"
#include "meta/ledger/tree.h"
#include "meta/store/node.h"

#include "base/xalloc.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#define TIMEOUT_MIN (2 * BK_SECOND)
#define TIMEOUT_MAX (3600 * BK_SECOND)
/* A connection without a session is closed after this time or this much input, which
 * has room for the encrypted batch that begins with the HELLO. */
#define HELLO_TIMEOUT (30 * BK_SECOND)
#define HELLO_INPUT ((size_t)72 << 10)

enum { INSTANCE, COOKIES, LOADING, RETENTION, WELCOME_NODES };

/* Read the nodes for a WELCOME in one round trip. A missing one gives an empty result, and so
 * does a corrupt default retention. */
static enum bk_status
read_nodes(const struct bk_tree *tree, struct bk_node nodes[WELCOME_NODES])
{
	static const char *const suffixes[] = {[INSTANCE] = "/INSTANCEID",
	    [COOKIES] = "/cookies",
	    [LOADING] = BK_META_LOADING,
	    [RETENTION] = BK_DEFAULT_RETENTION_PATH};
	struct bk_node_call *calls[WELCOME_NODES];
	enum bk_status status, result = BK_OK;
	char path[BK_PATH_MAX + 1];

	for (size_t i = 0; i < WELCOME_NODES; i++) {
		bk_tree_path(tree, path, "%s", suffixes[i]);
		calls[i] =
		    bk_node_begin_get(tree->meta, path, BK_NO_WATCH, &nodes[i]);
	}
	for (size_t i = 0; i < WELCOME_NODES; i++)
		if ((status = bk_node_end(tree->meta, calls[i])) != BK_OK &&
		    status != BK_ENONODE &&
		    (i != RETENTION || status != BK_EBADMETA))
			result = status;
	return (result);
}

static enum bk_status
open_store(struct gate_client *c)
{
	struct gate *gate = c->gate;
	enum bk_status status = BK_OK;

	if (gate->is_embedded)
		c->tree = gate->runtime->tree;
	else
		status = gate_link_open(c);
	if (status != BK_OK || !c->is_limited)
		return (status);
	/* The cluster may have been replaced by one with another layout. */
	if (!gate->is_embedded &&
	    (status = bk_tree_open(&c->tree, NULL)) != BK_OK)
		return (status);
	if (gate->runtime == NULL)
		return (BK_ESTORE);
	c->rules = rules_peer_new(&c->tree, &gate->runtime->client, &c->peer,
	    &c->session->account->growth);
	return (BK_OK);
}

static void
welcome(void *arg)
{
	struct gate_client *c = arg;
	const struct gate_defaults *defaults = gate_options_defaults();
	struct bk_default_retention retention = defaults->retention;
	struct bk_node nodes[WELCOME_NODES] = {0};
	const struct bk_bytes *instance = &nodes[INSTANCE].data;
	enum bk_status status;
	char id[64];

	if ((status = open_store(c)) == BK_OK)
		status = read_nodes(&c->tree, nodes);
	bk_default_retention_fill(&retention, nodes[RETENTION].data);
	(void)snprintf(id, sizeof(id), "%.*s", (int)instance->len,
	    instance->len > 0 ? (const char *)instance->data : "");
	if (status == BK_OK)
		gate_client_send(c,
		    &(struct bk_gate_frame){.type = BK_GATE_WELCOME,
			.version = BK_GATE_VERSION,
			.timeout_ms = (uint32_t)(c->session->timeout / BK_MS),
			.ticket = {c->session->ticket, c->session->ticket_len},
			.session = c->session->id,
			.instance = id,
			.is_embedded = c->gate->is_embedded,
			.is_loading = nodes[LOADING].stat.owner != 0,
			.is_append_only =
			    bk_server_conn_is_append_only(&c->peer),
			.nbookies = nodes[COOKIES].stat.nchildren,
			.keep_time = retention.keep_time,
			.keep_size = retention.keep_size,
			.ensemble = defaults->ensemble,
			.write_quorum = defaults->write_quorum,
			.ack_quorum = defaults->ack_quorum,
			.servers = c->gate->options->servers});
	else
		gate_client_dismiss(c, status);
	for (size_t i = 0; i < WELCOME_NODES; i++)
		bk_node_fini(&nodes[i]);
	c->is_busy = false;
	if (!c->is_closed)
		gate_client_update(c);
}

static void
on_hello(struct gate_client *c, const struct bk_gate_frame *f)
{
	struct gate *gate = c->gate;
	int64_t timeout = MAX(f->timeout_ms * BK_MS, TIMEOUT_MIN);
	enum bk_status status;
	char why[RULES_WHY];

	c->is_limited = !bk_server_conn_has_all_rights(&c->peer);
	status = gate_session_attach(c, f->ticket, MIN(timeout, TIMEOUT_MAX));
	c->is_busy = true;
	if (status == BK_OK)
		status = bk_fiber_run(gate->store->env, &c->fiber, welcome, c);
	if (status == BK_ETOOMANY) {
		(void)snprintf(why, sizeof(why),
		    "this key has reached its limit of sessions; stop some of its "
		    "programs, or give it more than max-sessions=%" PRIu32,
		    gate_client_limit(c, BK_MAX_SESSIONS));
		gate_client_refuse(c, status, why);
	} else if (status == BK_ESESSION) {
		gate_client_refuse(c, status,
		    "the ticket of the session was issued to another key, or by a "
		    "gate with another key");
	} else if (status != BK_OK) {
		gate_client_refuse(c, BK_ESTORE, bk_status_text(status));
	}
}

static void
on_report(void *arg, struct bk_gate_frame *report)
{
	struct gate_client *c = arg;

	c->report = NULL;
	report->servers = c->gate->options->servers;
	if (c->gate->is_embedded)
		report->disk = bk_store_disk_measure(c->gate->store->dir);
	gate_client_send(c, report);
	gate_client_close(c);
}

static void
on_probe(struct gate_client *c, const struct bk_gate_frame *f)
{
	const struct bk_bytes any = {0};

	if (!bk_server_conn_has_right(&c->peer, BK_MAY_MONITOR, any))
		gate_client_refuse(c, BK_EACCESS,
		    "this key lacks the right 'monitor'");
	else if ((c->report = gate_report_new(c->gate->loop, bk_common.cluster,
		      f, on_report, c)) == NULL)
		gate_client_dismiss(c, BK_ENOMEM);
}

static void
run_call(struct gate_client *c, struct bk_gate_frame *f, struct bk_bytes bytes)
{
	c->gate->calls++;
	if (c->is_limited) {
		gate_queue_add(c, f->call, bytes);
	} else {
		gate_call_directly(c, f->call);
		f->call = NULL;
	}
}

/* Return false if the frame is out of place. */
static bool
handle(struct gate_client *c, struct bk_gate_frame *f, struct bk_bytes bytes)
{
	if (c->session == NULL) {
		if (c->report == NULL && f->type == BK_GATE_HELLO)
			on_hello(c, f);
		else if (c->report == NULL && f->type == BK_GATE_PROBE)
			on_probe(c, f);
		else
			return (false);
		return (true);
	}
	c->session->silence = 0;
	if (f->type == BK_GATE_BYE) {
		c->is_leaving = true;
		if (TAILQ_EMPTY(&c->queue))
			gate_session_end(c->session);
	} else if (gate_client_must_reconnect(c)) {
		gate_client_close(c);
	} else if (f->type == BK_GATE_CALL) {
		run_call(c, f, bytes);
	} else {
		return (f->type == BK_GATE_HEARTBEAT);
	}
	return (true);
}

static bool
on_frame(void *arg, uint8_t *payload, size_t len)
{
	struct bk_bytes bytes = {payload, len};
	struct gate_client *c = arg;
	struct bk_gate_frame f;
	enum bk_status status;

	if (gate_client_has_unknown_rights(c))
		gate_client_close(c);
	if (c->is_closed)
		return (false);
	status = bk_gate_decode(bytes, &f);
	if (status == BK_ENOMEM)
		gate_client_refuse(c, BK_ESTORE, bk_status_text(status));
	else if (status != BK_OK || !handle(c, &f, bytes))
		gate_client_refuse(c, BK_EPROTO, "invalid request");
	bk_gate_frame_fini(&f);
	gate_client_update(c);
	return (!c->is_closed);
}

static bool
on_input_over(void *arg, enum bk_conn_end why, const char *what)
{
	struct gate_client *c = arg;

	(void)what;
	if (why != BK_CONN_OVERSIZE || c->is_closed)
		return (false);
	gate_client_refuse(c, BK_ETOOBIG, "the request is larger than 1 MB");
	return (true);
}

static void
on_drained(void *arg)
{
	gate_queue_wake(arg);
	gate_client_update(arg);
}

static void
on_end(void *arg, enum bk_conn_end why, const char *what)
{
	struct gate_client *c = arg;

	bk_server_conn_log_end(&c->peer, why, what);
	gate_client_detach(c);
	bk_conn_free(c->peer.conn);
	c->peer.conn = NULL;
	gate_client_update(c);
}

/* Return how many connections from the address of `c` have no session. */
static size_t
count_strangers(const struct gate_client *c)
{
	const char *port = strrchr(c->peer.name, ':');
	const struct gate_client *other;
	size_t n = 0;

	if (port == NULL)
		return (0);
	LIST_FOREACH(other, &c->gate->clients, next)
		n += other->session == NULL &&
		    strncmp(other->peer.name, c->peer.name,
			(size_t)(port - c->peer.name) + 1) == 0;
	return (n);
}

static int
serve(void *arg, int fd)
{
	struct gate_client *c = xcalloc(1, sizeof(*c));
	struct gate *gate = arg;

	if (bk_server_conn_init(&c->peer, &gate->conns, fd, c) == -1) {
		free(c);
		return (-1);
	}
	c->gate = gate;
	c->tree = (struct bk_tree){.root = GATE_ROOT};
	c->accepted = c->touched = bk_clock_coarse();
	TAILQ_INIT(&c->queue);
	bk_watches_init(&c->watches);
	/* The key is not known yet, so the address stands in for it. */
	if (count_strangers(c) >= MAX(gate->conns.max / 10, 10)) {
		gate_client_log_refusal(c, "too many unfinished handshakes");
		gate_client_detach(c);
		bk_conn_abort(c->peer.conn);
	}
	LIST_INSERT_HEAD(&gate->clients, c, next);
	return (0);
}

/* Return whether a client is alive although no frame of it was read. The gate may be
 * busy with its calls, or a slow link may still carry a request or a response. */
static bool
shows_life(struct gate_client *c)
{
	uint64_t before = c->delivered;

	if ((c->peer.paused & GATE_PAUSE_OUTPUT) == 0)
		return (c->peer.paused != 0 ||
		    bk_conn_silence(c->peer.conn) < c->session->timeout / 4);
	c->delivered = bk_conn_progress(c->peer.conn).delivered;
	return (c->delivered != before);
}

static void
send_heartbeat(struct gate_client *c)
{
	if (!c->is_closed && bk_conn_queued(c->peer.conn) == 0)
		gate_client_send(c,
		    &(struct bk_gate_frame){.type = BK_GATE_HEARTBEAT});
}

static void
on_touched(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct gate_client *c = arg;

	(void)reply;
	c->is_touching = false;
	if (status == BK_OK)
		send_heartbeat(c);
	c->ncalls--;
	gate_client_update(c);
}

/* Keep the ZooKeeper session of a live client alive. The heartbeat follows the response to
 * a sync, so the client moves on in time if this server hangs or cannot reach the leader. */
static void
touch(struct gate_client *c, int64_t now)
{
	const struct gate_session *s = c->session;

	if (c->is_touching || *s->zk.fence == '\0' ||
	    now - c->touched < s->timeout / 5 ||
	    s->silence > s->timeout * 2 / 5)
		return;
	c->is_touching = true;
	c->touched = now;
	c->ncalls++;
	bk_meta_sync(s->link, "/", on_touched, c);
}

static void
tick(struct gate_client *c, int64_t now)
{
	struct gate_session *s = c->session;

	if (s == NULL) {
		if (now - c->accepted > HELLO_TIMEOUT ||
		    bk_conn_unread(c->peer.conn) > HELLO_INPUT)
			gate_client_close(c);
		return;
	}
	if (s->silence > s->timeout / 3 && shows_life(c))
		s->silence = 0;
	if (!c->gate->is_embedded)
		touch(c, now);
	else if (now - c->spoke >= s->timeout / 5)
		send_heartbeat(c);
	gate_client_update(c);
}

void
gate_clients_tick(struct gate *gate)
{
	int64_t now = bk_clock_coarse();
	struct gate_client *c;

	LIST_FOREACH(c, &gate->clients, next)
		if (!c->is_closed)
			tick(c, now);
}

void
gate_clients_close(struct gate *gate)
{
	struct gate_client *c, *next;

	LIST_FOREACH_SAFE(c, &gate->clients, next, next)
		if (c->peer.conn != NULL)
			on_end(c, BK_CONN_CLOSED, "");
}

void
gate_clients_init(struct gate *gate, struct bk_trust *trust)
{
	static const struct bk_conn_events events = {.frame = on_frame,
	    .input_over = on_input_over,
	    .drained = on_drained,
	    .end = on_end};

	TAILQ_INIT(&gate->writers);
	gate->conns = (struct bk_conn_set){.loop = gate->loop,
	    .trust = trust,
	    .envelope = &bk_gate_envelope,
	    .config = {.max_frame = BK_GATE_REQUEST_MAX,
		.out_high = GATE_OUTPUT_HIGH},
	    .events = &events,
	    .serve = serve,
	    .arg = gate,
	    .max = gate_options_connections(gate->options, gate->is_embedded)};
	xcheck(bk_conn_set_init(&gate->conns));
}
