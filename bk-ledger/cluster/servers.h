/* servers.h - "bk-ledger cluster servers". */
#ifndef LEDGER_SERVERS_H
#define LEDGER_SERVERS_H

/* Print the role of the ZooKeeper server behind each gate in the cluster URI. This needs no
 * quorum. Return the exit status. */
int servers_print(void);

#endif
