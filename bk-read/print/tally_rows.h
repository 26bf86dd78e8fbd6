/* tally_rows.h - prints the result of --tally or --stats. */
#ifndef READ_TALLY_ROWS_H
#define READ_TALLY_ROWS_H

#include "bk-read/print/tally.h"

/* Queues all rows of a finished tally, blocking. Returns false after an error. */
bool tally_print(const struct tally *t, struct output *out);

#endif
