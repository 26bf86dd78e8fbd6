/*
 * metrics.c - "bk-ledger metrics": prints cluster metrics for Prometheus.
 *
 * The output suits the textfile collector of the Prometheus node exporter. With
 * --http, the command serves a single HTTP request under inetd.
 */
#include "bk-ledger/common/bookie/bookie_speed.h"
#include "bk-ledger/common/bookie/ensemble_need.h"
#include "bk-ledger/common/bookie/repair_state.h"
#include "bk-ledger/common/command/command.h"
#include "bk-ledger/common/command/connection.h"
#include "bk-ledger/common/command/store_error.h"
#include "bk-ledger/common/health/dead_shippers.h"
#include "bk-ledger/common/health/last_backup.h"
#include "bk-ledger/common/health/single_server.h"
#include "bk-ledger/common/health/zookeeper_servers.h"
#include "bk-ledger/common/ledger/ledger.h"

#include "base/xalloc.h"
#include "config/opt/common.h"
#include "daemon/conn/inetd.h"
#include "format/print/metrics.h"
#include "meta/chain/index_nodes.h"
#include "meta/ledger/all_ledgers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>

#define REQUEST_SECONDS 10
#define LOGS_TIMEOUT \
	BK_SECOND /* A scrape has little time to read the named logs. */

static struct {
	bool http;
} opt;

struct cluster {
	struct bookie_list bookies;
	struct shipper_list shippers;
	struct zookeeper_servers zookeeper;
	struct single_server single;
	size_t ledgers, marked;
	int needed; /* The number of bookies, or 0 if it is unknown. */
	struct last_backup backup;
};

/* Emit a gauge with one sample per bookie. Negative values are omitted. */
static void
put_each(struct bk_metrics *m, const struct bookie_list *l, const char *name,
    const char *help, int64_t (*value)(const struct bookie_item *b))
{
	size_t i;

	bk_metrics_labeled_gauge(m, name, help);
	for (i = 0; i < l->n; i++)
		if (value(&l->item[i]) >= 0)
			bk_metrics_sample(m, "bookie", l->item[i].id,
			    (uint64_t)value(&l->item[i]));
}

static int64_t
is_up(const struct bookie_item *b)
{
	return (b->responded);
}

static int64_t
is_writable(const struct bookie_item *b)
{
	return (b->writable);
}

static int64_t
free_bytes(const struct bookie_item *b)
{
	return (b->free);
}

static int64_t
size_bytes(const struct bookie_item *b)
{
	return (b->total);
}

static void
put_times(struct bk_metrics *m, const struct bookie_list *l, const char *name,
    const char *help, enum bookie_time kind)
{
	bk_metrics_labeled_gauge(m, name, help);
	for (size_t i = 0; i < l->n; i++)
		if (l->item[i].times[kind] > 0)
			bk_metrics_time_sample(m, "bookie", l->item[i].id,
			    l->item[i].times[kind]);
}

static void
put_speed(struct bk_metrics *m, const struct bookie_list *l)
{
	put_times(m, l, "bookie_response_seconds",
	    "Time for a request and a response of 16 KiB each.",
	    BOOKIE_RESPONSE);
	put_times(m, l, "bookie_sync_seconds",
	    "Shortest of the bookie's last three journal syncs.", BOOKIE_SYNC);
	put_times(m, l, "bookie_read_seconds",
	    "Shortest of the bookie's last three disk reads.", BOOKIE_READ);
	bk_metrics_labeled_gauge(m, "bookie_slow",
	    "1 if the bookie is much slower than the others.");
	for (size_t i = 0; i < l->n; i++)
		bk_metrics_sample(m, "bookie", l->item[i].id,
		    bookie_is_slow(l, &l->item[i]));
}

static void
put_shippers(struct bk_metrics *m, const struct shipper_list *l)
{
	bk_metrics_labeled_gauge(m, "shipper_dead",
	    "1 for each shipper that has died or cannot read its input.");
	for (size_t i = 0; i < l->n; i++)
		if (l->items[i].condition >= SHIPPER_DEAD)
			bk_metrics_sample(m, "shipper", l->items[i].record.name,
			    1);
}

