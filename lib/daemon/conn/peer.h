/* peer.h - information about the peer of an accepted connection. */
#ifndef BK_PEER_H
#define BK_PEER_H

#include <netinet/in.h>

#define BK_PEER_NAME (INET6_ADDRSTRLEN + 10)

/* Return whether the peer may connect. A Unix socket admits only the daemon's
 * own user and root, unless it is in a shared directory (base/file/shared_dir.h).
 * Other sockets admit every peer. */
bool bk_peer_is_allowed(int fd);
/* Return whether the peer uses a Unix socket or an address of this machine. */
bool bk_peer_is_on_this_machine(int fd);
bool bk_peer_address_is_loopback(const struct sockaddr *address);
/* Enable TCP keepalive, which detects a dead peer after about 2 minutes. */
void bk_peer_keep_alive(int fd);
/* Shorten the TCP keepalive intervals, so that an unreachable peer is detected
 * within seconds. Returns false if the peer already appears unreachable,
 * because it has not acknowledged retransmitted data. */
bool bk_peer_probe(int fd);
/* Format the peer's address: "10.0.0.1:4711", "[fe80::1]:4711" or "a local
 * process". */
void bk_peer_name(int fd, char name[BK_PEER_NAME]);

#endif
