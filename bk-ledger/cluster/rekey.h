/* rekey.h - replaces all of ZooKeeper's permissions, for bk-server. */
#ifndef LEDGER_REKEY_H
#define LEDGER_REKEY_H

/* Run "bk-ledger cluster revoke", which leaves only the password in `file` with access.
 * Return the exit status. */
int rekey_cluster(char *file, bool dry_run);

#endif
