/*
 * age_clock.c - reads the metadata store's clock and updates its history.
 *
 * The history is the content of the node that lists the named logs. Writing that
 * node yields the store's time, as the node's modification time.
 */
#include "client/clock/age_clock.h"

#include "base/os/clock.h"
#include "base/os/proc.h"
#include "client/clock/clock_codec.h"
#include "meta/ledger/tree.h"
#include "meta/store/node.h"

#include <limits.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

/* Concurrent readings make each other's writes fail. */
#define ATTEMPTS 10

struct request {
	const struct bk_tree *tree;
	bool embedded;
	bk_timeline_amend *amend; /* may be NULL */
	void *arg;
};

static int64_t
hash_text(const char *text)
{
	uint8_t hash[crypto_generichash_BYTES_MIN];
	int64_t n = 0;

	(void)crypto_generichash(hash, sizeof(hash), (const uint8_t *)text,
	    strlen(text), NULL, 0);
	for (int i = 0; i < 6; i++)
		n = n << 8 | hash[i];
	return (n);
}

/* Describe this machine and its clocks. */
static struct bk_clock_reading
begin_reading(bool embedded)
{
	char boot[BK_BOOT_ID_LEN + 1], host[HOST_NAME_MAX + 1] = "";
	struct bk_clock_reading r = {.is_only_machine = embedded};
	struct stat st;

	(void)gethostname(host, sizeof(host) - 1);
	r.host = hash_text(host);
	r.boot = bk_boot_id(boot) ? hash_text(boot) : r.host;
	/* Each time namespace has its own monotonic clock. */
	if (stat("/proc/self/ns/time", &st) == 0)
		r.time_namespace = (int64_t)(st.st_ino & UINT32_MAX);
	r.began_ms = r.ended_ms = bk_uptime_ms();
	r.local_ms = r.store_ms = bk_host_ms();
	return (r);
}

/* If this machine's clock has jumped during the reading, `store_ms` may precede that
 * jump. The reading then keeps the local time from before the jump, so that
 * bk_clock_history_is_due() asks for another one. */
static void
end_reading(struct bk_clock_reading *r, int64_t store_ms)
{
	int64_t local_ms;

	r->store_ms = store_ms;
	r->ended_ms = bk_uptime_ms();
	local_ms = bk_host_ms();
	r->local_ms += r->ended_ms - r->began_ms;
	if (llabs(local_ms - r->local_ms) <= BK_CLOCK_TOLERANCE_MS)
		r->local_ms = local_ms;
}

static enum bk_status
touch_chains(const struct bk_tree *tree, struct bk_node_stat *stat)
{
	char path[BK_PATH_MAX + 1];

	bk_tree_path(tree, path, "-bk/chains");
	return (bk_node_set(tree->meta, path, bk_text_bytes(""), BK_ANY_VERSION,
	    stat));
}

/* Read the store's clock into `r`, and add the reading to `h` and to the node. */
static enum bk_status
take_reading(const struct request *q, const char *path,
    const struct bk_node *node, struct bk_clock_reading *r,
    struct bk_clock_history *h)
{
	struct bk_buf text = {0};
	struct bk_node_stat stat = {0};
	enum bk_status status = bk_node_set(q->tree->meta, path, node->data,
	    node->stat.version, &stat);
	/* A gate declines that write for a key that manages only some logs. Such a key
	 * reads the clock at a node without content, and stores no history. */
	bool is_declined = status == BK_ENOTEMPTY;

	if (is_declined)
		status = touch_chains(q->tree, &stat);
	if (status != BK_OK)
		return (status);
	end_reading(r, stat.modified_ms);
	bk_clock_history_add(h, r);
	if (is_declined)
		return (BK_OK);
	if (q->amend != NULL) {
		/* A span needs the present moment, which a gap leaves open. */
		bk_clock_history_close_gap(h);
		q->amend(q->arg, &h->timeline, r->store_ms);
	}
	status = bk_clock_history_encode(h, &text) == -1 ?
	    BK_ENOMEM :
	    bk_node_set(q->tree->meta, path, bk_buf_content(&text),
		stat.version, NULL);
	bk_buf_fini(&text);
	/* The reading is valid even if another machine has stored its own. */
	return (status == BK_EVERSION && q->amend == NULL ? BK_OK : status);
}

static enum bk_status
read_once(const struct request *q, enum bk_clock_access access,
    struct bk_age_clock *clock)
{
	const struct bk_tree *tree = q->tree;
	char path[BK_PATH_MAX + 1];
	struct bk_clock_history h;
	struct bk_clock_reading r;
	enum bk_status status;
	struct bk_node node;

