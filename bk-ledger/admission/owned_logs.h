/* owned_logs.h - the existing logs that a new name would own. */
#ifndef LEDGER_OWNED_LOGS_H
#define LEDGER_OWNED_LOGS_H

#include "client/core/client.h"
#include "meta/admission/admitted.h"

/* Log each existing log that the machine `name` would own. Set *is_contested if one of them
 * also ends in a dot and the name of a server, or of another machine in `l`. */
enum bk_status owned_logs_report(struct bk_client *client,
    const struct bk_admitted *l, const char *name, bool *is_contested);

#endif
