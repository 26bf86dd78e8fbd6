/* gate_raw.h - a client of a gate that never reconnects and sends no heartbeats. */
#ifndef T_GATE_RAW_H
#define T_GATE_RAW_H

#include "loop/conn/dialer.h"
#include "meta/gate/gate_wire.h"

/* A connection that sends only the frames that the test gives it. */
struct raw {
	struct bk_dialer dialer;
	bool has_news, has_ended;
	uint64_t session;
	uint8_t ticket[BK_GATE_TICKET_MAX];
	size_t ticket_len;
	enum bk_status status; /* Of the latest REPLY or ERROR. */
	/* The number of replies, and the first letter of each early status, or '*' for an
	 * event. An 'E' is left out. */
	size_t nreplies;
	char history[16];
	int64_t created; /* The number at the end of the latest created path. */
};

/* Connect without a greeting. */
void raw_dial(struct raw *r, struct bk_loop *loop, int port,
    struct bk_trust *trust);
/* Connect, present the ticket of `earlier`, which may be NULL, and await the response. */
void raw_open(struct raw *r, struct bk_loop *loop, int port,
    struct bk_trust *trust, uint32_t seconds, const struct raw *earlier);
/* Wait for a frame other than a heartbeat. Return false if the connection has ended. */
bool raw_await(struct raw *r);
void raw_send(struct raw *r, const struct bk_gate_frame *f);
void raw_create(struct raw *r, const char *path, enum bk_node_kind kind);

#endif
