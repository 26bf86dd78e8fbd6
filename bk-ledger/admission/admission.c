/* admission.c - changes the list of admitted keys, and waits for the daemons. */
#include "bk-ledger/admission/admission.h"

#include "base/array.h"
#include "base/log/log.h"
#include "base/xalloc.h"
#include "config/opt/common.h"
#include "meta/bookie/registry.h"
#include "meta/gate/gate_owner.h"
#include "meta/hub/hub_tree.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <unistd.h>

#define POLL_INTERVAL (20 * BK_MS)

void
admission_require_name(const char *name)
{
	if (!bk_host_name_valid(name))
		bk_usage(
		    "invalid name '%s': expected a host name of at most %d letters, digits, dots, hyphens and underscores",
		    name, BK_HOST_MAX);
}

/* Add l's revocations to the file. The lock on the peers file keeps another command
 * from replacing the file meanwhile. An unreadable file is left alone. */
static void
record_revocations(const char *path, const struct bk_admitted *l)
{
	int lock = open(bk_common.peers_file, O_RDONLY | O_CLOEXEC);
	struct bk_admitted recorded;
	size_t before;

	if (lock != -1)
		(void)flock(lock, LOCK_EX);
	if (bk_admitted_load(path, &recorded) == BK_OK) {
		before = recorded.nrevoked;
		if (bk_admitted_take_revocations(&recorded, l) != BK_OK ||
		    (recorded.nrevoked > before &&
			bk_admitted_save(path, &recorded) == -1))
			bk_log(BK_LOG_WARNING,
			    "%s: cannot record the revoked keys: %s", path,
			    strerror(errno));
	}
	bk_admitted_fini(&recorded);
	if (lock != -1)
		(void)close(lock);
}

struct update {
	struct bk_admitted recorded;
	bk_admitted_edit *edit;
	void *arg;
};

static enum bk_status
revoke_and_edit(void *arg, struct bk_admitted *l)
{
	struct update *u = arg;
	enum bk_status status = bk_admitted_take_revocations(l, &u->recorded);

	return (status == BK_OK ? u->edit(u->arg, l) : status);
}

enum bk_status
admission_update(const struct bk_tree *t, bk_admitted_edit *edit, void *arg,
    struct bk_admitted *l)
{
	struct update u = {.edit = edit, .arg = arg};
	char path[PATH_MAX];
	bool has_file = bk_revoked_file(bk_common.peers_file, path) &&
	    bk_admitted_load(path, &u.recorded) == BK_OK;
	enum bk_status status = bk_admitted_update(t, revoke_and_edit, &u, l);

	if (status == BK_OK && has_file)
		record_revocations(path, l);
	bk_admitted_fini(&u.recorded);
	return (status);
}

/* The functions below restore a saved list. */

static enum bk_status
merge(void *saved, struct bk_admitted *l)
{
	enum bk_status status = bk_admitted_narrow(l, saved, NULL, NULL);

	return (status == BK_OK ? bk_admitted_merge(l, saved) : status);
}

/* An old copy of the store has old grants. */
static enum bk_status
count_restore(void *, struct bk_admitted *l)
{
	bk_grants_forget(l);
	l->restores++;
	return (BK_OK);
}

static void
report_restored(const struct bk_admitted *l, const struct bk_admitted_key *k)
{
	const struct bk_admitted_key *stored = bk_admitted_find(l, k->key);

	if (stored != NULL)
		bk_log(BK_LOG_NOTICE, "admits %s: %s", stored->name,
		    stored->rights);
	else
		bk_log(BK_LOG_NOTICE,
		    "does not admit the saved key of %s, because %s", k->name,
		    bk_admitted_is_revoked(l, k->key) ?
			"it is revoked or replaced" :
			"another key is admitted for its logs");
}

/* Replace an unreadable list by an empty one. The daemons add their revocations again. */
static enum bk_status
clear_if_corrupt(const struct bk_tree *t)
{
	char path[BK_PATH_MAX + 1];
	struct bk_buf text = {0};
	struct bk_admitted l;
	enum bk_status status = bk_admitted_read(t, &l);

	bk_admitted_fini(&l);
	if (status != BK_EBADMETA)
		return (BK_OK);
	bk_tree_path(t, path, BK_ADMITTED_PATH);
	xcheck(bk_admitted_encode(&l, &text) != BK_OK);
	status = bk_node_set(t->meta, path, bk_buf_content(&text),
	    BK_ANY_VERSION, NULL);
	bk_buf_fini(&text);
	return (status);
}

enum bk_status
admission_restore(const struct bk_tree *t, struct bk_bytes text)
{
	struct bk_admitted saved, l = {0};
	enum bk_status status = bk_admitted_decode(text, &saved);

	if (status == BK_OK && (status = clear_if_corrupt(t)) == BK_OK)
		status = admission_update(t, merge, &saved, &l);
	for (size_t i = 0; status == BK_OK && i < saved.nkeys; i++)
		if (bk_admitted_newest(&saved, saved.keys[i].name) ==
		    &saved.keys[i])
			report_restored(&l, &saved.keys[i]);
	bk_admitted_fini(&saved);
	bk_admitted_fini(&l);
	return (status);
}

