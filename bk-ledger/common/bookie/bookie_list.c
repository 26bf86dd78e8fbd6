/*
 * bookie_list.c - merges the cookies and registrations of all bookies, and
 * queries the registered ones for their disk space.
 */
#include "bk-ledger/common/bookie/bookie_list.h"

#include "bk-ledger/common/bookie/admin_command.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "client/core/error_rank.h"
#include "connect/local.h"
#include "env/ahead.h"

#include <bsd/string.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>

/* Timeout of a disk space query, long enough for a busy bookie to respond. */
#define QUERY_TIMEOUT (4 * BK_SECOND)

struct bookie_item *
bookie_list_find(const struct bookie_list *l, const char *id)
{
	size_t i;

	for (i = 0; i < l->n; i++)
		if (strcmp(l->item[i].id, id) == 0)
			return (&l->item[i]);
	return (NULL);
}

int
bookie_report_unknown(const char *id)
{
	bk_log(BK_LOG_ERROR, "bookie %s: no such bookie", id);
	return (EX_NOINPUT);
}

static struct bookie_item *
find_or_add(struct bookie_list *l, const char *id)
{
	struct bookie_item *b = bookie_list_find(l, id);

	if (b != NULL)
		return (b);
	XARRAY_GROW(l->item, l->n);
	b = &l->item[l->n++];
	memset(b, 0, sizeof(*b));
	(void)strlcpy(b->id, id, sizeof(b->id));
	b->total = b->usable = b->free = -1;
	return (b);
}

/* Add each bookie that has a cookie to the list. This includes the bookies that
 * are down. */
static enum bk_status
add_cookies(struct bk_runtime *s, struct bookie_list *l)
{
	struct bookie_item *b;
	struct bk_node ids;
	enum bk_status status = bk_cookie_list(&s->tree, &ids);

	for (size_t i = 0; status == BK_OK && i < ids.nchildren; i++) {
		if ((b = find_or_add(l, ids.children[i])) == NULL)
			status = BK_ENOMEM;
		else
			b->has_cookie = true;
	}
	bk_node_fini(&ids);
	return (status == BK_ENONODE ? BK_OK : status);
}

static void
set_address(struct bookie_item *b, const struct bk_service_info *info)
{
	const struct bk_endpoint *e;

	if (info == NULL || (e = bk_service_endpoint(info)) == NULL)
		return;
	b->pid = info->pid;
	(void)snprintf(b->version, sizeof(b->version), "%s", info->version);
	if (strcmp(e->protocol, "bookie-unix") == 0)
		(void)snprintf(b->address, sizeof(b->address), "unix:%s",
		    e->host);
	else
		(void)snprintf(b->address, sizeof(b->address), "%s:%u", e->host,
		    (unsigned)e->port);
}

static enum bk_status
add_registered(struct bk_runtime *s, struct bookie_list *l)
{
	const struct bk_bookie_info *info;
	struct bookie_item *b;
	size_t i, n = bk_registry_count(s->registry);

	for (i = 0; i < n; i++) {
		info = bk_registry_at(s->registry, i);
		if ((b = find_or_add(l, info->id)) == NULL)
			return (BK_ENOMEM);
		b->registered = true;
		b->writable = info->writable;
		set_address(b, info->service);
	}
	return (BK_OK);
}

static int
by_id(const void *a, const void *b)
{
	return (strcmp(((const struct bookie_item *)a)->id,
	    ((const struct bookie_item *)b)->id));
}

struct queries {
	struct bk_runtime *s;
	struct bookie_list *list;
};

/* One pending request for the disk space of a bookie. */
struct space_query {
	struct bk_event answered;
	struct bookie_item *bookie;
	uint64_t ticket;
};

static void
got_info(void *arg, const struct bk_response *resp)
{
	struct space_query *q = arg;
	struct bookie_item *b = q->bookie;

	q->ticket = 0;
	b->responded = resp->status == BK_OK;
	b->refused = resp->status == BK_EUNREACHABLE;
	b->denied = bk_error_is_refusal(resp->status);
	if (b->responded && (resp->present & BK_RESP_TOTAL) != 0)
		b->total = b->usable = resp->total_space;
	if (resp->reserved_space > 0 && resp->reserved_space < b->total)
		b->usable = b->total - resp->reserved_space;
	if (b->responded && (resp->present & BK_RESP_FREE) != 0)
		b->free = resp->free_space;
	bk_event_signal(&q->answered);
}

