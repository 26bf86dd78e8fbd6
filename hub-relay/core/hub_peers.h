/*
 * hub_peers.h - the remote regions that each hub names with --peer.
 *
 * A hub that names any has the persistent node "ROOT-bk/peers/ID". It holds the
 * hub's registration (see hub_tree.h), followed by the lines "keep-ms N",
 * "keep-bytes N", perhaps "keep-default 1", and one line "peer NAME=ADDRESS" for each address.
 */
#ifndef BK_HUB_PEERS_H
#define BK_HUB_PEERS_H

#include "meta/hub/hub_tree.h"

struct bk_hub_peers {
	struct bk_hub_info hub;
	int64_t keep_ms, keep_bytes; /* --peer-keep and --peer-keep-size */
	bool is_keep_default;        /* The user has not set --peer-keep. */
	/* The values of --peer, each followed by a NUL. */
	struct bk_buf peers;
	int32_t version; /* the version of the node when it was read */
};

struct bk_hub_peers_list {
	struct bk_hub_peers *of;
	size_t n;
};

bool bk_hub_peers_has(const struct bk_hub_peers *p, const char *region);

/* The calls below block. */

/* Create or replace a hub's node, or remove it if the hub names no peer. */
enum bk_status bk_hub_peers_store(const struct bk_tree *t,
    const struct bk_hub_peers *p);
/* Remove a hub's node, if it exists. */
enum bk_status bk_hub_peers_remove(const struct bk_tree *t, const char *id);
/* Remove one region from the node that was read into `p`, and the node with its last
 * region. Return BK_EVERSION if the node has changed since. */
enum bk_status bk_hub_peers_drop(const struct bk_tree *t,
    const struct bk_hub_peers *p, const char *region);
/* Remove the nodes of all hubs. */
enum bk_status bk_hub_peers_clear(const struct bk_tree *t);
/* Read all nodes, except those that cannot be decoded. `w` fires at the next change.
 * After a failure, the list is empty. */
enum bk_status bk_hub_peers_read(const struct bk_tree *t, struct bk_watch w,
    struct bk_hub_peers_list *list);
void bk_hub_peers_list_fini(struct bk_hub_peers_list *list);

#endif
