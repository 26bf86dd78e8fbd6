/* abandoned.h - ends a named log whose writer has died, without adding a ledger to it. */
#ifndef ADD_ABANDONED_H
#define ADD_ABANDONED_H

#include "connect/runtime.h"

/* Close the log's last ledger unless it is parked, and mark the log as ended. Do nothing if
 * the log has a writer or has ended. This blocks. */
enum bk_status abandoned_end(struct bk_runtime *s, const char *name,
    const struct bk_password *password);

#endif
