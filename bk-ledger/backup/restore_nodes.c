/* restore_nodes.c - stores the cluster-wide nodes of a backup; see cluster_nodes.h. */
#include "bk-ledger/backup/restore_impl.h"

#include "bk-ledger/admission/admission.h"
#include "bk-ledger/backup/cluster_nodes.h"
#include "bk-ledger/common/last_backup.h"

#include "base/log/log.h"
#include "base/os/clock.h"
#include "client/clock/clock_codec.h"
#include "meta/underrep/underrep.h"

/* Restore the recorded clock jumps, on which the ages of entries depend. Drop the last clock
 * readings, so that the time since the backup is not taken for a jump. Keep them if they show
 * that the clock is now behind. */
static enum bk_status
restore_clock_history(struct restore *r, const char *path, struct bk_bytes data)
{
	struct bk_clock_history h;
	struct bk_buf text = {0};
	enum bk_status status;

	bk_clock_history_decode(data, &h);
	if (h.timeline.n == 0)
		return (BK_OK);
	if (h.nwitnesses > 0 &&
	    h.witnesses[h.nwitnesses - 1].store_ms <= bk_wall_ms())
		h.nwitnesses = 0;
	status = bk_clock_history_encode(&h, &text) == 0 ?
	    restore_put(r, path, bk_buf_content(&text)) :
	    BK_ENOMEM;
	bk_buf_fini(&text);
	return (status);
}

/* A ledger that was deleted after it had been copied is restored, so its mark is void. */
static bool
is_wanted(const struct restore *r, const struct manifest_record *record)
{
	return (cluster_nodes_is_known(record) &&
	    restore_find_ledger(r, cluster_nodes_forced_id(record)) == NULL);
}

enum bk_status
restore_nodes(struct restore *r)
{
	enum bk_status status = BK_OK;
	char path[BK_PATH_MAX + 1];

	for (size_t i = 0; status == BK_OK && i < r->manifest.n; i++) {
		const struct manifest_record *record = r->manifest.records[i];

		if (!is_wanted(r, record))
			continue;
		if (strcmp(record->key, BK_UNDERREP_DISABLE) == 0)
			bk_log(BK_LOG_WARNING,
			    "automatic repair was suspended at the time of the backup; 'bk-ledger replicate --on' resumes it early");
		bk_tree_path(&r->s->tree, path, "%s", record->key);
		if (strcmp(record->key, CLOCK_HISTORY) == 0)
			status = restore_clock_history(r, path, record->data);
		else if (strcmp(record->key, BK_ADMITTED_PATH) == 0)
			status = admission_restore(&r->s->tree, record->data);
		else
			status = restore_put(r, path, record->data);
	}
	/* The alert on the age of the last backup then fires unless new backups follow. */
	if (status == BK_OK)
		last_backup_record(&r->s->tree,
		    directory_manifest_time(r->name), r->is_complete);
	return (status);
}
