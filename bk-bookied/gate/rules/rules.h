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
#include "meta/store/meta_call.h"

#define RULES_WHY 1000

struct rules_peer; /* The state of one connection. */
struct growth;

/* The rules use `tree` for all reads and writes, and `client` to reach the bookies.
 * `conn` must be authenticated, and stay connected until rules_peer_free(). Its rights
 * may change at any time. The rules charge their own writes for the peer to `growth`.
 * Returns NULL when out of memory. */
struct rules_peer *rules_peer_new(const struct bk_tree *tree,
    struct bk_client *client, struct bk_server_conn *conn,
    struct growth *growth);
void rules_peer_free(struct rules_peer *peer);
/* Return the bytes of the names that are cached for a peer, which may be NULL. */
size_t rules_peer_size(const struct rules_peer *peer);

/*
 * Return BK_OK if `call` may run, and otherwise the status that the client gets. Text
 * in `why` is logged by the client and by the gate. For
 * a multi, set call->reply.failed to the refused operation.
 *
 * This runs in a fiber and may block. The fiber is cancelled if the connection ends.
 * The calls of one connection are checked one at a time and in order, and a read
 * of the store sees the effect of all earlier ones.
 *
 * If the verdict on a write depends on a node, record that with
 * bk_meta_call_require(). If the node changes before the write commits, the write has
 * no effect, and the gate checks the call again. The check may also change the call's
 * versions, and point its data at call->backing, which is freed with the call.
 */
enum bk_status rules_check(struct rules_peer *peer, struct bk_meta_call *call,
    char why[RULES_WHY]);

/* Inspect the result of a call that has succeeded. This must not block. It may hide
 * names in reply->children. It only reorders the array, whose owner frees each name. */
void rules_filter(struct rules_peer *peer, const struct bk_meta_call *call,
    struct bk_meta_reply *reply);

/* Return whether the peer may still learn of an event at a path that it watches.
 * If not, its connection is closed. This must not block. */
bool rules_allow_event(struct rules_peer *peer, const char *path);

#endif
