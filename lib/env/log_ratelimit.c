/* log_ratelimit.c - logs a repeating event at most once a minute. */
#include "env/log_ratelimit.h"

#include "env/env.h"

#include <inttypes.h>
#include <stdio.h>

void
bk_log_ratelimited(struct bk_log_ratelimit *k, int64_t now,
    enum bk_severity severity, const char *fmt, ...)
{
	char text[512];
	va_list ap;

	if (k->last != 0 && now - k->last < BK_LOG_INTERVAL) {
		k->suppressed++;
		return;
	}
	va_start(ap, fmt);
	(void)vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	if (k->suppressed > 0)
		bk_log(severity, "%s (%" PRIu64 " similar messages suppressed)",
		    text, k->suppressed);
	else
		bk_log(severity, "%s", text);
	k->last = now;
	k->suppressed = 0;
}
