/*
 * zookeeper.h - run a private ZooKeeper server, from Debian's package, in a
 * test.
 */
#ifndef T_ZOOKEEPER_H
#define T_ZOOKEEPER_H

#include <stdint.h>
#include <sys/types.h>

struct zookeeper {
	char dir[200];
	uint16_t port;
	pid_t pid;        /* -1 if the server is not running. */
	char address[40]; /* "127.0.0.1:PORT" */
};

/* Start a server in a new directory on a free port. lines is appended to its
 * configuration. If Java is missing or the server does not respond within a
 * minute, print a diagnostic and return false. */
bool zookeeper_start(struct zookeeper *z, const char *lines);
/* Start a killed server again with its existing data. */
bool zookeeper_restart(struct zookeeper *z);
/* Kill the server, even if it is stopped by SIGSTOP, and keep its directory. */
void zookeeper_kill(struct zookeeper *z);
/* Kill the server and remove its directory. */
void zookeeper_end(struct zookeeper *z);

#endif
