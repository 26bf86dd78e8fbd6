/* restore_nodes.c - stores the cluster-wide nodes of a backup; see cluster_nodes.h. */
#include "bk-ledger/backup/restore_impl.h"

#include "bk-ledger/admission/admission.h"
#include "bk-ledger/backup/cluster_nodes.h"
#include "bk-ledger/backup/server_retention.h"
#include "bk-ledger/common/health/last_backup.h"

#include "base/log/log.h"
#include "base/os/clock.h"
#include "base/xalloc.h"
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
	xcheck(bk_clock_history_encode(&h, &text));
	status = restore_put(r, path, bk_buf_content(&text));
	bk_buf_fini(&text);
	return (status);
}

/* Print a default of the lost server. Clear it if the new server has its own, so that it
 * cannot take effect unnoticed when that setting is removed. */
static void
adopt_default(const struct restore *r, const char *name, char *saved,
    const char *current, const char *stored)
{
	bool is_overridden = *current != '\0' && strcmp(current, stored) != 0;

	if (*saved == '\0')
		return;
	if (!server_retention_applies(r->s))
		bk_log(BK_LOG_WARNING,
		    "the old server had the default '%s %s'; writers that use no gate need it in their own configuration",
		    name, saved);
	else if (is_overridden)
		bk_log(BK_LOG_NOTICE,
		    "the old server had the default '%s %s'; new logs get this server's '%s %s'",
		    name, saved, name, current);
	else
		bk_log(BK_LOG_NOTICE,
		    "the old server had the default '%s %s'; new logs get it, unless you set %s in /etc/bk/config",
		    name, saved, name);
	if (is_overridden)
		*saved = '\0';
}

static enum bk_status
restore_retention(struct restore *r, const char *path, struct bk_bytes data)
{
	struct bk_default_retention saved = {}, current, stored = {};
	char text[BK_DEFAULT_RETENTION_TEXT];
	enum bk_status status;

	if ((status = server_retention_read(r->s, &current)) != BK_OK ||
	    (status = bk_default_retention_read(&r->s->tree, &stored)) != BK_OK)
		return (status);
	bk_default_retention_fill(&saved, data);
	adopt_default(r, "keep-time", saved.keep_time, current.keep_time,
	    stored.keep_time);
	adopt_default(r, "keep-size", saved.keep_size, current.keep_size,
	    stored.keep_size);
	return (
	    restore_put(r, path, bk_default_retention_encode(&saved, text)));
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
		else if (strcmp(record->key, BK_DEFAULT_RETENTION_PATH) == 0)
			status = restore_retention(r, path, record->data);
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
