/*
 * unlink.c - removes a remote region from the stored --peer options of stopped hubs.
 *
 * The hubs cannot tell whether a stopped hub will return, so they keep its links;
 * see peer_sync.c. They watch the stored options, and free a region's backlog once
 * no hub names the region.
 */
#include "hub-relay/admin/unlink.h"

#include "base/log/log.h"
#include "base/text/printable.h"
#include "config/opt/common.h"
#include "config/opt/confirm.h"
#include "connect/rights.h"
#include "hub-relay/admin/region_guard.h"
#include "hub-relay/core/hub_peers.h"
#include "meta/store/node.h"

#include <inttypes.h>
#include <stdio.h>
#include <sysexits.h>

static int
report_no_link(const char *region)
{
	bk_log(BK_LOG_ERROR,
	    "cannot unlink region %s: no hub names it with --peer", region);
	return (EX_NOINPUT);
}

static int
check_stopped(struct bk_runtime *s, const struct bk_hub_info *h,
    const char *region)
{
	char path[BK_PATH_MAX + 1];
	enum bk_status status;

	(void)bk_hub_path(&s->tree, h->id, path);
	status = bk_node_exists(s->meta, path, BK_NO_WATCH, NULL);
	if (status == BK_ENONODE)
		return (EX_OK);
	if (status != BK_OK)
		return (
		    bk_runtime_fail(status, "cannot read the list of hubs"));
	bk_log(BK_LOG_ERROR,
	    "cannot unlink region %s while a running hub names it; remove that "
	    "--peer option from process %" PRId64 " on %s first",
	    region, h->pid, h->host);
	return (EX_NOPERM);
}

/* Read the stored options into `list`, which the caller must free. Return EX_OK if
 * some hubs name the region, and all of them are stopped. */
static int
read_link(struct bk_runtime *s, const char *region, struct peer_node_list *list)
{
	enum bk_status listed;
	bool is_linked = false;
	int status;

	peer_node_list_fini(list);
	if ((listed = peer_node_read(&s->tree, BK_NO_WATCH, list)) != BK_OK)
		return (bk_runtime_fail(listed, "cannot read the hubs' peers"));
	for (size_t i = 0; i < list->n; i++) {
		if (!peer_node_has(&list->of[i], region))
			continue;
		if ((status = check_stopped(s, &list->of[i].hub, region)) !=
		    EX_OK)
			return (status);
		is_linked = true;
	}
	return (is_linked ? EX_OK : report_no_link(region));
}

static int
check_region(struct bk_runtime *s, const struct options *o)
{
	struct bk_region region;
	enum bk_status status = bk_region_open(&s->tree, NULL, &region);

	if (status != BK_OK)
		return (bk_runtime_fail(status,
		    "cannot read the region's metadata"));
	return (region_guard(o, bk_text_bytes(region.name)));
}

static int
end_link(struct bk_runtime *s, const struct options *o,
    struct peer_node_list *list)
{
	enum bk_status dropped = BK_OK;
	int status = bk_require_log(s, BK_INTENT_MANAGE, NULL);

	if (status != EX_OK)
		return (status);
	bk_confirm(o->yes,
	    "unlink region %s and discard the messages that it has not received",
	    o->unlink);
	/* A hub may have started while the prompt was waiting. */
	if (!o->yes && (status = read_link(s, o->unlink, list)) != EX_OK)
		return (status);
	for (size_t i = 0; dropped == BK_OK && i < list->n; i++)
		if (peer_node_has(&list->of[i], o->unlink))
			dropped =
			    peer_node_drop(&s->tree, &list->of[i], o->unlink);
	if (dropped != BK_OK)
		return (bk_runtime_fail(dropped, "cannot unlink region %s",
		    o->unlink));
	return (EX_OK);
}

int
unlink_command(const struct options *o)
{
	struct bk_runtime_config config = {.cluster = bk_common.cluster,
	    .auth_file = bk_common.auth_file};
	struct peer_node_list list = {0};
	struct bk_runtime *s;
	enum bk_status opened = bk_runtime_open(&config, &s);
	int status, closed;

	if (opened == BK_ENONODE)
		return (report_no_link(o->unlink));
	if (opened != BK_OK)
		return (bk_status_exit(opened));
	status = read_link(s, o->unlink, &list);
	if (status == EX_OK && o->has_region_option)
		status = check_region(s, o);
	if (status == EX_OK && !o->dry_run)
		status = end_link(s, o, &list);
	if (status == EX_OK)
		bk_print_printable(stdout, o->unlink, "\n");
	peer_node_list_fini(&list);
	bk_runtime_close(s);
	closed = bk_close_stdout();
	return (closed != 0 ? closed : status);
}
