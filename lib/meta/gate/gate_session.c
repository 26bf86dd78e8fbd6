/*
 * gate_session.c - connects to a gate, and resumes or replaces the session after a
 * failure. Both sides send heartbeats. Any byte counts as a sign of life, so a slow link
 * is not taken for a failed gate.
 */
#include "base/log/log.h"
#include "meta/gate/meta_gate_impl.h"

#include <bsd/string.h>
#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#define DEFAULT_TIMEOUT (10 * BK_SECOND)
#define OUTAGE_TICK (250 * BK_MS)
/* The bounds of the time that an attempt may pass without a response. It doubles with
 * each round of attempts that ends with a timeout. */
#define ATTEMPT_MIN (4 * BK_SECOND)
#define ATTEMPT_MAX (16 * BK_SECOND)
#define SHORT_ATTEMPT BK_SECOND

static void process_input(void *arg);

void
bk_gate_send(struct meta_gate *m, const struct bk_gate_frame *f)
{
	struct bk_conn *conn = m->dialer.conn;

	m->spoke = bk_clock_now();
	if (bk_gate_encode(f, bk_conn_out(conn)) == -1)
		bk_conn_abort(conn);
	bk_conn_flush(conn);
}

static void
say_goodbye(struct meta_gate *m)
{
	if (m->dialer.conn == NULL)
		return;
	bk_gate_send(m, &(struct bk_gate_frame){.type = BK_GATE_BYE});
	bk_conn_push(m->dialer.conn);
}

static void
fail(struct meta_gate *m)
{
	m->has_failed = true;
	bk_timer_set(m->tick, 0);
	bk_meta_report_state(&m->q, BK_META_FAILED, m->cause, m->reason);
}

/* Return whether the latest failure ends the attempts. Once it has had a session, a
 * program may hold data that it has not stored yet, so it keeps trying. */
static bool
is_final(const struct meta_gate *m)
{
	if (m->cause == BK_EMOVED)
		return (true);
	if (m->session != 0 || m->cause == BK_ESTORE || m->cause == BK_ETIMEOUT)
		return (false);
	return (m->cause != BK_ETOOMANY || m->connect_deadline != BK_FOREVER);
}

static size_t
count_gates(const struct meta_gate *m)
{
	size_t n = 0;

	for (const char *p = m->hosts.list; *p != '\0'; p++)
		n += *p == ',';
	return (MAX(n, 1));
}

/* Return whether the current attempt is the last before each gate is tried again. */
static bool
ends_round(const struct meta_gate *m)
{
	return (m->attempts % count_gates(m) == 0);
}

static bool
has_answered(const struct meta_gate *m)
{
	return (
	    m->dialer.conn != NULL && bk_conn_peer_key(m->dialer.conn) != NULL);
}

/* If the current gate has completed its handshake, record that it runs. */
static void
note_running(struct meta_gate *m)
{
	uint64_t bit = (uint64_t)1 << (m->attempts % count_gates(m) % 64);

	if (!has_answered(m) || (m->running & bit) != 0)
		return;
	m->running |= bit;
	m->handshake = bk_clock_now() - m->dialed;
}

/* Return the time to add to the deadlines. If most of several gates run without serving,
 * ZooKeeper is probably electing a leader. */
static int64_t
extra_time(const struct meta_gate *m)
{
	size_t n = count_gates(m),
	       running = (size_t)__builtin_popcountll(m->running);

	return (n > 1 && running > n / 2 ? m->election_grace : 0);
}

