/* speed_check.c - names the bookies that are much slower than the others. */
#include "bk-ledger/status/checks.h"

#include "bk-ledger/common/bookie/bookie_speed.h"

#include <inttypes.h>

enum bk_status
check_response_times(struct survey *v)
{
	const struct bookie_list *l = &v->bookies;

	for (size_t i = 0; i < l->n; i++) {
		const struct bookie_item *b = &l->item[i];

		if (!bookie_is_slow_at(l, b, BOOKIE_RESPONSE))
			continue;
		health_problem(v->health, HEALTH_BOOKIES,
		    "bookie %s is slow: it responds in %" PRId64
		    " ms, others in %" PRId64 " ms",
		    b->id, bookie_time_ms(b->times[BOOKIE_RESPONSE]),
		    bookie_time_ms(bookie_speed_median(l, BOOKIE_RESPONSE)));
		health_fix(v->health, "ip -s link; uptime",
		    "on its machine; check its network link and its load");
	}
	return (BK_OK);
}

static void
report_disk(const struct survey *v, const struct bookie_item *b,
    enum bookie_time kind)
{
	health_problem(v->health, HEALTH_DISK,
	    "bookie %s is slow: a %s takes %" PRId64 " ms, on others %" PRId64
	    " ms",
	    b->id, kind == BOOKIE_SYNC ? "journal sync" : "disk read",
	    bookie_time_ms(b->times[kind]),
	    bookie_time_ms(bookie_speed_median(&v->bookies, kind)));
	health_fix(v->health, "dmesg --level=err,warn",
	    "on its machine; look for disk errors");
}

void
check_disk_times(const struct survey *v)
{
	const struct bookie_list *l = &v->bookies;

	for (size_t i = 0; i < l->n; i++) {
		const struct bookie_item *b = &l->item[i];

		if (bookie_is_slow_at(l, b, BOOKIE_SYNC))
			report_disk(v, b, BOOKIE_SYNC);
		else if (bookie_is_slow_at(l, b, BOOKIE_READ))
			report_disk(v, b, BOOKIE_READ);
	}
}
