/*
 * link.c - opens or resumes the ZooKeeper session of a client.
 *
 * A ticket holds the session's id and password. Anybody can compute the password from the
 * id, so the ticket ends with a MAC, which binds it to the client's key. The MAC's key is
 * derived from the servers' key, so every gate of the cluster accepts the ticket.
 *
 * ZooKeeper fails if the paths of a session's ephemeral nodes are too long in total (see
 * zk_limits.h), but a link knows only the nodes that it has created. For a limited key, the
 * data of the fence is therefore an upper bound of that total.
 */
#include "bk-bookied/bk-gate/gate.h"
#include "meta/gate/gate_owner.h"
#include "meta/ledger/tree.h"
#include "meta/zk/zk_limits.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <sys/param.h>

#define TICKET_SIGNED (8 + 16)
#define TICKET_MAC (GATE_TICKET_MAX - TICKET_SIGNED)
/* A session with a higher bound is replaced instead of resumed. */
#define INHERITED_MAX (2 * BK_ZK_EPHEMERAL_BYTES)
#define RESERVE_MIN 256

static void
sign(const struct gate_session *s, const uint8_t *ticket, uint8_t *mac)
{
	static const char purpose[] = "bk-gate ticket";
	const struct bk_identity *self = bk_trust_self(s->gate->conns.trust);
	crypto_generichash_state state;

	(void)crypto_generichash_init(&state, self->exchange.secret,
	    sizeof(self->exchange.secret), TICKET_MAC);
	(void)crypto_generichash_update(&state, (const uint8_t *)purpose,
	    sizeof(purpose));
	(void)crypto_generichash_update(&state, s->account->key, BK_PUBLIC_KEY);
	(void)crypto_generichash_update(&state, ticket, TICKET_SIGNED);
	(void)crypto_generichash_final(&state, mac, TICKET_MAC);
}

static void
write_ticket(struct gate_session *s)
{
	bk_be64_put(s->ticket, s->zk.session);
	memcpy(s->ticket + 8, s->zk.password, sizeof(s->zk.password));
	sign(s, s->ticket, s->ticket + TICKET_SIGNED);
	s->ticket_len = GATE_TICKET_MAX;
}

bool
gate_link_read_ticket(struct gate_session *s, struct bk_bytes ticket)
{
	uint8_t mac[TICKET_MAC];

	s->zk = (struct bk_zk_link){.via = s->gate->store};
	/* Ignore an empty ticket, and that of an embedded store's gate. */
	if (ticket.len != GATE_TICKET_MAX)
		return (true);
	sign(s, ticket.data, mac);
	if (sodium_memcmp(mac, ticket.data + TICKET_SIGNED, TICKET_MAC) != 0)
		return (false);
	s->zk.session = bk_be64_get(ticket.data);
	memcpy(s->zk.password, ticket.data + 8, sizeof(s->zk.password));
	/* Repeated attempts then count as one session. */
	write_ticket(s);
	return (true);
}

static void
on_state(void *arg, enum bk_meta_state state, enum bk_status status,
    const char *reason)
{
	struct gate_client *c = ((struct gate_session *)arg)->client;

	(void)reason;
	if (c == NULL || state == BK_META_CONNECTING)
		return;
	if (c->is_linking)
		bk_event_complete(&c->step, status);
	else
		gate_client_dismiss(c, status);
}

static enum bk_status
connect_link(struct gate_client *c)
{
	struct gate_session *s = c->session;
	const struct bk_meta_config config = {.session_timeout = s->timeout,
	    .connect_timeout = BK_FOREVER,
	    .link = &s->zk};
	enum bk_status status;
	const char *why;

	gate_link_close(s);
	s->link = bk_meta_open(s->gate->loop, &s->gate->uri, &config, on_state,
	    s, &status, &why);
	if ((c->tree.meta = s->link) == NULL)
		return (status);
	c->is_linking = true;
	status = bk_event_wait(s->link->env, &c->step, BK_FOREVER);
	c->is_linking = false;
	return (status);
}

static void
name_fence(uint64_t session, char path[BK_ZK_FENCE_SIZE])
{
	(void)snprintf(path, BK_ZK_FENCE_SIZE, GATE_ROOT BK_ZK_FENCE "%" PRIx64,
	    session);
}

/* Raise the fence's version (see zk_link.h). That write passes through the quorum, so this
 * server has then applied all that the client has seen or that an earlier link has written. */
