/* zk_auth.h - read credentials for ZooKeeper's digest scheme from a file. */
#ifndef BK_ZK_AUTH_H
#define BK_ZK_AUTH_H

#include "base/status.h"

/* Read "user:password" from the first non-blank line of a file. A regular file
 * must give no permissions to "others". Return the trimmed line as an allocated
 * string. If the file's untrimmed first line differs, append it after a newline
 * as a second login, for nodes that version 0.1.0 created. On error, return
 * NULL with *status set and a thread-local message in *why. */
char *bk_zk_auth_read(const char *path, enum bk_status *status,
    const char **why);
/* Erase and free the credentials. Accepts NULL. */
void bk_zk_auth_free(char *auth);

#endif
