/*
 * add.h - the two modes of bk-add. Both report errors and return an exit
 * status.
 */
#ifndef ADD_ADD_H
#define ADD_ADD_H

#include "bk-add/options.h"

/* Store the input as entries. */
int add_run(const struct options *o);

/* Count the input entries and print the bookies that would store them. */
int dry_run(const struct options *o);

#endif
