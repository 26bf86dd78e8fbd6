/* journal_rules.h - applies --omit and --mask to a journal entry in JSON. */
#ifndef ADD_JOURNAL_RULES_H
#define ADD_JOURNAL_RULES_H

#include "base/buf.h"

/* Whether a MESSAGE lacks the start or the end of its line. */
struct cuts {
	bool before, after;
};

/* Return whether an entry is omitted because of its MESSAGE, which must not be cut. */
bool journal_rules_omit(struct bk_bytes entry);
/* Mask the values of an entry, except its cursor, boot and times. */
void journal_rules_mask(uint8_t *data, size_t len, struct cuts cuts);

#endif
