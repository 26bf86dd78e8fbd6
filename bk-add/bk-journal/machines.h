/* machines.h - keeps a new log from mixing the journals of several running machines. */
#ifndef ADD_JOURNAL_MACHINES_H
#define ADD_JOURNAL_MACHINES_H

#include "bk-add/bk-journal/read/outline.h"

/* Fail with BK_ESYS, and record that in `c`, if several machines are still writing to the
 * journal. One position would skip their late entries. This blocks. */
enum bk_status machines_check(const struct outline *o, struct journalctl *c,
    const char *log);

#endif
