/*
 * zookeeper_split.h - decides whether the listed ZooKeeper servers form several quorums.
 *
 * Around an election, a deposed leader and its followers report their old roles for some
 * seconds, but can commit nothing. A server therefore counts only if later probes find
 * it in the same role, and it then opens a session, which is a transaction.
 */
#ifndef LEDGER_ZOOKEEPER_SPLIT_H
#define LEDGER_ZOOKEEPER_SPLIT_H

#include "bk-ledger/common/health/zookeeper_servers.h"

/* Return whether this machine is a server of bk-server. Elsewhere, the list of servers
 * may be outdated, so an unlisted leader is not a fault. */
bool zookeeper_is_bk_server(void);
/* Return whether the first probes call for a second round. */
bool zookeeper_seems_split(const struct zookeeper_servers *servers);
/* Return whether a later round, `again`, finds the split too. `again` is modified. */
bool zookeeper_split_recurs(const struct zookeeper_servers *servers,
    struct zookeeper_servers *again);
/* Mark `servers` as split if the last round, `again`, finds the split too. */
void zookeeper_split_confirm(struct zookeeper_servers *servers,
    struct zookeeper_servers *again);

#endif
