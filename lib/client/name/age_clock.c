/*
 * age_clock.c - reads the metadata store's clock and updates its history.
 *
 * The history is the content of the node that lists the named logs. Writing that
 * node yields the store's time, as the node's modification time.
 */
#include "client/name/age_clock.h"

#include "base/clock.h"
#include "base/proc.h"
#include "meta/ledger/tree.h"
#include "meta/store/node.h"

#include <limits.h>
#include <sodium.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

/* Concurrent readings make each other's writes fail. */
#define ATTEMPTS 10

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

/* Read the store's clock into `r`, and add the reading to `h` and to the node. */
static enum bk_status
take_reading(const struct bk_tree *tree, const char *path,
    const struct bk_node *node, struct bk_clock_reading *r,
    struct bk_clock_history *h)
{
	char text[BK_CLOCK_HISTORY_TEXT];
	struct bk_node_stat stat = {0};
	enum bk_status status = bk_node_set(tree->meta, path, node->data,
	    node->stat.version, &stat);

	if (status != BK_OK)
		return (status);
	r->store_ms = stat.modified_ms;
	r->ended_ms = bk_uptime_ms();
	r->local_ms = bk_host_ms();
	bk_clock_history_add(h, r);
	bk_clock_history_encode(h, text);
	status = bk_node_set(tree->meta, path, bk_text_bytes(text),
	    stat.version, NULL);
	/* The reading is valid even if another machine has stored its own. */
	return (status == BK_EVERSION ? BK_OK : status);
}

static enum bk_status
read_once(const struct bk_tree *tree, bool embedded,
    enum bk_clock_access access, struct bk_age_clock *clock)
{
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
	r = begin_reading(embedded);
	if (access == BK_CLOCK_CONTINUE && h.nwitnesses > 0)
		access = BK_CLOCK_WATCH;
	if (access == BK_CLOCK_CONFIRM ||
	    (access == BK_CLOCK_WATCH && bk_clock_history_is_due(&h, &r)))
		status = take_reading(tree, path, &node, &r, &h);
	else if (embedded)
		bk_clock_history_add(&h, &r);
	bk_node_fini(&node);
	*clock = (struct bk_age_clock){.store_ms = r.store_ms,
	    .now_ms = MIN(r.store_ms, MIN(r.local_ms, bk_wall_ms())),
	    .jumps = h.jumps,
	    .hub_jumps = bk_clock_history_with_lags(&h),
	    .offset_ms = bk_clock_history_offset(&h, &r)};
	return (status);
}

enum bk_status
bk_age_clock_read(const struct bk_tree *tree, bool embedded,
    enum bk_clock_access access, struct bk_age_clock *clock)
{
	enum bk_status status = BK_EVERSION;

	for (int i = 0; i < ATTEMPTS && status == BK_EVERSION; i++)
		status = read_once(tree, embedded, access, clock);
	/* A client that may not write, for example, can still estimate. */
	if (access == BK_CLOCK_WATCH && status != BK_OK &&
	    status != BK_ECANCELED && !bk_response_lost(status))
		status = read_once(tree, embedded, BK_CLOCK_ESTIMATE, clock);
	return (status);
}

enum bk_status
bk_age_clock_record_lag(const struct bk_tree *tree, struct bk_clock_jump lag)
{
	char path[BK_PATH_MAX + 1], text[BK_CLOCK_HISTORY_TEXT];
	enum bk_status status = BK_EVERSION;
	struct bk_clock_history h;
	struct bk_node node;

	bk_tree_path(tree, path, "-bk/names");
	for (int i = 0; i < ATTEMPTS && status == BK_EVERSION; i++) {
		status = bk_node_get(tree->meta, path, BK_NO_WATCH, &node);
		if (status != BK_OK)
			break;
		bk_clock_history_decode(node.data, &h);
		bk_clock_history_add_lag(&h, lag);
		bk_clock_history_encode(&h, text);
		status = bk_node_set(tree->meta, path, bk_text_bytes(text),
		    node.stat.version, NULL);
		bk_node_fini(&node);
	}
	return (status);
}

int64_t
bk_age_clock_cutoff(const struct bk_age_clock *clock, int64_t age_ms)
{
	int64_t proven = clock->store_ms -
	    bk_clock_jumps_within(&clock->jumps, clock->store_ms, age_ms);

	return (MAX(MIN(proven, clock->now_ms), 0) - age_ms);
}
