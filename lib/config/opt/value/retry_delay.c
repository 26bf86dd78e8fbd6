/* retry_delay.c - parses the value of --retry-delay. */
#include "config/opt/value/retry_delay.h"

#include "client/worker/retry_rule.h"
#include "config/opt/opt.h"

#include <stdio.h>
#include <string.h>

int
bk_parse_retry_delay(const char *text, int64_t *first, int64_t *max,
    const char **why)
{
	char min[64];
	size_t len;

	*first = BK_RETRY_DELAY_FIRST;
	*max = BK_RETRY_DELAY_MAX;
	if (text == NULL)
		return (0);
	len = strcspn(text, ",");
	(void)snprintf(min, sizeof(min), "%.*s", (int)len, text);
	if (bk_parse_time(min, first, why) == -1 ||
	    (text[len] == ',' && bk_parse_time(text + len + 1, max, why) == -1))
		return (-1);
	if (text[len] != ',' && *first > *max)
		*max = *first;
	*why = "is not MIN[,MAX] with MIN at most MAX";
	return (len < sizeof(min) && *first <= *max ? 0 : -1);
}
