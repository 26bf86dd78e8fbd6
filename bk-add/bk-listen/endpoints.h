/* endpoints.h - the sockets of bk-listen, which are either bound or inherited. */
#ifndef ADD_ENDPOINTS_H
#define ADD_ENDPOINTS_H

#include "bk-add/bk-listen/listen_options.h"
#include "loop/listen/listen.h"

struct endpoint {
	int fd;
	bool has_datagrams;
	/* For a socket file that this process has created, its path and a descriptor.
	 * Otherwise `file` is -1. */
	const char *path;
	int file;
};

struct endpoints {
	struct endpoint at[BK_LISTEN_MAX];
	size_t n;
	/* These are apart, because HTTP senders repeat whatever is not confirmed. */
	int http[BK_LISTEN_MAX];
	size_t nhttp;
	/* Inherited sockets keep their unread input for the next process. */
	bool are_inherited;
};

/* Return 0, or an exit status after logging an error. `e` must be zeroed before, and
 * closed in either case. */
int endpoints_open(struct endpoints *e, const struct listen_options *l);
/* Return whether closing the sockets would discard a connection or a datagram. */
bool endpoints_have_input(const struct endpoints *e);
/* Close the sockets, and remove their files. This may be repeated. */
void endpoints_close(struct endpoints *e);

#endif
