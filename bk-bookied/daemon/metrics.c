/* metrics.c - defines the bookie's metrics; see bk-metrics(7). */
#include "bk-bookied/daemon/metrics.h"

#include "bk-bookied/cluster/session.h"
#include "bk-bookied/daemon/bookie_impl.h"
#include "bk-bookied/server/latency.h"
#include "bk-bookied/server/serve.h"

static void
put_server(struct bk_metrics *m, struct server *server)
{
	const struct bk_conn_set *connections = server_connections(server);
	struct server_counts c;

	server_counts(server, &c);
	bk_metrics_gauge(m, "connections", "Connections now.", connections->n);
	bk_metrics_counter(m, "accepts", "Connections accepted.",
	    connections->accepted);
	bk_metrics_counter(m, "broken_connections",
	    "Connections ended for what came by them.", connections->broken);
	bk_metrics_gauge(m, "long_polls",
	    "Readers that wait for the next entry.", server_polls(server));
	bk_metrics_counter(m, "adds", "Entries that came to be added.", c.adds);
	bk_metrics_counter(m, "reads", "Entries that were asked for.", c.reads);
	bk_metrics_counter(m, "fences", "Requests to fence a ledger.",
	    c.fences);
	bk_metrics_counter(m, "answers", "Requests done as asked.",
	    c.responses_ok);
	bk_metrics_counter(m, "refusals",
	    "Requests answered by an error, such as no such entry.",
	    c.responses_failed);
}

static void
put_latency(struct bk_metrics *m, const struct bookie *b)
{
	const struct latency *t = server_latency(b->server);
	struct bk_hist syncs;

	store_sync_times(b->store, &syncs);
	bk_metrics_histogram(m, "add_seconds",
	    "From an entry's coming to its answer, once it is on disk.",
	    &t->add);
	bk_metrics_histogram(m, "read_seconds",
	    "From a request for an entry to its answer.", &t->read);
	bk_metrics_histogram(m, "sync_seconds",
	    "To write a batch of the journal and sync it.", &syncs);
}

static void
put_store(struct bk_metrics *m, const struct store *store)
{
	struct store_stats f;

	store_stats(store, &f);
	bk_metrics_counter(m, "add_bytes", "Bytes of entries added.",
	    f.add_bytes);
	bk_metrics_gauge(m, "ledgers", "Ledgers with something here.",
	    f.ledgers);
	bk_metrics_gauge(m, "memory_bytes", "Entries not in files yet.",
	    f.memtable_bytes);
	bk_metrics_gauge(m, "journal_bytes",
	    "What a start would have to replay.", f.journal_bytes);
	bk_metrics_gauge(m, "index_files", "Files of the index.",
	    f.index_files);
	bk_metrics_gauge(m, "log_files", "Files of entries.", f.log_files);
	bk_metrics_gauge(m, "log_bytes", "Size of those files.", f.log_bytes);
	bk_metrics_gauge(m, "live_bytes", "What is still needed in them.",
	    f.live_bytes);
	bk_metrics_counter(m, "flushes", "Times that memory went to files.",
	    f.flushes);
	bk_metrics_counter(m, "merges", "Times that index files became one.",
	    f.merges);
}

static void
put_maintenance(struct bk_metrics *m, const struct store *store)
{
	struct store_compaction c;
	struct store_scrubbing b;

	store_compaction(store, &c);
	bk_metrics_counter(m, "compacted_files", "Files compacted away.",
	    c.replaced);
	bk_metrics_counter(m, "compacted_bytes", "Bytes copied for that.",
	    c.copied);
	bk_metrics_counter(m, "freed_bytes", "Bytes gained by that.", c.freed);
	bk_metrics_gauge(m, "damaged_files",
	    "Files found damaged, and left as they are.", c.set_aside);
	store_scrubbing(store, &b);
	bk_metrics_counter(m, "scrubs", "Times that all files were checked.",
	    b.passes);
	bk_metrics_gauge(m, "damaged_places",
	    "Places found damaged by the last check.", b.damaged);
}

static void
put_disk(struct bk_metrics *m, struct store *store)
{
	int64_t total = 0, free_space = 0;
	const char *why = NULL;
	bool readonly = store_readonly(store, &why);

	if (store_space(store, &total, &free_space) == 0) {
		bk_metrics_gauge(m, "disk_size_bytes", "Size of its disks.",
		    (uint64_t)total);
		bk_metrics_gauge(m, "disk_free_bytes",
		    "Usable space of its disks.", (uint64_t)free_space);
	}
	bk_metrics_gauge(m, "readonly", "1: it takes no new entries.",
	    readonly);
	if (readonly && why != NULL)
		bk_metrics_info(m, "readonly_why", "Why it takes none.", why);
}

void
bookie_metrics(void *bookie, struct bk_metrics *m)
{
	struct bookie *b = bookie;

	if (b->server == NULL || b->store == NULL)
		return;
	bk_metrics_prefix(m, "bk_bookie");
	bk_metrics_info(m, "id", "Its id in the cluster.", b->identity.id);
	bk_metrics_gauge(m, "in_touch", "1: the metadata store answers it.",
	    session_is_connected(b->session));
	put_server(m, b->server);
	put_latency(m, b);
	put_store(m, b->store);
	put_maintenance(m, b->store);
	put_disk(m, b->store);
}
