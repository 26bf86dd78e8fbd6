/* run.h - the run of bk-journal, which stores each entry of the journal once. */
#ifndef ADD_JOURNAL_RUN_H
#define ADD_JOURNAL_RUN_H

#include "bk-add/writer/conf/options.h"

/* Report errors, and return an exit status. */
int journal_run(const struct options *o);

#endif
