/*
 * local.h - implements --local N, which runs a test cluster of N bookies as
 * child processes on the embedded metadata store.
 */
#ifndef BOOKIE_LOCAL_H
#define BOOKIE_LOCAL_H

struct options;

/* Run the bookies until all have exited. Return the exit status. */
int local_run(const struct options *o);

#endif
