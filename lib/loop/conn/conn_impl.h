/* conn_impl.h - the state that conn.c, conn_progress.c and conn_secure.c share. */
#ifndef BK_CONN_IMPL_H
#define BK_CONN_IMPL_H

#include "loop/conn/conn.h"
#include "loop/conn/inq.h"
#include "loop/conn/outq.h"
#include "loop/conn/secure.h"
#include "loop/core/stall_timer.h"

#define HANDSHAKE_TIMEOUT (10 * BK_SECOND)

enum state { OPEN, LINGERING, CLOSED };

struct bk_conn {
	struct bk_loop *loop;
	const struct bk_conn_config *config;
	const struct bk_conn_events *events;
	void *arg;
	struct bk_fd *watch;
	int fd;
	enum state state;
	bool paused;
	/* True during a graceful close, which discards input and flushes
	 * output. */
	bool finishing;
	bool eof;
	bool write_blocked; /* The socket's send buffer is full. */
	bool was_full;
	bool flush_scheduled;
	enum bk_conn_end why; /* The reason to report after a graceful close. */
	const char *what;
	struct bk_inq in;
	struct bk_outq out;
	size_t burst;             /* See bk_conn_limit_bursts(). */
	struct bk_secure *secure; /* NULL if the connection is not encrypted. */
	const struct bk_security *how;
	struct bk_trust_watch peers;
	uint64_t reloads; /* bk_trust_reloads() when the connection began. */
	struct bk_timer *handshake;
	uint64_t written; /* Total bytes written to the socket. */
	uint64_t framed;  /* Total bytes of the frames that were delivered. */
	int64_t input_at, frame_at; /* See struct bk_conn_progress. */
	struct bk_stall_timer frame_stall;
	struct bk_stall_timer write_stall;
};

/* Return the number of input bytes buffered, including those in the encryption
 * layer. */
static inline size_t
buffered(const struct bk_conn *c)
{
	return (bk_buf_len(&c->in.buffered) +
	    (c->secure != NULL ? bk_secure_buffered(c->secure) : 0));
}

static inline void
before_write(struct bk_conn *c)
{
	if (c->events->before_write != NULL)
		c->events->before_write(c->arg);
}

/* The functions below are in conn.c. */

/* Return whether this is a client's connection that was made with other key,
 * peers or TLS files than are now on disk. */
bool bk_conn_is_outdated(const struct bk_conn *c);
/* Close the socket and call the owner's end() callback. The callback may free
 * c, so the caller must not use c afterwards. */
void bk_conn_terminate(struct bk_conn *c, enum bk_conn_end why,
    const char *what);
/* Begin a graceful close, at whose end the owner receives `why` and `what`. */
void bk_conn_begin_finish(struct bk_conn *c, enum bk_conn_end why,
    const char *what);

#endif
