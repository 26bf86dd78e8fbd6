/* explain.h - says why a period or a search has no entries. */
#ifndef READ_EXPLAIN_H
#define READ_EXPLAIN_H

#include "bk-read/sources.h"

/* Call this after a successful run that has printed nothing. */
void explain_empty_output(struct sources *all);
/* Warns about values that are not numbers and, if nothing matched, about the conditions. */
void explain_where(struct sources *all);
/* Warns of entries that --unless could not judge, of a key of -o that no selected entry
 * had, and of a tally that -c has cut off. */
void explain_selection(struct sources *all);

#endif