enum bk_status
admission_review(const struct bk_tree *t)
{
	char path[BK_PATH_MAX + 1];
	struct bk_admitted l = {};
	struct bk_node list;
	enum bk_status status;

	bk_tree_path(t, path, BK_ADMITTED_PATH);
	if ((status = bk_tree_get(t, path, &list)) == BK_OK &&
	    (status = bk_admitted_update(t, count_restore, NULL, &l)) == BK_OK)
		status = admission_restore(t, list.data);
	bk_admitted_fini(&l);
	bk_node_fini(&list);
	return (status == BK_ENONODE ? BK_OK : status);
}

/* The functions below wait for the daemons' confirmations. */

static void
add_missing(struct bk_buf *missing, const char *daemon)
{
	xbuf_printf(missing, "%s%s", bk_buf_len(missing) > 0 ? ", " : "",
	    daemon);
}

static enum bk_status
check_daemon(const struct bk_tree *t, const char *daemon, int32_t version,
    struct bk_buf *missing)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;
	struct bk_node node;

	bk_tree_path(t, path, BK_ADMITTED_PATH "/%s", daemon);
	status = bk_tree_get(t, path, &node);
	if (status == BK_ENONODE ||
	    (status == BK_OK && bk_digits_parse(node.data) < version)) {
		add_missing(missing, daemon);
		status = BK_OK;
	}
	bk_node_fini(&node);
	return (status);
}

/* A hub that has lost its session serves its shards until another hub takes them over. */
static enum bk_status
check_lost_hub(const struct bk_tree *t, struct bk_buf *missing)
{
	struct bk_hub_list *hubs = NULL;
	struct bk_shard shard = {0};
	struct bk_region region;
	enum bk_status status = bk_region_open(t, NULL, &region);

	if (status == BK_OK)
		status = bk_hub_list_open(t, &hubs);
	for (uint32_t i = 0; status == BK_OK && bk_hub_list_count(hubs) == 0 &&
	     i < region.nshards && *shard.owner == '\0';
	     i++) {
		bk_shard_fini(&shard);
		if ((status = bk_shard_read(t, i, &shard, NULL)) == BK_ENONODE)
			status = BK_OK;
	}
	if (status == BK_OK && *shard.owner != '\0')
		add_missing(missing, "a hub that has lost its session");
	bk_shard_fini(&shard);
	bk_hub_list_free(hubs);
	return (status == BK_ENONODE ? BK_OK : status);
}

static enum bk_status
find_revoked(void *list, const struct bk_gate_owner *owner)
{
	return (bk_admitted_is_revoked(list, owner->key) ? BK_EEXIST : BK_OK);
}

/* With ZooKeeper, a gate ends the sessions of a revoked key after it has confirmed. */
static enum bk_status
check_sessions(const struct bk_tree *t, struct bk_admitted l,
    struct bk_buf *missing)
{
	enum bk_status status =
	    bk_gate_owners_each(t->meta, t->root, find_revoked, &l);

	if (status != BK_EEXIST)
		return (status);
	add_missing(missing, "a gate that has yet to end the key's sessions");
	return (BK_OK);
}

static enum bk_status
find_missing(const struct bk_tree *t, const struct bk_admitted *l,
    bool also_absent, struct bk_buf *missing)
{
	struct bk_node daemons, bookies = {0};
	enum bk_status status = bk_tree_list(t, BK_ADMITTED_PATH, &daemons);
	char name[BK_PATH_MAX + 1];

	bk_buf_consume(missing, bk_buf_len(missing));
	for (size_t i = 0; status == BK_OK && i < daemons.nchildren; i++)
		status =
		    check_daemon(t, daemons.children[i], l->version, missing);
	if (status == BK_OK && also_absent &&
	    (status = bk_cookie_list(t, &bookies)) == BK_ENONODE)
		status = BK_OK;
	for (size_t i = 0; status == BK_OK && i < bookies.nchildren; i++) {
		(void)snprintf(name, sizeof(name), "bookie %s",
		    bookies.children[i]);
		if (!bk_is_among(name, daemons.children, daemons.nchildren))
			add_missing(missing, name);
	}
	if (status == BK_OK && also_absent)
		status = check_lost_hub(t, missing);
	if (status == BK_OK && also_absent)
		status = check_sessions(t, *l, missing);
	bk_node_fini(&daemons);
	bk_node_fini(&bookies);
	return (status);
}

enum bk_status
admission_await(const struct bk_tree *t, const struct bk_admitted *l,
    bool also_absent, int64_t ns, struct bk_buf *missing)
{
	int64_t deadline = bk_meta_now(t->meta) + ns;
	enum bk_status status;

	do
		status = find_missing(t, l, also_absent, missing);
	while (status == BK_OK && bk_buf_len(missing) > 0 &&
	    bk_meta_now(t->meta) < deadline &&
	    (status = bk_node_pause(t->meta, POLL_INTERVAL)) == BK_OK);
	return (status);
}
