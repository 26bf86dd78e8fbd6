/* last_backup.c - writes, reads and deletes the record of the last good backup. */
#include "bk-ledger/common/last_backup.h"

#include "base/log/log.h"
#include "base/os/clock.h"
#include "meta/ledger/tree.h"

#include <inttypes.h>
#include <stdio.h>

static void
warn_unless_ok(enum bk_status status)
{
	if (status != BK_OK)
		bk_log(BK_LOG_WARNING,
		    "cannot record the time of the backup in the metadata store: "
		    "%s; 'bk-ledger status' and the metrics will not show this backup",
		    bk_status_brief(status));
}

/* An existing time is replaced even if it is later, because a wrong clock may have
 * produced it. */
void
last_backup_record(const struct bk_tree *tree)
{
	char path[BK_PATH_MAX + 1], text[24];
	struct bk_meta_op request = {.kind = BK_OP_SET,
	    .path = path,
	    .version = BK_ANY_VERSION};
	enum bk_status status;

	bk_tree_path(tree, path, LAST_BACKUP_PATH);
	(void)snprintf(text, sizeof(text), "%" PRId64, bk_wall_ms());
	request.data = bk_text_bytes(text);
	if ((status = bk_tree_write(tree, &request, BK_OK)) == BK_ENONODE)
		status = bk_tree_ensure(tree, path, request.data);
	/* Without a record, no alert expects backups, and cron would mail the warning daily. */
	if (status == BK_EACCESS &&
	    bk_node_exists(tree->meta, path, BK_NO_WATCH, NULL) == BK_ENONODE)
		return;
	warn_unless_ok(status);
}

enum bk_status
last_backup_read(const struct bk_tree *tree, int64_t *time_ms)
{
	char path[BK_PATH_MAX + 1];
	struct bk_node node;
	enum bk_status status;

	bk_tree_path(tree, path, LAST_BACKUP_PATH);
	status = bk_tree_get(tree, path, &node);
	if (status == BK_ENONODE)
		*time_ms = LAST_BACKUP_NONE;
	else if (status != BK_OK || (*time_ms = bk_digits_parse(node.data)) < 0)
		*time_ms = LAST_BACKUP_UNREADABLE;
	bk_node_fini(&node);
	return (bk_response_lost(status) ? status : BK_OK);
}

void
last_backup_move(const struct bk_tree *from, const struct bk_tree *to)
{
	char path[BK_PATH_MAX + 1];
	struct bk_node node;
	enum bk_status status;

	bk_tree_path(from, path, LAST_BACKUP_PATH);
	status = bk_tree_get(from, path, &node);
	bk_tree_path(to, path, LAST_BACKUP_PATH);
	if (status == BK_OK)
		status = bk_tree_ensure(to, path, node.data);
	bk_node_fini(&node);
	warn_unless_ok(status == BK_ENONODE ? BK_OK : status);
}

enum bk_status
last_backup_forget(const struct bk_tree *tree)
{
	char path[BK_PATH_MAX + 1];

	bk_tree_path(tree, path, LAST_BACKUP_PATH);
	return (bk_tree_delete(tree, path, BK_ANY_VERSION));
}