static void
put_gates(struct bk_metrics *m, const struct cluster *c)
{
	const struct zookeeper_servers *l = &c->zookeeper;

	bk_metrics_labeled_gauge(m, "gate_up", "1 if the gate responds.");
	for (size_t i = 0; l->gates != NULL && i < l->n; i++)
		bk_metrics_sample(m, "server", l->gates[i].name,
		    l->gates[i].condition != GATE_DOWN);
	if (c->single.gate != SINGLE_NO_GATE &&
	    c->single.gate != SINGLE_GATE_HIDDEN)
		bk_metrics_sample(m, "server", c->single.address,
		    c->single.gate == SINGLE_GATE_UP);
}

static void
put_store_disk(struct bk_metrics *m, struct bk_store_disk disk)
{
	if (disk.size == 0)
		return;
	bk_metrics_gauge(m, "store_free_bytes",
	    "Usable free space on the disk of the embedded metadata store.",
	    disk.free);
	bk_metrics_gauge(m, "store_nearly_full",
	    "1 if the disk of the embedded metadata store is nearly full.",
	    bk_store_disk_is_nearly_full(disk));
}

static void
put_zookeeper(struct bk_metrics *m, const struct zookeeper_servers *l)
{
	bk_metrics_labeled_gauge(m, "zookeeper_up",
	    "1 if the ZooKeeper server serves requests.");
	for (size_t i = 0; i < l->n; i++)
		if (zookeeper_is_known(l, i))
			bk_metrics_sample(m, "server", l->items[i].name,
			    zookeeper_is_up(&l->items[i]));
	bk_metrics_labeled_gauge(m, "zookeeper_differs",
	    "1 if the ZooKeeper server's data differs from the leader's.");
	for (size_t i = 0; i < l->n; i++)
		if (l->items[i].digests.are_known)
			bk_metrics_sample(m, "server", l->items[i].name,
			    l->items[i].digests.mismatched);
}

static void
put_metrics(void *arg, struct bk_metrics *m)
{
	const struct cluster *c = arg;
	const struct bookie_list *l = &c->bookies;

	bk_metrics_prefix(m, "bk_cluster");
	put_each(m, l, "bookie_up",
	    "1 if the bookie is registered and responds.", is_up);
	put_each(m, l, "bookie_writable",
	    "1 if the bookie accepts new entries.", is_writable);
	put_each(m, l, "bookie_free_bytes",
	    "Usable free space on the bookie's data disks.", free_bytes);
	put_each(m, l, "bookie_size_bytes",
	    "Total size of the bookie's data disks.", size_bytes);
	if (c->needed > 0)
		bk_metrics_gauge(m, "bookies_needed",
		    "Largest ensemble size in use.", (uint64_t)c->needed);
	put_speed(m, l);
	put_shippers(m, &c->shippers);
	put_gates(m, c);
	put_store_disk(m, c->single.disk);
	put_zookeeper(m, &c->zookeeper);
	if (c->backup.good_ms != LAST_BACKUP_NONE)
		bk_metrics_gauge(m, "last_backup_timestamp_seconds",
		    "Time of the last good backup, in seconds since 1970.",
		    (uint64_t)c->backup.good_ms / 1000);
	if (last_backup_is_recorded(&c->backup))
		bk_metrics_gauge(m, "last_backup_failed",
		    "1 if the last attempt to make a backup failed.",
		    c->backup.failed_ms != LAST_BACKUP_NONE);
	if (last_backup_is_recorded(&c->backup))
		bk_metrics_gauge(m, "last_backup_incomplete",
		    "1 if the last attempt made an incomplete backup.",
		    c->backup.is_incomplete);
	bk_metrics_gauge(m, "ledgers", "Number of ledgers in the cluster.",
	    c->ledgers);
	bk_metrics_gauge(m, "underreplicated_ledgers",
	    "Number of ledgers that are marked as under-replicated.",
	    c->marked);
}

/* A damaged word index must raise no alert. */
static enum bk_status
discount_index(void *arg, struct bk_visit *v)
{
	struct cluster *c = arg;

	c->marked -= v->status == BK_OK && bk_index_chain_id(&v->meta) >= 0;
	return (bk_response_lost(v->status) ? v->status : BK_OK);
}

