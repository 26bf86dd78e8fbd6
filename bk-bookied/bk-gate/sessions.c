/*
 * sessions.c - the sessions of the gate's clients. A session outlives its connection
 * until its timeout. With the embedded store, it ends with the gate. With ZooKeeper, the
 * client may have moved to another gate, so the timeout only removes this gate's record.
 */
#include "bk-bookied/bk-gate/gate.h"
#include "meta/lmdb/lmdb_guest.h"
#include "meta/store/meta_queue.h"

#include "base/xalloc.h"

#include <assert.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>

#define EMBEDDED_TICKET 16

static struct gate_account *
account_of(struct gate_client *c)
{
	static const uint8_t no_key[BK_PUBLIC_KEY];
	const uint8_t *key = bk_conn_peer_key(c->peer.conn);
	struct gate_account *a;

	if (key == NULL)
		key = no_key;
	LIST_FOREACH(a, &c->gate->accounts, next)
		if (memcmp(a->key, key, sizeof(a->key)) == 0)
			return (a);
	a = xcalloc(1, sizeof(*a));
	memcpy(a->key, key, sizeof(a->key));
	LIST_INSERT_HEAD(&c->gate->accounts, a, next);
	return (a);
}

static struct gate_session *
find(struct gate_account *a, struct bk_bytes ticket)
{
	struct gate_session *s;

	LIST_FOREACH(s, &a->sessions, next)
		if (s->state == SESSION_LIVE && ticket.len == s->ticket_len &&
		    sodium_memcmp(s->ticket, ticket.data, ticket.len) == 0)
			break;
	return (s);
}

static struct gate_session *
start(struct gate *gate, struct gate_account *a)
{
	struct gate_session *s = xcalloc(1, sizeof(*s));

	s->gate = gate;
	s->account = a;
	if (gate->is_embedded)
		s->id = bk_lmdb_guest_id(gate->host, ++gate->serial);
	randombytes_buf(s->ticket, s->ticket_len = EMBEDDED_TICKET);
	LIST_INSERT_HEAD(&a->sessions, s, next);
	a->nsessions++;
	gate->nsessions++;
	return (s);
}

enum bk_status
gate_session_attach(struct gate_client *c, struct bk_bytes ticket,
    int64_t timeout)
{
	struct gate_account *a = account_of(c);
	struct gate_session *s;

	gate_sessions_check_host(c->gate);
	s = find(a, ticket);
	if (s == NULL && a->nsessions >= gate_client_limit(c, BK_MAX_SESSIONS))
		return (BK_ETOOMANY);
	if (s == NULL)
		s = start(c->gate, a);
	if (s->client != NULL)
		gate_client_close(s->client);
	s->client = c;
	s->timeout = timeout;
	s->silence = 0;
	c->session = s;
	return (c->gate->is_embedded || gate_link_read_ticket(s, ticket) ?
		BK_OK :
		BK_ESESSION);
}

static void
forget(struct gate_session *s)
{
	LIST_REMOVE(s, next);
	gate_link_close(s);
	free(s);
}

/* After a failure, such as a locked store, the next tick tries again. */
static void
on_deleted(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct gate_session *s = arg;

	(void)reply;
	if (status == BK_OK) {
		forget(s);
		return;
	}
	s->state = SESSION_ENDED;
	gate_link_close(s);
}

static void
delete_nodes(struct gate_session *s)
{
	struct bk_meta_call *call;

	if (s->link == NULL && !s->may_own_nodes) {
		forget(s);
		return;
	}
	call = xnonnull(bk_meta_call_new(BK_META_CALL_END_GUEST, "/",
	    (struct bk_bytes){NULL, 0}, on_deleted, s));
	call->guest = s->id;
	s->state = SESSION_DELETING;
	bk_meta_queue_submit(s->link != NULL ? s->link : s->gate->store, call);
}

void
gate_session_end(struct gate_session *s)
{
	assert(s->state == SESSION_LIVE);
	s->state = SESSION_ENDED;
	if (s->client != NULL)
		gate_client_close(s->client);
	s->account->nsessions--;
	s->gate->nsessions--;
	delete_nodes(s);
}

static void
visit(struct gate *gate, void (*fn)(struct gate_session *s))
{
	struct gate_account *a, *next_account;
	struct gate_session *s, *next_session;

	LIST_FOREACH_SAFE(a, &gate->accounts, next, next_account)
		LIST_FOREACH_SAFE(s, &a->sessions, next, next_session)
			fn(s);
}

static void
free_unused_accounts(struct gate *gate, bool is_closing)
{
	struct gate_account *a, *next;

	LIST_FOREACH_SAFE(a, &gate->accounts, next, next) {
		if (LIST_EMPTY(&a->sessions) && a->nrequests == 0 &&
		    (is_closing || growth_is_refilled(&a->growth))) {
			LIST_REMOVE(a, next);
			free(a);
		}
	}
}

static void
end_if_live(struct gate_session *s)
{
	if (s->state == SESSION_LIVE)
		gate_session_end(s);
}

bool
gate_is_revoked(const struct gate *gate, const uint8_t key[BK_PUBLIC_KEY])
{
	return (bk_trust_find(gate->conns.trust, NULL, key) == NULL &&
	    bk_trust_why_absent(gate->conns.trust, key) == BK_KEY_REVOKED);
}

static void
end_if_revoked(struct gate_session *s)
{
	if (gate_is_revoked(s->gate, s->account->key))
		end_if_live(s);
}

void
gate_sessions_end_revoked(struct gate *gate)
{
	visit(gate, end_if_revoked);
}

void
gate_sessions_check_host(struct gate *gate)
{
	uint64_t host = bk_meta_session(gate->store);

	if (host == gate->host || !gate->is_embedded)
		return;
	gate->host = host;
	visit(gate, end_if_live);
}

void
gate_sessions_init(struct gate *gate)
{
	struct bk_meta_call *call;

	if (!gate->is_embedded)
		return;
	call = xnonnull(bk_meta_call_new(BK_META_CALL_END_GUEST, "/",
	    (struct bk_bytes){NULL, 0}, bk_meta_ignore, NULL));
	bk_meta_queue_submit(gate->store, call);
	gate->host = bk_meta_session(gate->store);
	/* After a restore, the gate's own session may have an earlier id again. */
	gate->serial = randombytes_random();
}

static void
age(struct gate_session *s)
{
	if (s->state == SESSION_ENDED) {
		delete_nodes(s);
	} else if (s->state == SESSION_LIVE &&
	    (s->silence += GATE_TICK) > s->timeout) {
		bk_log(BK_LOG_DEBUG, "session %" PRIx64 " has expired", s->id);
		s->gate->expiries += s->gate->is_embedded || s->client != NULL;
		/* Without its link, the session ends only if ZooKeeper agrees. */
		if (s->client != NULL)
			gate_client_close(s->client);
		gate_session_end(s);
	}
}

void
gate_sessions_tick(struct gate *gate)
{
	gate_sessions_check_host(gate);
	visit(gate, age);
	free_unused_accounts(gate, false);
}

void
gate_sessions_free(struct gate *gate)
{
	visit(gate, forget);
	free_unused_accounts(gate, true);
}
