/* walk.h - goes through the ledgers of a source, and has their chosen entries read. */
#ifndef READ_WALK_H
#define READ_WALK_H

#include "bk-read/select/selection.h"

/* Reads one named log or ledger to its end. Returns an exit status. */
int walk_source(struct selection *s);
/* For --recover: reports why an operand could not be recovered and read, and
 * returns the exit status. Changes nothing. */
int check_source(struct selection *s);
/*
 * Saves the starting position of a log or ledger that was not read because the
 * --count limit was reached first. A position that is already in the cursor
 * file is kept. Returns an exit status.
 */
int save_unread_source(struct selection *s);

/* Closes the log or ledger, whether or not it was read. */
void walk_close(struct selection *s);

#endif
