/* access.h - decides where bk-web listens, and whose requests it serves. */
#ifndef WEB_ACCESS_H
#define WEB_ACCESS_H

#include "daemon/conn/sockets.h"

constexpr size_t TOKEN_LENGTH = 32;

struct access {
	struct bk_sockets sockets;
	/* The secret of a TCP socket. It is empty for Unix sockets, which need none. */
	char token[TOKEN_LENGTH + 1];
};

/* Use the inherited sockets, or else bind `address`, which may be NULL, and print how to reach
 * it. Return 0, or an exit status after logging an error. */
int access_open(struct access *a, const char *address);
void access_close(struct access *a);

/* These check the values of the headers Host and Bk-Token, which are NULL if absent. */
bool access_allows_host(const char *host);
bool access_allows_token(const struct access *a, const char *token);

#endif
