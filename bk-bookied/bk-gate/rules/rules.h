/*
 * rules.h - decides what a peer with limited rights may do in the metadata store.
 *
 * The gate passes each call of such a peer to rules_check(), runs it if that
 * succeeds, and passes the result to rules_filter(). A peer with all rights
 * bypasses both. All paths are valid when they get here.
 */
#ifndef GATE_RULES_H
#define GATE_RULES_H

#include "connect/runtime.h"
#include "daemon/conn/server_conn.h"
#include "meta/chain/chain.h"
#include "meta/store/meta_call.h"

#define RULES_WHY 1000

struct rules_peer; /* The state of one connection. */
struct growth;

/* The rules use `tree` for all reads and writes, and `client` to reach the bookies. `conn`
 * must be authenticated, and stay connected until rules_peer_free(). Its rights may change
 * at any time. The rules charge their own writes for the peer to `growth`. */
struct rules_peer *rules_peer_new(const struct bk_tree *tree,
    struct bk_client *client, struct bk_server_conn *conn,
    struct growth *growth);
void rules_peer_free(struct rules_peer *peer);
/* Return the bytes of the names that are cached for a peer, which may be NULL. */
size_t rules_peer_size(const struct rules_peer *peer);

/* What the check of a call depends on, and what the call may change. */
struct rules_scope {
	bool is_exclusive; /* The call could not be assigned to one log. */
	bool reads;
	char log[BK_NAME_MAX + 1]; /* Empty if no log is involved. */
	int64_t id;                /* That of a ledger or a new chain, or -1. */
};

/* This does not block. */
struct rules_scope rules_scope_of(struct rules_peer *peer,
    const struct bk_meta_call *call);
/* Return whether the later of two calls must not be checked before the earlier has ended. */
bool rules_scopes_conflict(const struct rules_scope *a,
    const struct rules_scope *b);

/* The conditions on an allowed call that the store cannot check. */
struct rules_verdict {
	/* If the call creates a log, the key had room for at least this many. Otherwise 0. */
	uint32_t free_logs;
	/* The check relies on the end of a ledger that is not fenced, and so may grow. */
	bool is_perishable;
};

/*
 * Return BK_OK if `call` may run, and otherwise the status that the client gets. Text
 * in `why` is logged by the client and by the gate. For
 * a multi, set call->reply.failed to the refused operation.
 *
 * This runs in a fiber and may block. The fiber is cancelled if the connection ends.
 * Several calls of a connection may be checked at once, but a read of the store sees the
 * effect of all earlier calls whose scopes conflict.
 *
 * If the verdict on a write depends on a node, record that with
 * bk_meta_call_require(). If the node changes before the write commits, the write has
 * no effect, and the gate checks the call again. The check may also change the call's
 * versions, and point its data at call->backing, which is freed with the call.
 */
enum bk_status rules_check(struct rules_peer *peer, struct bk_meta_call *call,
    struct rules_verdict *verdict, char why[RULES_WHY]);

/* Inspect the result of a call that has succeeded. This must not block. It may hide
 * names in reply->children. It only reorders the array, whose owner frees each name. */
void rules_filter(struct rules_peer *peer, const struct bk_meta_call *call,
    struct bk_meta_reply *reply);

/* Return whether the peer may still learn of an event at a path that it watches.
 * If not, its connection is closed. This must not block. */
bool rules_allow_event(struct rules_peer *peer, const char *path);

#endif
