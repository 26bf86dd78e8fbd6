/* hub_process.h - runs a real hub as a child process of a test. */
#ifndef T_HUB_PROCESS_H
#define T_HUB_PROCESS_H

#include "t/lib/bookie_process.h"

#define HUB_OPTIONS_MAX 16

/* Start a hub that uses the bookies in the same directory, and return once it
 * serves. h must come from bookie_process_init(), and options ends with NULL.
 * Use the functions of bookie_process.h to connect to the hub and to stop
 * it. */
void hub_process_start(struct bookie_process *h, const char *const *options);

#endif
