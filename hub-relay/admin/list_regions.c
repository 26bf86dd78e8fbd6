/*
 * list_regions.c - lists the replication status of remote regions.
 *
 * Each hub reports only on its own shards, so the reports of all hubs are added
 * up. A failed hub stays in the list of hubs until its metadata session expires,
 * so the command waits for a slow hub only while that hub owns a shard.
 */
#include "hub-relay/admin/list_impl.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "connect/runtime.h"
#include "format/format.h"
#include "format/print/table.h"
#include "hub-relay/core/remote.h"
#include "wire/hedwig/hedwig_regions.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

/* How long to wait for a hub before checking whether it still owns a shard. */
#define CHECK_EVERY BK_SECOND

/* The status of one remote region, summed over the hubs queried so far. */
struct region_total {
	/* The region's counters, summed over the hubs. The members all.name and
	 * all.state are unused, because this struct keeps its own copies of
	 * those strings. */
	struct bk_hub_region_status all;
	char name[BK_REGION_NAME_MAX + 1];
	char state[256];
};

struct region_totals {
	struct region_total of[REMOTES_MAX];
	size_t n;
	uint32_t nshards; /* of the local region */
};

/* A status query that was sent to one hub, and its result. */
struct report {
	struct region_totals *totals;
	const char *address;
	enum bk_status status; /* valid if `done` is true */
	bool done;
};

static struct region_total *
find(struct region_totals *s, struct bk_bytes name)
{
	size_t i;

	for (i = 0; i < s->n; i++)
		if (bk_bytes_equal(bk_text_bytes(s->of[i].name), name))
			return (&s->of[i]);
	if (s->n == REMOTES_MAX || name.len > BK_REGION_NAME_MAX)
		return (NULL);
	memcpy(s->of[s->n].name, name.data, name.len);
	return (&s->of[s->n++]);
}

/* Add one hub's report to a region's total. The total's state is "up" only if
 * every hub reports "up". */
static void
add(struct region_total *to, const struct bk_hub_region_status *s)
{
	to->all.shards += s->shards;
	to->all.followed += s->followed;
	to->all.received += s->received;
	to->all.repeated += s->repeated;
	to->all.sent += s->sent;
	to->all.lost += s->lost;
	to->all.backlog += s->backlog;
	if (s->lag_ms > to->all.lag_ms)
		to->all.lag_ms = s->lag_ms;
	if (to->state[0] == '\0' || strcmp(to->state, "up") == 0)
		(void)snprintf(to->state, sizeof(to->state), "%.*s",
		    (int)s->state.len, (const char *)s->state.data);
}

static void
on_report(void *arg, enum bk_status status, const struct bk_hub_response *r)
{
	struct report *report = arg;
	struct bk_hub_region_status state;
	struct region_total *to;
	struct bk_cursor all;

	report->done = true;
	report->status = status == BK_EOUTCOME ? BK_EUNREACHABLE : status;
	if (status != BK_OK)
		return;
	bk_cursor_init(&all, r->result.data, r->result.len);
	while (bk_hub_region_status_next(&all, &state))
		if ((to = find(report->totals, state.name)) != NULL)
			add(to, &state);
}

static bool
owns_shard(const struct bk_hub_owners *owners, const char *address)
{
	for (uint32_t i = 0; i < owners->nshards; i++)
		if (bk_bytes_equal(list_owner_address(owners, i),
			bk_text_bytes(address)))
			return (true);
	return (false);
}

/* Wait for one hub's response to a status query. Stop waiting if that hub no
 * longer owns any shard. */
static enum bk_status
await_report(struct query *a, const struct report *report)
{
	struct bk_hub_owners owners;
	enum bk_status status;

	while (!bk_loop_run_until(a->hubs->loop, &report->done,
	    bk_clock_now() + CHECK_EVERY))
		if ((status = list_owners(a, &owners)) != BK_OK ||
		    !owns_shard(&owners, report->address))
			return (status);
	return (report->status);
}

static bool
is_queried(const struct report *reports, size_t n, const char *address)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(reports[i].address, address) == 0)
			return (true);
	return (false);
}

/* Send a status query to each address in `hubs`, which has one address per
 * line, and wait for the responses. Skip duplicate addresses, which can occur
 * after a hub has restarted. */
