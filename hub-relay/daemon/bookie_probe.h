/*
 * bookie_probe.h - checks at startup that bookies accept this hub's writes.
 *
 * The hub reports that it is ready only after enough bookies have passed the
 * check.
 */
#ifndef HUB_BOOKIE_PROBE_H
#define HUB_BOOKIE_PROBE_H

#include "hub-relay/core/hub.h"

struct bookie_probe {
	struct hub *hub;
	void (*serve)(void *arg);
	void *arg;
	struct bk_timer *timer;
	int nserving; /* bookies that accepted the latest probe */
	/* True once the hub has warned that too few bookies accept its
	 * writes. */
	bool warned;
};

/* Probe all bookies repeatedly, until the number that accept this hub's
 * requests reaches the ack quorum. Then call serve(arg) once from the event
 * loop. `b` must stay valid as long as hub->runtime. Return 0, or -1 when out
 * of memory. */
int bookie_probe_start(struct bookie_probe *b, struct hub *hub,
    void (*serve)(void *arg), void *arg);
/* Stop probing. This is also safe on a zeroed struct. */
void bookie_probe_fini(struct bookie_probe *b);

#endif
