/*
 * rewind.h - finds where to continue if the journal has lost the position's entry.
 *
 * A machine that is reverted to a snapshot uses the same boot id, times and sequence
 * numbers again for other entries. Reading therefore continues after the newest entry
 * of the log that the journal still has.
 */
#ifndef ADD_JOURNAL_REWIND_H
#define ADD_JOURNAL_REWIND_H

#include "bk-add/bk-journal/read/outline.h"

/* Return whether the journal has entries that the position would skip. */
bool rewind_is_needed(const struct outline *journal,
    const struct bk_journal_position *p);
/* Move *p back. This blocks, and fails only if the cluster is unavailable. */
enum bk_status rewind_position(struct bk_runtime *s, const struct options *o,
    struct outline *journal, struct bk_journal_position *p);

#endif
