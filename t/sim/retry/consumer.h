/* consumer.h - runs hub-sub's session and jobs in a simulated process. */
#ifndef T_RETRY_CONSUMER_H
#define T_RETRY_CONSUMER_H

#include "hub-sub/conf/options.h"
#include "t/sim/life/life.h"

struct consumer {
	struct options options;
	const char *hub_address;
	int64_t duration; /* How long each command runs. */
	/* Return the exit status of a try that starts now. */
	int (
	    *command)(struct consumer *c, struct bk_bytes body, int64_t number);
	void *arg;
};

/* The program's `arg` is a struct consumer. */
void consumer_main(struct program *p);

#endif