/* Abandon the connection or attempt, and schedule the next. */
static void
disconnect(struct meta_gate *m, enum bk_status cause, const char *why)
{
	bool was_welcome = m->is_welcome;

	m->cause = cause;
	(void)snprintf(m->reason, sizeof(m->reason), "gate %s: %s", m->host,
	    why);
	m->is_welcome = false;
	if (!was_welcome)
		note_running(m);
	bk_dialer_close(&m->dialer);
	if (ends_round(m))
		bk_dialer_back_off(&m->dialer);
	/* After an election, the session lasts for only one more timeout. */
	if (extra_time(m) > 0)
		m->dialer.due =
		    MIN(m->dialer.due, bk_clock_now() + m->timeout / 8);
	/* A ticket becomes invalid if a key is renewed. A new session must then wait until a
	 * lost write can no longer take effect. */
	if (cause == BK_ESESSION &&
	    (!m->has_lost_write || bk_clock_now() >= m->ticket_end))
		m->ticket_len = 0;
	bk_buf_fini(&m->input);
	bk_timer_set(m->tick, 0);
	bk_gate_recall(m);
	if (was_welcome) {
		m->lease_end = m->heard + m->timeout;
		m->ticket_end = bk_clock_now() + 2 * m->timeout;
		bk_meta_report_state(&m->q, BK_META_CONNECTING, cause,
		    m->reason);
	} else if (is_final(m)) {
		fail(m);
	} else if (m->session == 0) {
		bk_meta_report_state(&m->q, BK_META_CONNECTING, BK_ESTORE,
		    m->reason);
	}
}

static void
connect_next(struct meta_gate *m)
{
	char address[sizeof("tcp://") + sizeof(m->host)];

	bk_gate_hosts_next(&m->hosts, m->host, sizeof(m->host));
	m->dialed = bk_clock_now();
	m->attempts++;
	(void)snprintf(address, sizeof(address), "tcp://%s", m->host);
	if (bk_dialer_connect_address(&m->dialer, address) == -1)
		disconnect(m, BK_ESTORE, strerror(errno));
}

static void
on_dialed(void *arg, int error)
{
	struct meta_gate *m = arg;

	bk_meta_enter(&m->q);
	if (error != 0) {
		disconnect(m, BK_ESTORE, bk_dial_strerror(error));
	} else {
		m->heard = bk_clock_now();
		bk_gate_send(m,
		    &(struct bk_gate_frame){.type = BK_GATE_HELLO,
			.version = BK_GATE_VERSION,
			.timeout_ms = (uint32_t)(m->timeout / BK_MS),
			.ticket = {m->ticket, m->ticket_len}});
		bk_gate_send_calls(m);
	}
	bk_meta_leave(&m->q);
}

/* Return why a session that replaces an earlier one must not be used, or NULL. A daemon
 * could otherwise register in an unrelated cluster, or act on partly restored metadata. */
static const char *
objection(const struct meta_gate *m, const struct bk_gate_frame *f)
{
	if (*m->instance == '\0' || f->session == m->session)
		return (NULL);
	if (strncmp(f->instance, m->instance, sizeof(m->instance) - 1) != 0)
		return (
		    "the cluster's instance id is missing or has changed; if the "
		    "cluster is new, restart this program, and otherwise see "
		    "RESTORING METADATA in bk-operate(7)");
	return (f->is_loading ?
		"'bk-ledger load' is still restoring the metadata" :
		NULL);
}

/* Return whether the gate serves a complete cluster other than the session's, as after the
 * restore of a backup. Only a restart, which a service gets by ending, can join it. */
static bool
is_other_cluster(const struct meta_gate *m, const struct bk_gate_frame *f)
{
	return (*f->instance != '\0' && !f->is_loading &&
	    strncmp(f->instance, m->instance, sizeof(m->instance) - 1) != 0);
}

