/*
 * hub_peers.h - the remote regions that each hub names with --peer.
 *
 * A hub that names any has the persistent node "ROOT-bk/peers/ID". It holds the
 * hub's registration (see hub_tree.h), followed by the lines "keep-ms N",
 * "keep-bytes N", perhaps "keep-default 1", and one line "peer NAME=ADDRESS" for each address.
 */
#ifndef PEER_NODE_H
#define PEER_NODE_H

#include "meta/hub/hub_tree.h"

struct peer_node {
	struct bk_hub_info hub;
	int64_t keep_ms, keep_bytes; /* --peer-keep and --peer-keep-size */
	bool is_keep_default;        /* The user has not set --peer-keep. */
	/* The values of --peer, each followed by a NUL. */
	struct bk_buf peers;
	int32_t version; /* the version of the node when it was read */
};

struct peer_node_list {
	struct peer_node *of;
	size_t n;
};

bool peer_node_has(const struct peer_node *p, const char *region);

/* The calls below block. */

/* Create or replace a hub's node, or remove it if the hub names no peer. */
enum bk_status peer_node_store(const struct bk_tree *t,
    const struct peer_node *p);
/* Remove a hub's node, if it exists. */
enum bk_status peer_node_remove(const struct bk_tree *t, const char *id);
/* Remove one region from the node that was read into `p`, and the node with its last
 * region. Return BK_EVERSION if the node has changed since. */
enum bk_status peer_node_drop(const struct bk_tree *t,
    const struct peer_node *p, const char *region);
/* Remove the nodes of all hubs. */
enum bk_status peer_node_clear(const struct bk_tree *t);
/* Read all nodes, except those that cannot be decoded. `w` fires at the next change.
 * After a failure, the list is empty. */
enum bk_status peer_node_read(const struct bk_tree *t, struct bk_watch w,
    struct peer_node_list *list);
void peer_node_list_fini(struct peer_node_list *list);

#endif
