/* credentials.h - creates the keys, passwords and settings that secure a cluster. */
#ifndef LEDGER_CREDENTIALS_H
#define LEDGER_CREDENTIALS_H

/* Run "bk-ledger cluster credentials DIR". Return the exit status. */
int credentials_create(const char *dir, bool dry_run);

#endif