/* The watches of an earlier connection fire, because their events may be lost. */
static void
on_welcome(struct meta_gate *m, const struct bk_gate_frame *f)
{
	bool is_replaced = m->session != 0 && m->session != f->session;
	const char *why = objection(m, f);

	if (why != NULL) {
		say_goodbye(m);
		disconnect(m, is_other_cluster(m, f) ? BK_EMOVED : BK_ESTORE,
		    why);
		return;
	}
	if (is_replaced) {
		bk_gate_void_writes(m);
		bk_meta_report_state(&m->q, BK_META_CONNECTING, BK_ESESSION,
		    "session expired");
	}
	if (m->q.closed)
		return;
	m->session = f->session;
	m->timeout = f->timeout_ms * BK_MS;
	memcpy(m->ticket, f->ticket.data, m->ticket_len = f->ticket.len);
	(void)strlcpy(m->instance, f->instance, sizeof(m->instance));
	m->q.base.serves_embedded = f->is_embedded;
	m->q.base.nbookies = f->nbookies;
	m->q.base.append_only = f->is_append_only;
	(void)strlcpy(m->q.base.keep_time, f->keep_time,
	    sizeof(m->q.base.keep_time));
	(void)strlcpy(m->q.base.keep_size, f->keep_size,
	    sizeof(m->q.base.keep_size));
	m->q.base.ensemble = f->ensemble;
	m->q.base.write_quorum = f->write_quorum;
	m->q.base.ack_quorum = f->ack_quorum;
	m->is_welcome = true;
	m->connect_deadline = BK_FOREVER;
	m->attempt_timeout = ATTEMPT_MIN;
	m->has_lost_write = false;
	m->attempts = 0;
	m->running = 0;
	m->lease_end = 0;
	bk_gate_hosts_learn(&m->hosts, f->servers);
	bk_timer_set(m->tick, 0);
	bk_dialer_reset(&m->dialer);
	bk_gate_send_calls(m);
	bk_watches_fire_all(&m->watches, BK_WATCH_SESSION);
	bk_gate_deliver_events(m);
	bk_gate_finish_settled(m);
	bk_meta_report_state(&m->q,
	    is_replaced ? BK_META_NEW_SESSION : BK_META_CONNECTED, BK_OK, "");
}

/* Return false if the frame is out of place. */
static bool
handle(struct meta_gate *m, const struct bk_gate_frame *f)
{
	if (f->type == BK_GATE_ERROR) {
		disconnect(m,
		    f->status == BK_EUNREACHABLE ? BK_ESTORE : f->status,
		    f->why);
	} else if (f->type == BK_GATE_HEARTBEAT) {
		return (true);
	} else if (!m->is_welcome) {
		if (f->type != BK_GATE_WELCOME || f->version > BK_GATE_VERSION)
			return (false);
		on_welcome(m, f);
	} else if (f->type == BK_GATE_EVENT) {
		bk_watches_fire(&m->watches, f->path, f->event);
		bk_gate_deliver_events(m);
	} else {
		return (f->type == BK_GATE_REPLY && bk_gate_complete(m, f));
	}
	return (true);
}

static void
process_input(void *arg)
{
	struct meta_gate *m = arg;
	struct bk_buf input = m->input;
	struct bk_gate_frame f;
	struct bk_cursor c;

	bk_buf_init(&m->input);
	bk_cursor_init(&c, bk_buf_head(&input), bk_buf_len(&input));
	bk_meta_enter(&m->q);
	while (
	    bk_cursor_left(&c) > 0 && !m->q.closed && m->dialer.conn != NULL) {
		struct bk_bytes frame = bk_cursor_bytes(&c, bk_cursor_u32(&c));

		if (bk_gate_decode(frame, &f) != BK_OK || !handle(m, &f))
			disconnect(m, BK_ESTORE, "invalid response");
		bk_gate_frame_fini(&f);
	}
	bk_buf_fini(&input);
	bk_meta_leave(&m->q);
}

/* A user's callback may close the store, but a connection cannot be freed while it
 * delivers a frame. Frames are therefore processed at the end of the loop iteration. */
static bool
on_frame(void *arg, uint8_t *payload, size_t len)
{
	struct meta_gate *m = arg;

	m->heard = bk_clock_now();
	if (bk_buf_reserve(&m->input, 4 + len) == NULL ||
	    (bk_buf_len(&m->input) == 0 &&
		bk_loop_later(m->q.loop, process_input, m) == -1))
		return (false);
	(void)bk_buf_put_u32(&m->input, (uint32_t)len);
	(void)bk_buf_put(&m->input, payload, len);
	return (true);
}

