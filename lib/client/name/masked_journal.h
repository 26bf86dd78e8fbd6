/* masked_journal.h - records the position of a journal that is read with --mask. */
#ifndef BK_MASKED_JOURNAL_H
#define BK_MASKED_JOURNAL_H

#include "client/name/shipper_state.h"

/* Like bk_journal_record(), but write version 2, which releases without masks refuse. */
enum bk_status bk_journal_record_masked(struct bk_ledger_meta *m,
    const struct bk_journal_position *p);

#endif
