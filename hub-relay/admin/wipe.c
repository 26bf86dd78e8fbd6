/*
 * wipe.c - hub-relay --wipe: the end of a region, with all its topics. The next hub
 * makes a new one, which may have another name and other shards.
 *
 * Its record goes last: whoever was killed halfway is started again. Not while a hub
 * lives, whose shards they are.
 */
#include "hub-relay/admin/wipe.h"

#include "base/log.h"
#include "meta/hub/hub_tree.h"
#include "tool/connect/session.h"
#include "tool/opt/common.h"
#include "tool/opt/confirm.h"

#include <inttypes.h>
#include <stdio.h>
#include <sysexits.h>

/* One call to the store, waited for. */
struct answer {
	bool done;
	enum bk_status status;
	struct bk_region region;
	struct bk_shard shard;
};

static void
on_done(void *arg, enum bk_status status)
{
	struct answer *a = arg;

	a->done = true;
	a->status = status;
}

static void
on_region(void *arg, enum bk_status status, const struct bk_region *region)
{
	struct answer *a = arg;

	if (status == BK_OK)
		a->region = *region;
	on_done(a, status);
}

static void
on_shard(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct answer *a = arg;

	if (status == BK_OK)
		status = bk_shard_decode(reply->data, &a->shard);
	on_done(a, status);
}

static void
on_removed(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	(void)reply;
	on_done(arg, status == BK_ENONODE ? BK_OK : status);
}

static enum bk_status
wait_for(struct bk_session *s, struct answer *a)
{
	(void)bk_loop_run_until(s->loop, &a->done, BK_FOREVER);
	a->done = false;
	return (a->status);
}

static int
refuse_living(struct bk_session *s, struct answer *a)
{
	struct bk_hub_list *hubs = bk_hub_list_new(&s->tree, on_done, NULL, a);
	const struct bk_hub_info *h;
	int status = EX_OK;

	if (hubs == NULL)
		return (
		    bk_session_fail(BK_ENOMEM, "cannot read the list of hubs"));
	if (wait_for(s, a) != BK_OK) {
		status =
		    bk_session_fail(a->status, "cannot read the list of hubs");
	} else if ((h = bk_hub_list_at(hubs, 0)) != NULL) {
		bk_log(BK_LOG_ERROR,
		    "cannot wipe the region while a hub is running; stop "
		    "process %" PRId64 " on %s first",
		    h->pid, h->host);
		status = EX_NOPERM;
	}
	bk_hub_list_free(hubs);
	return (status);
}

static enum bk_status
remove_node(struct bk_session *s, struct answer *a, const char *path)
{
	bk_meta_remove(s->meta, path, BK_ANY_VERSION, on_removed, a);
	return (wait_for(s, a));
}

/* The ledgers first: the shard's node is what tells of them. */
static enum bk_status
remove_shard(struct bk_session *s, struct answer *a, uint32_t number)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;
	size_t i;

	(void)bk_shard_path(&s->tree, number, path);
	bk_meta_get(s->meta, path, BK_NO_WATCH, on_shard, a);
	/* The ledgers of an unreadable node become orphans. */
	if ((status = wait_for(s, a)) == BK_EBADMETA)
		return (remove_node(s, a, path));
	if (status != BK_OK)
		return (status == BK_ENONODE ? BK_OK : status);
	for (i = 0; status == BK_OK && i < a->shard.nledgers; i++) {
		bk_ledger_remove(&s->tree, a->shard.ledgers[i].ledger_id,
		    on_done, a);
		status = wait_for(s, a);
	}
	bk_shard_fini(&a->shard);
	return (status == BK_OK ? remove_node(s, a, path) : status);
}

static int
remove_region(struct bk_session *s, struct answer *a)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status = BK_OK;
	uint32_t i;

	for (i = 0; i < a->region.nshards; i++)
		if ((status = remove_shard(s, a, i)) != BK_OK)
			return (bk_session_fail(status,
			    "cannot delete shard %" PRIu32, i));
	(void)bk_region_path(&s->tree, path);
	if ((status = remove_node(s, a, path)) != BK_OK)
		return (bk_session_fail(status, "cannot delete region %s",
		    a->region.name));
	return (EX_OK);
}

static int
wipe_in(struct bk_session *s, const struct options *o)
{
	struct answer a = {.done = false};
	int status;

	bk_region_open(&s->tree, NULL, on_region, &a);
	if (wait_for(s, &a) == BK_ENONODE) {
		bk_log(BK_LOG_ERROR,
		    "nothing to wipe: the cluster has no region");
		return (EX_NOINPUT);
	}
	if (a.status != BK_OK)
		return (bk_session_fail(a.status,
		    "cannot read the region's metadata"));
	if ((status = refuse_living(s, &a)) != EX_OK)
		return (status);
	bk_confirm(o->yes || o->dry_run,
	    "delete region %s with all topics, messages and subscriptions",
	    a.region.name);
	if (!o->dry_run && (status = remove_region(s, &a)) != EX_OK)
		return (status);
	(void)printf("%s\n", a.region.name);
	return (EX_OK);
}

int
wipe(const struct options *o)
{
	struct bk_session_config config = {.cluster = bk_common.cluster,
	    .auth_file = bk_common.auth_file};
	enum bk_status opened;
	struct bk_session *s;
	int status, closed;

	opened = bk_session_open(&config, &s);
	if (opened == BK_ENONODE) {
		bk_log(BK_LOG_ERROR,
		    "nothing to wipe: the cluster has no region");
		return (EX_NOINPUT);
	}
	if (opened != BK_OK)
		return (bk_status_exit(opened));
	status = wipe_in(s, o);
	bk_session_close(s);
	closed = bk_close_stdout();
	return (closed != 0 ? closed : status);
}
