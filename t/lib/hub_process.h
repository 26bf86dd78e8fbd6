/* hub_process.h - runs a real hub as a child process of a test. */
#ifndef T_HUB_PROCESS_H
#define T_HUB_PROCESS_H

#include "t/lib/bookie_process.h"

#define HUB_OPTIONS_MAX 16

/*
 * Start a hub that joins the cluster of the bookies in h->home, and wait until
 * it is ready. `h` must have been set up by bookie_process_init(), and
 * `options` must end with NULL. Use the functions of bookie_process.h to
 * connect to the hub and to stop it.
 */
void hub_process_start(struct bookie_process *h, const char *const *options);

#endif
