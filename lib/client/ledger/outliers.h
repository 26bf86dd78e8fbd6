/* outliers.h - stores the outliers among a ledger's timestamps in its metadata. */
#ifndef BK_OUTLIERS_H
#define BK_OUTLIERS_H

#include "client/core/add/outlier_range.h"

#include <stdint.h>

struct bk_ledger_meta;

/* The value is "ENTRIES MAX MAIN LAG". A parked ledger may have grown without an update
 * of the value, so it is valid only for a ledger with exactly ENTRIES entries. */
#define BK_OUTLIERS_KEY "bk.outliers"

/* Return false, and leave *o alone, unless `m` has a valid record for this many entries. */
bool bk_outliers_get(const struct bk_ledger_meta *m, int64_t entries,
    struct bk_outliers *o);
/* Record the outliers, if there are any. A failure only makes searches slower. */
void bk_outliers_set(struct bk_ledger_meta *m, int64_t entries,
    const struct bk_outliers *o);

#endif
