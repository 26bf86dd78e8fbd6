/*
 * list.h - hub-relay --list, which prints the state of a region.
 */
#ifndef HUB_LIST_H
#define HUB_LIST_H

#include "hub-relay/core/options.h"

/* Print the list that o->list selects to standard output. Each line has
 * tab-separated fields, with a header on a terminal, or is a JSON object.
 * Return the exit status. */
int list(const struct options *o);

#endif
