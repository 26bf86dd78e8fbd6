/* recover.h - closes the last ledger before reading, for --recover. */
#ifndef READ_RECOVER_H
#define READ_RECOVER_H

#include "bk-read/select/selection.h"

/* With --recover, closes the last ledger of the list. recover_check() only
 * finds out whether that, or reading with the given keys, would be refused. */
enum bk_status recover_last(struct selection *s, const struct bk_log_ranges *p);
enum bk_status recover_check(struct selection *s,
    const struct bk_log_ranges *p);

#endif