static enum bk_status
query_space(void *arg, size_t i)
{
	const struct queries *all = arg;
	struct space_query q = {.bookie = &all->list->item[i]};
	struct bk_request req = {.op = BK_OP_BOOKIE_INFO,
	    .version = 3,
	    .requested_info = BK_INFO_TOTAL | BK_INFO_FREE | BK_INFO_RESERVED};
	struct bk_env *env = all->s->env;
	enum bk_status status = BK_OK;
	struct bk_peer *peer;

	if (q.bookie->registered &&
	    (peer = env->ops->peer(env, q.bookie->id)) != NULL)
		q.ticket = env->ops->send(env, peer, &req, QUERY_TIMEOUT,
		    got_info, &q);
	if (q.ticket != 0)
		status = bk_event_wait(env, &q.answered, BK_FOREVER);
	bk_env_cancel(env, &q.ticket);
	return (status);
}

enum bk_status
bookie_list_read(struct bk_runtime *s, struct bookie_list *l)
{
	struct queries all = {s, l};
	enum bk_status status;

	memset(l, 0, sizeof(*l));
	if ((status = add_cookies(s, l)) == BK_OK &&
	    (status = add_registered(s, l)) == BK_OK && l->n > 0) {
		qsort(l->item, l->n, sizeof(*l->item), by_id);
		status = bk_fiber_each(s->env, l->n, l->n, query_space, &all);
	}
	if (status != BK_OK)
		bookie_list_fini(l);
	return (status);
}

static void
describe_local(struct bookie_item *b)
{
	char *dir = bk_local_dir(), path[PATH_MAX];

	b->on_demand = true;
	if (dir == NULL)
		return;
	(void)snprintf(path, sizeof(path), "%s/%s/current/VERSION", dir, b->id);
	b->cannot_start = b->has_cookie != (access(path, F_OK) == 0);
	free(dir);
}

static enum bk_status
read_flags(void *arg, size_t i)
{
	const struct queries *all = arg;
	struct bookie_item *b = &all->list->item[i];

	return (admin_flags_read(all->s, b->id, &b->flags));
}

enum bk_status
bookie_list_read_all(struct bk_runtime *s, struct bookie_list *l)
{
	struct queries all = {s, l};
	enum bk_status status = bookie_list_read(s, l);
	struct bookie_item *b;
	char name[16];

	for (int i = 1; status == BK_OK && s->demand && i <= BK_LOCAL_BOOKIES;
	     i++) {
		if ((b = find_or_add(l, bk_local_name(i, name))) == NULL)
			status = BK_ENOMEM;
		else
			describe_local(b);
	}
	if (status == BK_OK)
		status = bk_fiber_each(s->env, l->n, BK_AHEAD_WIDTH, read_flags,
		    &all);
	if (status != BK_OK)
		bookie_list_fini(l);
	else if (l->n > 0)
		qsort(l->item, l->n, sizeof(*l->item), by_id);
	return (status);
}

bool
bookie_is_usable(const struct bookie_item *b)
{
	return (b->flags == 0 &&
	    (b->registered ? b->responded && b->writable :
			     b->on_demand && !b->cannot_start));
}

int
bookie_list_count_usable(const struct bookie_list *l)
{
	int n = 0;

	for (size_t i = 0; i < l->n; i++)
		n += bookie_is_usable(&l->item[i]);
	return (n);
}

void
bookie_list_fini(struct bookie_list *l)
{
	free(l->item);
	memset(l, 0, sizeof(*l));
}

const char *
bookie_state(const struct bookie_item *b)
{
	if (!b->registered || b->refused)
		return ("down");
	return (b->responded ? "up" : "silent");
}

int
disk_percent(int64_t free_bytes, int64_t usable)
{
	if (free_bytes < 0 || free_bytes >= usable)
		return (0);
	return (100 - (int)(100 * (double)free_bytes / (double)usable));
}
