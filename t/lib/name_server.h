/*
 * name_server.h - a DNS server on loopback, so that no test queries the
 * machine's resolver. Every name under good.test has the address 127.0.0.1, and
 * no other name exists.
 */
#ifndef T_NAME_SERVER_H
#define T_NAME_SERVER_H

#include "loop/core/loop.h"

#include <stddef.h>

enum name_server_mode {
	NAME_SERVER_WORKING,
	NAME_SERVER_SILENT,  /* never responds */
	NAME_SERVER_FAILING, /* responds with SERVFAIL */
	/* Responds with NXDOMAIN to every query. */
	NAME_SERVER_DENYING,
};

struct name_server {
	enum name_server_mode mode; /* may be changed at any time */
	int ignore;  /* the number of queries to drop before responding */
	int queries; /* the number of queries received */
	uint16_t port;
	int fd;
	struct bk_fd *watch;
};

/* Start a working server on a free port, or abort. */
void name_server_start(struct name_server *s, struct bk_loop *loop);
void name_server_stop(struct name_server *s);

/* Direct the lookups of this process to these n servers, in order, with the
 * search list "other.test good.test". */
void name_server_use(const struct name_server *servers, size_t n);

#endif