static enum bk_status
collect_reports(struct query *a, char *hubs, struct report *reports,
    struct region_totals *totals)
{
	const struct bk_hub_request r = {.type = BK_HUB_REQ_REGIONS};
	enum bk_status status = BK_OK;
	const char *line;
	size_t n = 0;

	while ((line = strsep(&hubs, "\n")) != NULL) {
		if (*line == '\0' || is_queried(reports, n, line))
			continue;
		reports[n] = (struct report){.totals = totals, .address = line};
		if (bk_hub_send_query(a->hubs->hub, line, &r, on_report,
			&reports[n++]) == -1)
			return (BK_ENOMEM);
	}
	for (size_t i = 0; i < n && status == BK_OK; i++)
		status = await_report(a, &reports[i]);
	return (status);
}

/* Add up the reports of all hubs. Return the exit status. The caller must not
 * run the event loop afterwards: a query to a failed hub may still be pending,
 * and its callback would use freed memory. */
static int
query_hubs(const struct options *o, struct query *a,
    struct region_totals *totals)
{
	struct bk_hub_owners owners;
	enum bk_status status = list_owners(a, &owners);
	struct report *reports;
	char *hubs;

	if (status != BK_OK)
		return (
		    bk_runtime_fail(status, "cannot read the list of hubs"));
	totals->nshards = owners.nshards;
	hubs = xstrndup((const char *)owners.hubs.data, owners.hubs.len);
	/* Allocate one report per hub. owners.hubs lists one address per line,
	 * and a line has at least two bytes. Half of its length is therefore an
	 * upper bound on the number of hubs. */
	reports = xcalloc(owners.hubs.len / 2 + 1, sizeof(*reports));
	status = collect_reports(a, hubs, reports, totals);
	free(reports);
	free(hubs);
	return (status == BK_OK ?
		EX_OK :
		bk_runtime_fail(status, "cannot list %s", o->list));
}

static void
put(const struct options *o, const struct region_total *s, uint32_t nshards,
    struct bk_buf *out)
{
	struct bk_json j;
	const struct bk_hub_region_status *a = &s->all;

	if (a->shards < nshards)
		bk_log(BK_LOG_WARNING,
		    "region %s: the figures are incomplete: %" PRIu32
		    " of %" PRIu32 " shards are moving or unavailable",
		    s->name, nshards - a->shards, nshards);
	if (!o->json) {
		bk_table_put(out, s->name, '\t');
		bk_table_put(out, s->state, '\t');
		xbuf_printf(out,
		    "%" PRIu32 "/%" PRIu32 "\t%" PRIu64 "\t%" PRIu64
		    "\t%" PRId64 "\t%" PRIu64 "\t%" PRIu64 "\n",
		    a->followed, a->shards, a->received, a->sent, a->lag_ms,
		    a->repeated, a->lost);
		return;
	}
	j = bk_json_begin(out);
	bk_json_text(&j, "region", s->name);
	bk_json_text(&j, "state", s->state);
	bk_json_uint(&j, "shards", a->shards);
	bk_json_uint(&j, "followed", a->followed);
	bk_json_uint(&j, "received", a->received);
	bk_json_uint(&j, "sent", a->sent);
	bk_json_int(&j, "lag_ms", a->lag_ms);
	bk_json_uint(&j, "repeated", a->repeated);
	bk_json_uint(&j, "lost", a->lost);
	bk_json_uint(&j, "backlog", a->backlog);
	if (a->shards < nshards)
		bk_json_bool(&j, "incomplete", true);
	xcheck(bk_json_end(&j));
}

int
list_regions(const struct options *o, struct query *a)
{
	struct region_totals *totals = xcalloc(1, sizeof(*totals));
	struct bk_buf out = {0};
	int status;
	size_t i;

	status = query_hubs(o, a, totals);
	if (status == EX_OK)
		list_header(o,
		    "region\tstate\tshards\treceived\tsent\tlag ms\trepeated"
		    "\tlost",
		    &out);
	for (i = 0; i < totals->n && status == EX_OK; i++)
		put(o, &totals->of[i], totals->nshards, &out);
	list_print(o, &out);
	bk_buf_fini(&out);
	free(totals);
	return (status);
}
