/* zookeeper_servers.h - the condition of each ZooKeeper server in the cluster URI. */
#ifndef LEDGER_ZOOKEEPER_SERVERS_H
#define LEDGER_ZOOKEEPER_SERVERS_H

#include "bk-ledger/common/connection.h"

#include "meta/zk/zk_hosts.h"

struct zookeeper_servers {
	struct bk_zk_member *items;
	size_t n; /* 0 for the embedded store. */
	/* The servers belong to several quorums. The flag `mismatched` then
	 * marks those that may be in the wrong one. */
	bool is_split;
};

enum zookeeper_effort {
	/* A server has failed unless it responds within two seconds. */
	ZOOKEEPER_QUICK,
	/* Wait for slow lookups, and repeat the probes if one fails, because a busy
	 * server can miss a probe. */
	ZOOKEEPER_THOROUGH,
};

/* Probe the servers of the connected cluster. The caller frees `items`. */
enum bk_status zookeeper_servers_probe(struct bk_runtime *s,
    enum zookeeper_effort effort, struct zookeeper_servers *servers);

static inline bool
zookeeper_is_up(const struct bk_zk_member *server)
{
	return (server->failure[0] == '\0');
}

#endif
