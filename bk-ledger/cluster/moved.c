/* moved.c - verifies a move to ZooKeeper, and retires the embedded store. */
#include "bk-ledger/cluster/moved.h"

#include "bk-ledger/common/last_backup.h"
#include "bk-ledger/common/ledger.h"

#include "base/log/log.h"
#include "client/name/named_log.h"
#include "config/opt/common.h"
#include "meta/lmdb/lmdb_moved.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sysexits.h>

#define WHAT_SIZE (BK_NAME_MAX + 32)

/* The find_*() functions describe in `what` the first object of `old` that `new`
 * lacks, and then return BK_ENONODE. */
typedef enum bk_status find_fn(struct bk_runtime *old, struct bk_runtime *new,
    char what[WHAT_SIZE]);

static enum bk_status
find_identity(struct bk_runtime *old, struct bk_runtime *new,
    char what[WHAT_SIZE])
{
	char *ours, *theirs = NULL;
	enum bk_status status = bk_tree_instance(&old->tree, &ours);

	(void)snprintf(what, WHAT_SIZE, "the id of this cluster");
	if (status == BK_OK &&
	    (status = bk_tree_instance(&new->tree, &theirs)) == BK_OK &&
	    strcmp(ours, theirs) != 0)
		status = BK_ENONODE;
	free(ours);
	free(theirs);
	return (status);
}

static enum bk_status
find_ledgers(struct bk_runtime *old, struct bk_runtime *new,
    char what[WHAT_SIZE])
{
	int64_t *ours, *theirs = NULL;
	size_t n, ntheirs = 0;
	enum bk_status status = ledger_list_all(old, &ours, &n);

	if (status == BK_OK)
		status = ledger_list_all(new, &theirs, &ntheirs);
	for (size_t i = 0, k = 0; status == BK_OK && i < n; i++) {
		while (k < ntheirs && theirs[k] < ours[i])
			k++;
		if (k < ntheirs && theirs[k] == ours[i])
			continue;
		(void)snprintf(what, WHAT_SIZE, "ledger %" PRId64, ours[i]);
		status = BK_ENONODE;
	}
	free(ours);
	free(theirs);
	return (status);
}

static enum bk_status
find_logs(struct bk_runtime *old, struct bk_runtime *new, char what[WHAT_SIZE])
{
	struct bk_node names;
	enum bk_status status = bk_named_logs_list(&old->client, &names);
	int64_t id;

	for (size_t i = 0; status == BK_OK && i < names.nchildren; i++) {
		(void)snprintf(what, WHAT_SIZE, "the log %s",
		    names.children[i]);
		status =
		    bk_named_log_lookup(&new->tree, names.children[i], &id);
	}
	bk_node_fini(&names);
	return (status);
}

/* Check the copy, and add the one record that a dump omits but a move must keep. */
static int
complete_copy(struct bk_runtime *s, const char *uri, bool dry_run)
{
	static find_fn *const steps[] = {find_identity, find_ledgers,
	    find_logs};
	const struct bk_runtime_config config = {.cluster = uri,
	    .auth_file = bk_common.auth_file};
	struct bk_runtime *new;
	enum bk_status status = bk_runtime_open(&config, &new);
	char what[WHAT_SIZE];

	if (status != BK_OK)
		return (bk_status_exit(status));
	for (size_t i = 0;
	     status == BK_OK && i < sizeof(steps) / sizeof(*steps); i++)
		status = steps[i](s, new, what);
	if (status == BK_OK && !dry_run)
		last_backup_move(&s->tree, &new->tree);
	bk_runtime_close(new);
	if (status != BK_ENONODE)
		return (status == BK_OK ?
			EX_OK :
			bk_runtime_fail(status, "cannot compare the clusters"));
	bk_log(BK_LOG_ERROR,
	    "cluster %s lacks %s; stop all writers, and load a new dump into an "
	    "empty cluster",
	    uri, what);
	return (EX_NOPERM);
}

int
moved_retire_store(struct bk_runtime *s, const char *uri, bool dry_run)
{
	const char *dir = bk_runtime_store_dir(s);
	int code;

	if (dir == NULL || strncasecmp(uri, "local:", 6) == 0)
		bk_usage(
		    "moved applies to an embedded store, and its operand is "
		    "the new cluster in ZooKeeper");
	if (bk_registry_count(s->registry) > 0) {
		bk_log(BK_LOG_ERROR,
		    "bookie %s still uses the embedded store; stop all writers, "
		    "hubs and bookies first",
		    bk_registry_at(s->registry, 0)->id);
		return (EX_NOPERM);
	}
	if ((code = complete_copy(s, uri, dry_run)) != EX_OK || dry_run)
		return (code);
	if (bk_lmdb_mark_moved(dir, uri) == 0)
		return (EX_OK);
	bk_log(BK_LOG_ERROR, "%s: cannot retire the store: %s", dir,
	    strerror(errno));
	return (EX_IOERR);
}
