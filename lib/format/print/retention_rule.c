/* retention_rule.c - prints a topic's retention policy as a --keep rule. */
#include "format/print/retention_rule.h"

#include <inttypes.h>

struct unit {
	int64_t size;
	const char *name;
};

/* The units for printing limits. put_limit() requires that each array starts
 * with the largest unit and ends with a unit of size 1. */
static const struct unit ages[] = {{86400000, "d"}, {3600000, "h"},
    {60000, "min"}, {1000, "s"}, {1, "ms"}};
static const struct unit sizes[] = {{1 << 30, "G"}, {1 << 20, "M"},
    {1 << 10, "k"}, {1, "B"}};
static const struct unit counts[] = {{1, ""}};

/* Append a limit in the largest unit that divides it evenly. Append nothing if
 * the limit is 0, which means unset. */
static void
put_limit(struct bk_buf *out, int64_t limit, const struct unit *unit)
{
	if (limit == 0)
		return;
	while (limit % unit->size != 0)
		unit++;
	(void)bk_buf_printf(out, "%s%" PRId64 "%s",
	    bk_buf_len(out) > 0 ? "," : "", limit / unit->size, unit->name);
}

void
bk_put_retention_rule(struct bk_buf *out, const struct bk_hub_retention *keep)
{
	put_limit(out, keep->age_ms, ages);
	put_limit(out, keep->bytes, sizes);
	put_limit(out, keep->count, counts);
	if (bk_buf_len(out) == 0)
		(void)bk_buf_printf(out, "none");
}
