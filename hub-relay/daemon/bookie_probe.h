/*
 * bookie_probe.h - whether a hub that starts may store anything: it asks the bookies, and
 * says that it serves only when enough of them serve it.
 */
#ifndef HUB_BOOKIE_PROBE_H
#define HUB_BOOKIE_PROBE_H

#include "hub-relay/core/hub.h"

struct bookie_probe {
	struct hub *hub;
	void (*serve)(void *arg);
	void *arg;
	struct bk_timer *timer;
	int nserving; /* in this round */
	bool warned;  /* that they are too few */
};

/* Ask until as many as acknowledge an entry permit it; serve(arg) is called from the
 * loop then, once. b stays where it is as long as the hub's session. 0, or -1 when out
 * of memory. */
int bookie_probe_start(struct bookie_probe *b, struct hub *hub,
    void (*serve)(void *arg), void *arg);
/* Stop asking. Also before it began. */
void bookie_probe_fini(struct bookie_probe *b);

#endif
