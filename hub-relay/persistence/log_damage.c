/* log_damage.c - classifies and describes failed reads of a shard's log. */
#include "hub-relay/persistence/log_impl.h"

#include "base/xalloc.h"
#include "client/core/lost.h"

#include <inttypes.h>
#include <stdio.h>

int64_t
log_lost_through(const struct bk_reader *reader, int64_t entry)
{
	const struct bk_ledger_meta *m = bk_reader_meta(reader);
	struct bk_runs lost = {0};
	int64_t last = -1;

	if (entry > bk_reader_lac(reader) &&
	    bk_ledger_meta_custom(m, BK_LOST_END_KEY) != NULL)
		return (UINT32_MAX);
	xcheck(bk_lost_read(m, &lost));
	if (bk_runs_contain(&lost, entry))
		last = bk_runs_skip(&lost, entry) - 1;
	bk_runs_fini(&lost);
	return (last < UINT32_MAX ? last : UINT32_MAX);
}

bool
log_is_damage(enum bk_status status)
{
	return (bk_lost_is_damage(status) || status == BK_EBADMETA);
}

void
log_set_error(struct log *l, int64_t ledger_id, enum bk_status status)
{
	l->error_at = bk_now(log_env(l));
	(void)snprintf(l->error, sizeof(l->error),
	    "ledger %" PRId64 ": %s; run 'bk-ledger check --deep %" PRId64 "'",
	    ledger_id, bk_status_brief(status), ledger_id);
}

const char *
log_error(const struct log *l)
{
	return (l->error);
}
