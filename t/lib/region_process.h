/*
 * region_process.h - runs two regions, west and east, as child processes of a
 * test.
 */
#ifndef T_REGION_PROCESS_H
#define T_REGION_PROCESS_H

#include "t/lib/hub_process.h"

/* Start a bookie and a hub for each region under dir, and wait until each
 * region replicates from the other. Return false if that takes more than a
 * minute. */
bool region_processes_start(const char *dir, struct bookie_process bookies[2],
    struct bookie_process hubs[2]);

#endif
