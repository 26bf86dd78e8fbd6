/*
 * restore_region.c - stores the hubs' region record, and marks it as restored.
 *
 * The lost cluster may have published messages that the backup lacks. A new instance id
 * tells linked regions that their positions in this region's shards are void. A new restore
 * id distinguishes the keys of new jobs from those of the lost jobs with the same ids.
 */
#include "bk-ledger/backup/restore_impl.h"

#include "base/log/log.h"
#include "connect/hub_alarm.h"
#include "meta/hub/hub_tree.h"

static enum bk_status
put_region(struct restore *r, struct bk_region *region)
{
	char path[BK_PATH_MAX + 1];
	struct bk_buf data = {0};
	enum bk_status status;

	bk_region_mark_restored(region);
	(void)bk_region_path(&r->s->tree, path);
	status = bk_region_encode(region, &data) == 0 ?
	    restore_put(r, path, bk_buf_content(&data)) :
	    BK_ENOMEM;
	bk_buf_fini(&data);
	return (status);
}

static enum bk_status
put_saved_region(struct restore *r, struct bk_bytes record)
{
	struct bk_region region;
	enum bk_status status = bk_region_decode(record, &region);

	if (status != BK_OK || (status = put_region(r, &region)) != BK_OK)
		return (status);
	if (r->s->demand)
		bk_hub_alarm_set(BK_HUB_ALARM_UNKNOWN_MS);
	bk_log(BK_LOG_WARNING,
	    "message ids and delay ids from after the backup will be assigned again; discard any that you saved, and recognize finished jobs by HUB_JOB_KEY");
	return (BK_OK);
}

/* The lost cluster may have started its first hub after the backup. */
static enum bk_status
mark_unsaved_region(struct restore *r)
{
	char path[BK_PATH_MAX + 1];
	struct bk_region region;
	enum bk_status status = bk_region_open(&r->s->tree, NULL, &region);

	if (status != BK_ENONODE)
		return (status == BK_OK ? put_region(r, &region) : status);
	(void)bk_restored_path(&r->s->tree, path);
	return (restore_put(r, path, (struct bk_bytes){NULL, 0}));
}

enum bk_status
restore_region(struct restore *r)
{
	for (size_t i = 0; i < r->manifest.n; i++)
		if (manifest_is(r->manifest.records[i], "region"))
			return (
			    put_saved_region(r, r->manifest.records[i]->data));
	return (mark_unsaved_region(r));
}