static void
on_end(void *arg, enum bk_conn_end why, const char *what)
{
	struct meta_gate *m = arg;
	char text[sizeof(m->reason) - sizeof(m->host) - 8];
	/* A learnt address may now belong to another cluster, whose refusal means nothing. */
	bool is_refused =
	    why == BK_CONN_REFUSED && (!m->hosts.is_learnt || has_answered(m));

	(void)strlcpy(text, what, sizeof(text));
	bk_meta_enter(&m->q);
	process_input(m);
	if (!m->q.closed && m->dialer.conn != NULL)
		disconnect(m, is_refused ? BK_EACCESS : BK_ESTORE, text);
	bk_meta_leave(&m->q);
}

/* Return whether the gate has sent nothing for `limit`. The kernel also knows of parts
 * of a frame, and of data that arrived while this program was busy. */
static bool
is_silent(struct meta_gate *m, int64_t now, int64_t limit)
{
	if (now - m->heard > limit)
		m->heard = MAX(m->heard, now - bk_conn_silence(m->dialer.conn));
	return (now - m->heard > limit);
}

/* A gate renews a ZooKeeper session every fifth of its timeout, which leaves at least
 * another fifth for the move to the next gate. */
static void
check_connection(struct meta_gate *m, int64_t now)
{
	int64_t limit =
	    m->q.base.serves_embedded ? m->timeout * 2 / 3 : m->timeout * 3 / 5;

	if (is_silent(m, now, limit)) {
		disconnect(m, BK_ETIMEOUT, "no response");
		return;
	}
	bk_timer_set(m->tick,
	    MIN(m->timeout / 7, m->heard + limit - now + BK_MS));
	if (now - m->spoke >= m->timeout / 4)
		bk_gate_send(m,
		    &(struct bk_gate_frame){.type = BK_GATE_HEARTBEAT});
}

/* Report that the session may have ended, and then repeat why the outage lasts. */
static void
report_outage(struct meta_gate *m, int64_t now)
{
	char reason[sizeof(m->reason) + 64];

	if (m->lease_end != 0 && now >= m->lease_end) {
		m->lease_end = 0;
		m->log_due = now + m->timeout;
		(void)snprintf(reason, sizeof(reason),
		    "no contact for %d s: %s", (int)(m->timeout / BK_SECOND),
		    m->reason);
		bk_meta_report_state(&m->q, BK_META_CONNECTING, BK_ESESSION,
		    reason);
	} else if (m->session != 0 && m->lease_end == 0 && now >= m->log_due) {
		m->log_due = now + 6 * m->timeout;
		bk_log(BK_LOG_WARNING, "metadata store: cannot reconnect: %s",
		    m->reason);
	}
}

/* Return whether to give up early on a gate that has not answered. A dead machine must not
 * delay each new program, nor keep a client from its session after an election. */
static bool
should_skip(const struct meta_gate *m, int64_t now)
{
	size_t n = count_gates(m);
	bool is_hurried = m->session == 0 ?
	    m->attempts <= n :
	    m->running != 0 && now < m->ticket_end + BK_META_ELECTION_GRACE;
	bool is_waiting = !bk_dialer_is_idle(&m->dialer) &&
	    !bk_dial_is_resolving(m->dialer.dial) && !has_answered(m);

	return (n > 1 && is_hurried && is_waiting &&
	    now - MAX(m->dialed, m->heard) > SHORT_ATTEMPT + 2 * m->handshake);
}

