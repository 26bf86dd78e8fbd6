/*
 * publish.h - the modes of hub-pub, with one function for each. Each function
 * reports its own errors and returns the exit status.
 */
#ifndef PUB_PUBLISH_H
#define PUB_PUBLISH_H

#include "hub-pub/options.h"

/* Publish the input. */
int publish(const struct options *o);
/* Perform a dry run (-n): count the messages in the input and list the hubs,
 * without publishing. */
int dry_run(const struct options *o);
/* Publish a test message and print the milliseconds until its delivery. Return
 * 1 if it does not arrive. */
int probe(const struct options *o);
/* Set the topic's retention policy. */
int keep(const struct options *o);
/* List or cancel the topic's delayed messages. */
int list_delayed(const struct options *o);
int cancel_delayed(const struct options *o);

#endif
