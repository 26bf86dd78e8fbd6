/* last_backup.c - writes, reads and deletes the records of the last backups. */
#include "bk-ledger/common/health/last_backup.h"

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

static bool
exists(const struct bk_tree *tree, const char *suffix)
{
	char path[BK_PATH_MAX + 1];

	bk_tree_path(tree, path, "%s", suffix);
	return (
	    bk_node_exists(tree->meta, path, BK_NO_WATCH, NULL) != BK_ENONODE);
}

/* An existing time is replaced even if it is later, because a wrong clock may have
 * produced it. */
static enum bk_status
write_time(const struct bk_tree *tree, const char *suffix, int64_t time_ms)
{
	char path[BK_PATH_MAX + 1], text[24];
	struct bk_meta_op request = {.kind = BK_OP_SET,
	    .path = path,
	    .version = BK_ANY_VERSION};
	enum bk_status status;

	bk_tree_path(tree, path, "%s", suffix);
	(void)snprintf(text, sizeof(text), "%" PRId64, time_ms);
	request.data = bk_text_bytes(text);
	status = bk_tree_write(tree, &request, BK_OK);
	return (status == BK_ENONODE ?
		bk_tree_ensure(tree, path, request.data) :
		status);
}

static enum bk_status
delete_node(const struct bk_tree *tree, const char *suffix)
{
	char path[BK_PATH_MAX + 1];

	bk_tree_path(tree, path, "%s", suffix);
	return (bk_tree_delete(tree, path, BK_ANY_VERSION));
}

/* If an earlier failure is recorded, the request fails, and that failure stays visible. */
void
last_backup_begin(const struct bk_tree *tree)
{
	char failed[BK_PATH_MAX + 1], running[BK_PATH_MAX + 1], text[24];
	struct bk_meta_op ops[] = {{.kind = BK_OP_CREATE, .path = failed},
	    {.kind = BK_OP_CREATE, .path = running, .node = BK_NODE_EPHEMERAL}};
	size_t failed_op;

	bk_tree_path(tree, failed, FAILED_BACKUP_PATH);
	bk_tree_path(tree, running, BACKING_UP_PATH);
	(void)snprintf(text, sizeof(text), "%" PRId64, bk_wall_ms());
	ops[0].data = bk_text_bytes(text);
	(void)bk_node_multi(tree->meta, ops, 2, &failed_op);
}

void
last_backup_end(const struct bk_tree *tree, enum backup_outcome outcome)
{
	if (outcome == BACKUP_FAILED)
		(void)write_time(tree, FAILED_BACKUP_PATH, bk_wall_ms());
	else if (outcome == BACKUP_GOOD &&
	    delete_node(tree, FAILED_BACKUP_PATH) != BK_OK &&
	    exists(tree, FAILED_BACKUP_PATH))
		bk_log(BK_LOG_WARNING,
		    "cannot update the metadata store; 'bk-ledger status' and the metrics will report a failed backup");
	/* Delete the node even if another attempt owns it, or it would hide this failure. */
	(void)delete_node(tree, BACKING_UP_PATH);
}

static enum bk_status
write_incomplete(const struct bk_tree *tree, int64_t time_ms)
{
	enum bk_status status =
	    write_time(tree, INCOMPLETE_BACKUP_PATH, time_ms);

	return (status == BK_OK ?
		write_time(tree, FAILED_BACKUP_PATH, time_ms) :
		status);
}

void
last_backup_record(const struct bk_tree *tree, int64_t time_ms,
    bool is_complete)
{
	enum bk_status status = is_complete ?
	    write_time(tree, LAST_BACKUP_PATH, time_ms) :
	    write_incomplete(tree, time_ms);

	/* Without a record, no alert expects backups, and cron would mail the warning daily. */
	if (status != BK_EACCESS || exists(tree, LAST_BACKUP_PATH))
		warn_unless_ok(status);
}

static enum bk_status
read_time(const struct bk_tree *tree, const char *suffix, int64_t *time_ms)
{
	char path[BK_PATH_MAX + 1];
	struct bk_node node;
	enum bk_status status;

	bk_tree_path(tree, path, "%s", suffix);
	status = bk_tree_get(tree, path, &node);
	if (status == BK_ENONODE)
		*time_ms = LAST_BACKUP_NONE;
	else if (status != BK_OK || (*time_ms = bk_digits_parse(node.data)) < 0)
		*time_ms = LAST_BACKUP_UNREADABLE;
	bk_node_fini(&node);
	return (bk_response_lost(status) ? status : BK_OK);
}

/* Read the time of the last failure, unless its attempt is still running. The record is
 * read twice, because the attempt may succeed between the first read and the check. */
static enum bk_status
read_failure(const struct bk_tree *tree, int64_t *time_ms)
{
	enum bk_status status = read_time(tree, FAILED_BACKUP_PATH, time_ms);

	if (status != BK_OK || *time_ms == LAST_BACKUP_NONE)
		return (status);
	*time_ms = LAST_BACKUP_NONE;
	if (exists(tree, BACKING_UP_PATH))
		return (BK_OK);
	return (read_time(tree, FAILED_BACKUP_PATH, time_ms));
}

enum bk_status
last_backup_read(const struct bk_tree *tree, struct last_backup *last)
{
	enum bk_status status =
	    read_time(tree, LAST_BACKUP_PATH, &last->good_ms);
	int64_t incomplete_ms;

	last->is_incomplete = false;
	if (status != BK_OK ||
	    (status = read_failure(tree, &last->failed_ms)) != BK_OK ||
	    last->failed_ms <= LAST_BACKUP_UNREADABLE)
		return (status);
	status = read_time(tree, INCOMPLETE_BACKUP_PATH, &incomplete_ms);
	last->is_incomplete = incomplete_ms == last->failed_ms;
	return (status);
}

enum bk_status
last_backup_forget(const struct bk_tree *tree)
{
	enum bk_status status = delete_node(tree, LAST_BACKUP_PATH);

	if (status == BK_OK)
		status = delete_node(tree, INCOMPLETE_BACKUP_PATH);
	return (
	    status == BK_OK ? delete_node(tree, FAILED_BACKUP_PATH) : status);
}
