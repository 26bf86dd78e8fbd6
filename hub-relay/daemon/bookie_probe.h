/*
 * bookie_probe.h - whether a hub that starts may store anything: it asks the bookies, and
 * says that it serves only when enough of them serve it.
 */
#ifndef HUB_BOOKIES_H
#define HUB_BOOKIES_H

#include "hub-relay/core/hub.h"

struct bookies {
	struct hub *hub;
	void (*serve)(void *arg);
	void *arg;
	struct bk_timer *timer;
	int nserving; /* in this round */
	bool is_told; /* that they are too few */
};

/* Ask until as many as acknowledge an entry permit it; serve(arg) is called from the
 * loop then, once. b stays where it is as long as the hub's session. 0, or -1 when out
 * of memory. */
int bookies_ask(struct bookies *b, struct hub *hub, void (*serve)(void *arg),
    void *arg);
/* Stop asking. Also before it began. */
void bookies_fini(struct bookies *b);

#endif
