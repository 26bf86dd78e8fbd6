/*
 * gate_owner.h - the nodes that tell which key owns a ZooKeeper session.
 *
 * A session outlives its connection, and even its gate. Each session of a limited key
 * therefore has an ephemeral node beside its fence (see zk_link.h), whose name adds the key.
 * The data is the session's password, with which any gate can end it. Keys that may read all
 * metadata see that password, but it is no secret: anybody can compute it from the session's
 * id, and a gate resumes a session only with a signed ticket.
 */
#ifndef BK_GATE_OWNER_H
#define BK_GATE_OWNER_H

#include "crypto/identity.h"
#include "meta/store/node.h"

struct bk_gate_owner {
	uint64_t session;
	uint8_t key[BK_PUBLIC_KEY];
};

void bk_gate_owner_path(const char *root, const struct bk_gate_owner *o,
    char path[BK_PATH_MAX + 1]);
/* Call fn for each session that has such a node, until it fails. This blocks. */
typedef enum bk_status bk_gate_owner_fn(void *arg,
    const struct bk_gate_owner *o);
enum bk_status bk_gate_owners_each(struct bk_meta *meta, const char *root,
    bk_gate_owner_fn *fn, void *arg);

#endif
