/* period.c - prints the period that the options select. */
#include "bk-read/print/period.h"

#include "base/os/local_zone.h"
#include "base/xalloc.h"
#include "connect/runtime.h"
#include "format/json.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <sys/param.h>
#include <time.h>

/* Returns the nearest time that @SECONDS can express. No entry is dated outside that range. */
static int64_t
clamp(int64_t ms)
{
	constexpr int64_t latest = 99'999'999'999'999;

	return (MAX(0, MIN(ms, latest)));
}

static void
print_option(const char *option, int64_t ms)
{
	(void)printf("%s @%" PRId64 ".%03" PRId64, option, clamp(ms) / 1000,
	    clamp(ms) % 1000);
}

static void
print_json(const struct options *o)
{
	struct bk_buf out = {};
	struct bk_json j = bk_json_begin(&out);
	time_t now = (time_t)(o->began / 1000);
	struct tm local = {};
	char path[PATH_MAX];

	tzset();
	(void)localtime_r(&now, &local);
	bk_json_int_or_null(&j, "since", o->since != INT64_MIN,
	    clamp(o->since));
	bk_json_int_or_null(&j, "until", o->until != INT64_MAX,
	    clamp(o->until));
	bk_json_int(&j, "now", o->began);
	bk_json_text_or_null(&j, "zone", bk_text_bytes(bk_tz_name(path)));
	bk_json_int(&j, "offset", local.tm_gmtoff);
	xcheck(bk_json_print(&j));
}

int
period_print(const struct options *o)
{
	bool has_since = o->since != INT64_MIN;

	if (o->printer.json) {
		print_json(o);
	} else {
		if (has_since)
			print_option("--since", o->since);
		if (o->until != INT64_MAX)
			print_option(has_since ? " --until" : "--until",
			    o->until);
		(void)putchar('\n');
	}
	return (bk_close_stdout());
}
