/*
 * remote.h - the other regions, as the operator names them (--peer), and what
 * went to and fro between them and this hub. One that is named no more stays,
 * since shards may still point to it.
 */
#ifndef HUB_REMOTE_H
#define HUB_REMOTE_H

#include "meta/hub/hub_tree.h"
#include "tool/report/complain.h"

#include <bsd/sys/queue.h>

struct bk_opt_list;

#define REMOTES_MAX 32

/* What a hub keeps of the topics that a region wants: names and 48 bytes for each. */
#define REMOTE_INTEREST_MAX ((size_t)1 << 30)

struct remote {
	LIST_ENTRY(remote) next;
	char name[BK_REGION_NAME_MAX + 1];
	char *addresses;    /* of some of its hubs, each ended by a newline */
	bool is_apache;     /* of Apache's hubs: hedwig_bridge.h */
	bool is_configured; /* now */
	uint64_t received;  /* messages of it that were stored here */
	uint64_t repeated;  /* that were here already */
	uint64_t sent;      /* messages that it was sent */
	uint64_t lost;      /* that it was away for too long to get, at most */
	size_t interest_bytes; /* bytes to know which topics it wants */
	struct bk_complaint refused;
};

struct remotes {
	LIST_HEAD(, remote) all;
	int64_t keep_ms; /* how long a region that is away has its messages */
	uint64_t keep_bytes; /* and how much of a shard's log; 0: any */
};

/* Take over what is named now: "NAME=ADDR[,ADDR...]", ADDR "tcp://HOST:PORT" or
 * "unix:PATH". 0, or -1 with *why, and all stays as it was. */
int remotes_set(struct remotes *rs, const struct bk_opt_list *peers,
    const char *self, const char **why);
void remotes_fini(struct remotes *rs);
/* One that is named now, or NULL. */
struct remote *remotes_find(const struct remotes *rs, struct bk_bytes name);

#endif
