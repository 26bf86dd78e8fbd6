/* acceptor.h - accepts the connections of bk-listen, up to their limit. */
#ifndef ADD_ACCEPTOR_H
#define ADD_ACCEPTOR_H

#include "bk-add/bk-listen/endpoints.h"
#include "bk-add/bk-listen/senders.h"
#include "daemon/http/http_server.h"

/* The members are private. Initialize the struct to zero. */
struct acceptor {
	const struct options *o;
	struct senders *senders;
	struct bk_http_server *http; /* This accepts its connections itself. */
	struct bk_listener *listeners[BK_LISTEN_MAX];
	size_t n;
	/* The connections that the limit on open files allows. */
	size_t capacity;
	bool is_paused, is_full, is_stopped;
	/* Only HTTP senders are accepted before the log is open. */
	bool has_begun;
	int64_t next_warning;
};

/* Prepare to accept on the stream sockets of `e`. Return -1 if a socket cannot be
 * watched. */
int acceptor_init(struct acceptor *a, struct bk_loop *loop,
    const struct options *o, const struct endpoints *e, struct senders *senders,
    struct bk_http_server *http);
/* Return the number of connections, including those for HTTP. */
size_t acceptor_count(const struct acceptor *a);
/* Start or pause accepting, as the number of senders requires. */
void acceptor_update(struct acceptor *a);
/* Accept the waiting connections, even beyond --max-connections. Return false if some of them
 * remain for lack of descriptors. */
bool acceptor_drain(struct acceptor *a, const struct endpoints *e);
/* Stop using the sockets. This may be repeated. */
void acceptor_fini(struct acceptor *a);

#endif
