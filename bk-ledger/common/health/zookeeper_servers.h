/* zookeeper_servers.h - the condition of the ZooKeeper servers, and of their gates. */
#ifndef LEDGER_ZOOKEEPER_SERVERS_H
#define LEDGER_ZOOKEEPER_SERVERS_H

#include "bk-ledger/common/command/connection.h"
#include "bk-ledger/common/health/gate_probe.h"

#include "meta/zk/zk_hosts.h"

struct zookeeper_servers {
	struct bk_zk_member *items;
	size_t n; /* 0 for the embedded store. */
	/* The gate of each server, after which the server is named, or NULL. */
	struct gate_state *gates;
	/* The list should have all servers, so an unlisted leader is a fault. */
	bool is_complete;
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

/* Probe the servers of the connected cluster. `s` may be NULL if the cluster has gates.
 * Call zookeeper_servers_fini() afterwards. */
enum bk_status zookeeper_servers_probe(struct bk_runtime *s,
    enum zookeeper_effort effort, struct zookeeper_servers *servers);
void zookeeper_servers_fini(struct zookeeper_servers *servers);

/* Return false for a server whose gate has not reported on it. */
static inline bool
zookeeper_is_known(const struct zookeeper_servers *servers, size_t i)
{
	return (servers->gates == NULL ||
	    (servers->gates[i].condition == GATE_REPORTS &&
		servers->gates[i].store != BK_GATE_EMBEDDED));
}

static inline bool
zookeeper_is_up(const struct bk_zk_member *server)
{
	return (server->failure[0] == '\0');
}

#endif
