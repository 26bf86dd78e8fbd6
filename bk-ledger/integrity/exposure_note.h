/* exposure_note.h - the note of "bk-ledger check" on ledgers that depend on one machine. */
#ifndef LEDGER_EXPOSURE_NOTE_H
#define LEDGER_EXPOSURE_NOTE_H

#include "bk-ledger/repair/check/exposure.h"

#include "connect/runtime.h"

#define EXPOSURE_IDS_SHOWN 8

/* It starts zeroed. */
struct exposure_note {
	size_t n[EXPOSURE_NONE];
	char ids[EXPOSURE_NONE][EXPOSURE_IDS_SHOWN * 24];
};

/* Count the ledger if it is exposed, and with -v name it at once. */
void exposure_note_add(struct exposure_note *note, struct bk_runtime *s,
    int64_t ledger_id, const struct check_result *r);
/* Print one warning for each remedy. `operand` is NULL if all ledgers were checked. */
void exposure_note_print(const struct exposure_note *note, const char *operand);

#endif
