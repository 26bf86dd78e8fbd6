/*
 * add.h - the runs of bk-add that read one stream. Both report errors and return
 * an exit status. ship/ship.h has the run that ships files.
 */
#ifndef ADD_ADD_H
#define ADD_ADD_H

#include "bk-add/writer/conf/options.h"

/* Store the input as entries. */
int add_run(const struct options *o);

/* Count the input entries and print the bookies that would store them. */
int dry_run(const struct options *o);

#endif