/* Only a failure of the store itself may suppress the other metrics. */
static enum bk_status
count_needed(struct bk_runtime *s, int64_t newest, int *needed)
{
	struct ensemble_need need;
	enum bk_status status =
	    ensemble_need_read(s, bk_clock_now() + LOGS_TIMEOUT, &need);

	if (status == BK_OK)
		status = ensemble_need_complete(s, newest, &need);
	*needed = status == BK_OK ? need.size : 0;
	return (status == BK_ETIMEOUT ?
		BK_OK :
		store_error(status,
		    SKIP_FORBIDDEN | SKIP_CORRUPT | SKIP_NEWER));
}

static enum bk_status
gather(struct bk_runtime *s, struct bk_buf *out)
{
	struct cluster c = {.ledgers = 0};
	enum bk_status status;
	int64_t *ids;

	if ((status = bookie_list_read(s, &c.bookies)) != BK_OK)
		return (status);
	status = repair_state_list_marked(s, &ids, &c.marked);
	if (status == BK_OK)
		status = bk_ledgers_visit(&s->tree, ids, c.marked,
		    discount_index, &c);
	free(ids);
	if (status == BK_OK)
		status = bookie_speed_measure(s->env, &c.bookies);
	if (status == BK_OK)
		status = shipper_list_find_dead(s, &c.shippers);
	if (status == BK_OK)
		status =
		    zookeeper_servers_probe(s, ZOOKEEPER_QUICK, &c.zookeeper);
	if (status == BK_OK)
		status = single_server_probe(s, &c.single);
	if (status == BK_OK)
		status = last_backup_read(&s->tree, &c.backup);
	if (status == BK_OK &&
	    (status = ledger_list_all(s, &ids, &c.ledgers)) == BK_OK) {
		status = count_needed(s,
		    c.ledgers > 0 ? ids[c.ledgers - 1] : -1, &c.needed);
		free(ids);
		if (status == BK_OK)
			xcheck(bk_metrics_text(put_metrics, &c, out));
	}
	zookeeper_servers_fini(&c.zookeeper);
	shipper_list_fini(&c.shippers);
	bookie_list_fini(&c.bookies);
	return (status);
}

/* Read and discard the HTTP request; every path gets the same response. Closing
 * the socket with unread data would reset the connection. SIGALRM ends the
 * process if the client sends no complete request. */
static void
read_request(void)
{
	char line[4096];

	(void)alarm(REQUEST_SECONDS);
	while (fgets(line, sizeof(line), stdin) != NULL &&
	    line[strspn(line, "\r\n")] != '\0')
		;
	(void)alarm(0);
}

static void
print_response(const struct bk_buf *text, bool complete)
{
	if (opt.http)
		(void)printf("HTTP/1.0 %s\r\nContent-Type: text/plain; "
			     "version=0.0.4\r\nContent-Length: %zu\r\n\r\n",
		    complete ? "200 OK" : "503 Service Unavailable",
		    bk_buf_len(text));
	if (bk_buf_len(text) > 0)
		(void)fwrite(bk_buf_head(text), 1, bk_buf_len(text), stdout);
}

int
command_metrics(int argc, char **argv)
{
	static const char *const examples[] = {"bk-ledger metrics",
	    "bk-ledger metrics > bk.new; mv bk.new bk.prom",
	    "printf 'GET /metrics HTTP/1.0\\r\\n\\r\\n' | bk-ledger metrics --http",
	    NULL};
	struct bk_opt opts[] = {
	    {0, "http", BK_OPT_FLAG, .value = &opt.http,
		.help = "serve one HTTP request on standard input (inetd)"},
	    ENSEMBLE_OPTS,
	    BK_COMMON_OPTS,
	    BK_OPT_END,
	};
	struct bk_program program = {.name = "bk-ledger",
	    .command = "metrics",
	    .usage = "[--http]",
	    .purpose = "print cluster metrics in Prometheus text format",
	    .examples = examples,
	    .opts = opts};
	struct bk_runtime *s;
	enum bk_status status;
	struct bk_buf text;
	int code = EX_OK;

	if (bk_opt_parse(&program, argc, argv) != argc)
		bk_usage("metrics takes no operands");
	if (opt.http) {
		(void)bk_inetd_begin(false);
		read_request();
	}
	bk_buf_init(&text);
	s = connect_cluster(NEED_REGISTRY);
	if (s != NULL && (status = gather(s, &text)) != BK_OK)
		code = bk_runtime_fail(status,
		    "cannot collect the cluster's metrics");
	print_response(&text, code == EX_OK);
	bk_buf_fini(&text);
	return (code);
}
