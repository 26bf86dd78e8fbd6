/*
 * bookie_process.h - runs a real bookie as a child of the test, on the loopback
 * interface and with an embedded metadata store. Any failure ends the test.
 */
#ifndef T_BOOKIE_PROCESS_H
#define T_BOOKIE_PROCESS_H

#include <limits.h>
#include <sys/types.h>

struct bookie_process {
	char id[16];
	char home[PATH_MAX - 64]; /* Parent of all its directories. */
	int port;                 /* Chosen at the first start, then reused. */
	pid_t pid;                /* 0 while it is not running. */
};

/* Set up a bookie without starting it. Bookies with the same dir share one
 * metadata store. */
void bookie_process_init(struct bookie_process *b, const char *dir,
    const char *id);
/* Start the bookie, and wait until it is ready. */
void bookie_process_start(struct bookie_process *b);
/*
 * Send a signal and wait for the bookie to exit. Do nothing if the bookie is
 * not running.
 */
void bookie_process_stop(struct bookie_process *b, int signo);
/* Return a blocking socket that is connected to the bookie. */
int bookie_process_dial(const struct bookie_process *b);

#endif