static void
check_attempt(struct meta_gate *m, int64_t now)
{
	/* A slow lookup or handshake that makes progress gets more time. */
	bool is_progressing = bk_dial_is_resolving(m->dialer.dial) ||
	    (m->dialer.conn != NULL && !is_silent(m, now, ATTEMPT_MIN / 2));
	int64_t overdue;

	note_running(m);
	overdue = now - m->connect_deadline;
	if (overdue >= extra_time(m) &&
	    (!is_progressing || overdue > extra_time(m) + ATTEMPT_MAX)) {
		if (m->dialer.conn != NULL || *m->reason == '\0')
			disconnect(m, BK_ESTORE, "no response");
		bk_dialer_close(&m->dialer);
		m->cause = BK_ESTORE;
		if (!m->q.closed)
			fail(m);
	} else if (bk_dialer_is_idle(&m->dialer) && now >= m->dialer.due) {
		connect_next(m);
	} else if (m->dialer.conn != NULL &&
	    is_silent(m, now, m->attempt_timeout)) {
		if (ends_round(m))
			m->attempt_timeout =
			    MIN(2 * m->attempt_timeout, ATTEMPT_MAX);
		disconnect(m, BK_ETIMEOUT, "no response");
	} else if (should_skip(m, now)) {
		disconnect(m, BK_ETIMEOUT, "no response");
	}
}

static void
tick(void *arg)
{
	struct meta_gate *m = arg;
	int64_t now = bk_clock_now();

	bk_meta_enter(&m->q);
	if (m->has_failed) {
		bk_gate_expire_calls(m, BK_FOREVER, m->cause);
	} else if (m->is_welcome) {
		check_connection(m, now);
	} else {
		int64_t pause = m->dialer.due - now;

		bk_timer_set(m->tick,
		    pause > 0 ? MIN(pause, OUTAGE_TICK) : OUTAGE_TICK);
		check_attempt(m, now);
		if (!m->q.closed)
			report_outage(m, now);
		/* The deadline of the first connection also ends the calls. */
		if (m->connect_deadline == BK_FOREVER)
			bk_gate_expire_calls(m, now - extra_time(m),
			    m->cause == BK_EACCESS ? BK_EACCESS : BK_ESTORE);
	}
	bk_meta_leave(&m->q);
}

static const struct bk_conn_config conn_config = {
    .max_frame = BK_GATE_RESPONSE_MAX,
    .out_high = BK_GATE_REQUEST_MAX,
};
static const struct bk_conn_events events = {.frame = on_frame, .end = on_end};
static const struct bk_dialer_config dialer_config = {
    .conn = &conn_config,
    .events = &events,
    .dialed = on_dialed,
    .timeout = ATTEMPT_MIN,
    .pause_min = 50 * BK_MS,
    .pause_max = 2 * BK_SECOND,
};

enum bk_status
bk_gate_start(struct meta_gate *m, const char *hosts,
    const struct bk_meta_config *config)
{
	int64_t wait = config->connect_timeout != 0 ? config->connect_timeout :
						      BK_META_TIMEOUT;

	m->connect_deadline =
	    wait == BK_FOREVER ? BK_FOREVER : bk_clock_now() + wait;
	m->timeout = config->session_timeout != 0 ? config->session_timeout :
						    DEFAULT_TIMEOUT;
	m->attempt_timeout = ATTEMPT_MIN;
	m->dialer = (struct bk_dialer){.loop = m->q.loop,
	    .config = &dialer_config,
	    .arg = m,
	    .security = {.trust = config->trust,
		.envelope = &bk_gate_envelope,
		.name = m->host,
		.strict = true}};
	m->election_grace =
	    wait == BK_META_TIMEOUT ? BK_META_ELECTION_GRACE : 0;
	m->tick = bk_timer_new(m->q.loop, tick, m);
	if (m->tick == NULL || sodium_init() == -1 ||
	    bk_gate_hosts_init(&m->hosts, hosts,
		bk_trust_file(config->trust)) != BK_OK)
		return (BK_ENOMEM);
	bk_timer_set(m->tick, 0);
	return (BK_OK);
}

void
bk_gate_stop(struct meta_gate *m)
{
	say_goodbye(m);
	bk_dialer_close(&m->dialer);
	bk_loop_later_cancel(m->q.loop, process_input, m);
	bk_timer_free(m->tick);
}
