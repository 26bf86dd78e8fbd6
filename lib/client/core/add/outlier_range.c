/* outlier_range.c - tracks the outliers among a ledger's timestamps. */
#include "client/core/add/outlier_range.h"

#include <sys/param.h>

void
bk_outliers_note(struct bk_outliers *o, int64_t max_ms, int64_t time_ms)
{
	if (max_ms == 0 || time_ms - max_ms > BK_OUTLIER_MS) {
		*o = (struct bk_outliers){max_ms, time_ms, 0};
	} else if (max_ms - time_ms > BK_OUTLIER_MS) {
		o->max_ms = MAX(o->max_ms, time_ms);
	} else {
		o->main_ms = MIN(o->main_ms, time_ms);
		o->lag_ms = MAX(o->lag_ms, max_ms - time_ms);
	}
}