	bk_tree_path(tree, path, "-bk/names");
	status = bk_node_get(tree->meta, path, BK_NO_WATCH, &node);
	/* Hubs use the clock in a cluster that has no named log. */
	if (status == BK_ENONODE &&
	    (access == BK_CLOCK_WATCH || access == BK_CLOCK_CONFIRM)) {
		status = bk_node_create_path(tree->meta, path,
		    bk_text_bytes(""), BK_NODE_PERSISTENT, NULL);
		return (status == BK_OK || status == BK_EEXIST ? BK_EVERSION :
								 status);
	}
	if (status == BK_ENONODE)
		node = (struct bk_node){0};
	else if (status != BK_OK)
		return (status);
	status = BK_OK;
	bk_clock_history_decode(node.data, &h);
	r = begin_reading(q->embedded);
	if (access == BK_CLOCK_CONTINUE && h.nwitnesses > 0)
		access = BK_CLOCK_WATCH;
	if (access == BK_CLOCK_CONFIRM ||
	    (access == BK_CLOCK_WATCH && bk_clock_history_is_due(&h, &r)))
		status = take_reading(q, path, &node, &r, &h);
	else if (q->embedded)
		bk_clock_history_add(&h, &r);
	bk_node_fini(&node);
	clock->store_ms = r.store_ms;
	clock->now_ms = MIN(r.store_ms, MIN(r.local_ms, bk_wall_ms()));
	clock->offset_ms = bk_clock_history_offset(&h, &r);
	clock->gap_ms = h.gap.size_ms;
	bk_clock_history_close_gap(&h);
	clock->timeline = h.timeline;
	return (status);
}

enum bk_status
bk_age_clock_read(const struct bk_tree *tree, bool embedded,
    enum bk_clock_access access, struct bk_age_clock *clock)
{
	const struct request q = {.tree = tree, .embedded = embedded};
	enum bk_status status = BK_EVERSION;

	for (int i = 0; i < ATTEMPTS && status == BK_EVERSION; i++)
		status = read_once(&q, access, clock);
	/* A client that may not write, for example, can still estimate. */
	if (access == BK_CLOCK_WATCH && status != BK_OK &&
	    status != BK_ECANCELED && !bk_response_lost(status))
		status = read_once(&q, BK_CLOCK_ESTIMATE, clock);
	return (status);
}

enum bk_status
bk_age_clock_amend(const struct bk_tree *tree, bool embedded,
    bk_timeline_amend *amend, void *arg)
{
	const struct request q = {tree, embedded, amend, arg};
	enum bk_status status = BK_EVERSION;
	struct bk_age_clock clock;

	for (int i = 0; i < ATTEMPTS && status == BK_EVERSION; i++)
		status = read_once(&q, BK_CLOCK_CONFIRM, &clock);
	return (status);
}

struct bk_age
bk_age_clock_age(const struct bk_age_clock *clock, int64_t date_ms)
{
	struct bk_age age =
	    bk_timeline_age(&clock->timeline, clock->store_ms, date_ms, false);

	return (bk_age_limit(age, date_ms, clock->store_ms, clock->now_ms));
}

int64_t
bk_age_clock_date(const struct bk_age_clock *clock, int64_t store_ms,
    int64_t writer_ms)
{
	if (writer_ms < 0 || writer_ms > clock->store_ms ||
	    (writer_ms <= store_ms && store_ms <= clock->store_ms))
		return (store_ms);
	return (bk_age_clock_age(clock, writer_ms).least_ms <
		    bk_age_clock_age(clock, store_ms).least_ms ?
		writer_ms :
		store_ms);
}

bool
bk_age_clock_is_recent(const struct bk_age_clock *clock, int64_t writer_ms,
    int64_t period_ms)
{
	int64_t local_ms = MIN(bk_host_ms(), bk_wall_ms());

	return (writer_ms > clock->store_ms && writer_ms <= local_ms &&
	    local_ms - writer_ms <= period_ms);
}

int64_t
bk_age_clock_jumped(const struct bk_age_clock *clock, int64_t period_ms)
{
	int64_t size_ms =
	    bk_timeline_jumped(&clock->timeline, clock->store_ms, period_ms) -
	    clock->gap_ms;

	return (size_ms > BK_CLOCK_TOLERANCE_MS ? size_ms : 0);
}
