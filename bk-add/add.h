/*
 * add.h - the runs of bk-add, which read one stream. Both report errors and return
 * an exit status.
 */
#ifndef ADD_ADD_H
#define ADD_ADD_H

#include "bk-add/writer/conf/options.h"

/* Store the input as entries. */
int add_run(const struct options *o);

/* Count the input entries and print the bookies that would store them. */
int dry_run(const struct options *o);

#endif