static enum bk_status
raise_fence(struct gate_session *s, struct bk_node_stat *stat)
{
	char path[BK_ZK_FENCE_SIZE];
	struct bk_node fence;
	enum bk_status status;

	name_fence(s->zk.session, path);
	bk_meta_sync(s->link, "/", bk_meta_ignore, NULL);
	if ((status = bk_node_get(s->link, path, BK_NO_WATCH, &fence)) != BK_OK)
		return (status);
	s->inherited = (size_t)MAX(bk_digits_parse(fence.data), 0);
	status = s->inherited > INHERITED_MAX ?
	    BK_ESESSION :
	    bk_node_set(s->link, path, fence.data, fence.stat.version, stat);
	bk_node_fini(&fence);
	return (status);
}

static enum bk_status
resume(struct gate_client *c, struct bk_node_stat *stat)
{
	enum bk_status status = connect_link(c);

	if (status != BK_OK)
		return (status);
	while ((status = raise_fence(c->session, stat)) == BK_EVERSION)
		continue;
	return (status);
}

/* Create the fence of a new session, and for a limited key also the node of its owner. */
static enum bk_status
create_nodes(struct gate_client *c)
{
	const struct gate_session *s = c->session;
	struct bk_gate_owner owner = {.session = s->zk.session};
	char fence[BK_ZK_FENCE_SIZE], path[BK_PATH_MAX + 1];
	const struct bk_meta_op ops[] = {{.kind = BK_OP_CREATE,
					     .path = fence,
					     .node = BK_NODE_EPHEMERAL},
	    {.kind = BK_OP_CREATE,
		.path = path,
		.data = {s->zk.password, sizeof(s->zk.password)},
		.node = BK_NODE_EPHEMERAL}};
	size_t failed;

	name_fence(s->zk.session, fence);
	memcpy(owner.key, s->account->key, sizeof(owner.key));
	bk_gate_owner_path(GATE_ROOT, &owner, path);
	return (bk_node_multi(s->link, ops, c->is_limited ? 2 : 1, &failed));
}

/* Start a session in place of `expired`, which may be 0. A deposed leader may report a live
 * session as expired, so this also removes the old session's fence. */
static enum bk_status
begin(struct gate_client *c, uint64_t expired)
{
	char path[BK_ZK_FENCE_SIZE];
	enum bk_status status;

	c->session->zk.session = c->session->inherited = 0;
	name_fence(expired, path);
	if ((status = connect_link(c)) != BK_OK)
		return (status);
	if (expired != 0)
		status = bk_node_remove(c->tree.meta, path, BK_ANY_VERSION);
	if (status != BK_OK && status != BK_ENONODE)
		return (status);
	return (create_nodes(c));
}

enum bk_status
gate_link_open(struct gate_client *c)
{
	struct gate_session *s = c->session;
	struct bk_node_stat fence = {0};
	enum bk_status status =
	    s->zk.session != 0 ? resume(c, &fence) : BK_ESESSION;

	if (status == BK_ESESSION || status == BK_ENONODE)
		status = begin(c, s->zk.session);
	if (status != BK_OK)
		return (status);
	name_fence(s->zk.session, s->zk.fence);
	s->zk.fence_version = fence.version;
	s->reserved = 0;
	s->id = s->zk.session;
	s->timeout = s->zk.timeout;
	write_ticket(s);
	return (BK_OK);
}

bool
gate_link_has_room(const struct gate_session *s, size_t bytes)
{
	return (*s->zk.ephemeral_bytes + bytes <= s->reserved);
}

enum bk_status
gate_link_reserve(struct gate_session *s, size_t bytes)
{
	size_t needed = *s->zk.ephemeral_bytes + bytes;
	size_t ample =
	    MIN(MAX(needed + needed / 2, RESERVE_MIN), BK_ZK_EPHEMERAL_BYTES);
	struct bk_node_stat stat;
	enum bk_status status;
	char text[24];

	if (gate_link_has_room(s, bytes))
		return (BK_OK);
	if (needed > BK_ZK_EPHEMERAL_BYTES)
		return (BK_ETOOBIG);
	(void)snprintf(text, sizeof(text), "%zu", s->inherited + ample);
	status = bk_node_set(s->link, s->zk.fence, bk_text_bytes(text),
	    s->zk.fence_version, &stat);
	if (status == BK_OK) {
		s->zk.fence_version = stat.version;
		s->reserved = ample;
	}
	return (status);
}
