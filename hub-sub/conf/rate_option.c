/* rate_option.c - parses N/TIME, where TIME may be only a unit, as in 10/s. */
#include "hub-sub/conf/rate_option.h"

#include "base/text/text.h"
#include "config/opt/opt.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define COUNT_MAX 1000000000
#define PERIOD_MAX (BK_SECOND * 86400 * 366)

void
rate_option_parse(struct options *o, const char *text)
{
	char copy[64], period[sizeof(copy) + 1], *slash;
	const char *why, *after;

	if (!options_has_jobs(o))
		bk_usage("--rate needs a command after --, or --ack=fd:N");
	if ((size_t)snprintf(copy, sizeof(copy), "%s", text) >= sizeof(copy) ||
	    (slash = strchr(copy, '/')) == NULL)
		bk_opt_invalid("rate", text,
		    "is not N/TIME, such as 10/s or 100/5m");
	*slash = '\0';
	if (bk_parse_int(bk_text_trim(copy), 1, COUNT_MAX, &o->rate_count) ==
	    -1)
		bk_opt_invalid("rate", text,
		    "does not begin with a whole number from 1 to 1000000000; "
		    "write a low rate as in 1/2s");
	after = bk_text_trim(slash + 1);
	(void)snprintf(period, sizeof(period), "%s%s",
	    isalpha((unsigned char)after[0]) ? "1" : "", after);
	if (bk_parse_time(period, &o->rate_period, &why) == -1)
		bk_opt_invalid("rate", after, why);
	if (o->rate_period == 0 || o->rate_period > PERIOD_MAX)
		bk_opt_invalid("rate", after,
		    "is not a time above 0 and up to 366d");
}
