/* region_guard.c - compares --region with the region of the cluster. */
#include "hub-relay/admin/region_guard.h"

#include "base/log/log.h"

#include <sysexits.h>

int
region_guard(const struct options *o, struct bk_bytes actual)
{
	if (!o->has_region_option ||
	    bk_bytes_equal(actual, bk_text_bytes(o->region)))
		return (EX_OK);
	bk_log(BK_LOG_ERROR,
	    "--region %s does not match the cluster, whose region is %.*s; nothing was deleted",
	    o->region, (int)actual.len, (const char *)actual.data);
	return (EX_CONFIG);
}
