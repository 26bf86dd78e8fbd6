/*
 * window_impl.h - notices that a subscriber waits for messages which the hub
 * withholds until earlier ones are acknowledged.
 */
#ifndef BK_WINDOW_IMPL_H
#define BK_WINDOW_IMPL_H

#include "api/connection/api.h"

struct bk_api_window {
	struct bk_connection *c;
	char *topic;
	uint32_t size; /* The limit for each topic, or 0. */

	/* The connection's lock protects this group. */
	/* A topic's window is full until this receipt is acknowledged, or it is 0. */
	uint64_t blocker;
	uint64_t awaited; /* The blocker when the application last waited. */
	struct bk_api_task watch;

	/* The other members belong to the connection's thread. */
	uint64_t added, acknowledged; /* The latest receipts. */
	struct bk_timer *timer;
	int64_t quiet_until;
};

/* Return 0, or -1 if out of memory. In both cases, bk_api_window_fini() follows. */
int bk_api_window_init(struct bk_api_window *w, struct bk_connection *c,
    const char *topic, uint32_t size);
void bk_api_window_fini(struct bk_api_window *w);
/* Count a message, before the application can see it. The caller keeps one buffer
 * `receipts` for each topic. */
void bk_api_window_add(struct bk_api_window *w, struct bk_buf *receipts,
    uint64_t receipt);
/* Stop counting a topic's messages, because some were given back. */
void bk_api_window_forget(struct bk_api_window *w, struct bk_buf *receipts);

/* The caller of the functions below holds the connection's lock. */

void bk_api_window_acknowledge(struct bk_api_window *w, uint64_t receipt);
/* The application calls this when it finds no message. If the window is full even
 * after the pending acknowledgement, write that to `why`, return true, and
 * log a warning unless it changes soon. */
bool bk_api_window_explain(struct bk_api_window *w, uint64_t receipt,
    char *why);

#endif
