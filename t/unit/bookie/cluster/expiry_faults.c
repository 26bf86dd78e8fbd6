/*
 * expiry_faults.c - disturbs each metadata request with which a bookie applies
 * the retention limits of named logs, and checks the bookie's warnings.
 */
#include "base/log/log.h"
#include "base/os/clock.h"
#include "bk-bookied/cluster/collection/expiry.h"
#include "client/name/shipper_state.h"
#include "crypto/encrypt.h"
#include "t/lib/fixtures/meta_fault.h"
#include "t/lib/fixtures/stored_log.h"
#include "t/lib/tap.h"

#define BOOKIE "127.0.0.1:1"
#define LIMIT (60 * BK_SECOND)

enum { LEDGERS = 4, KEPT = 2 };

struct world {
	struct bk_loop *loop;
	struct mem_store *meta;
	struct bk_tree tree, other;
	struct expiry *expiry;
	struct meta_fault fault;
	bool has_begun_pass;
	bool is_contended; /* Other bookies win every reading of the clock. */
	int warnings;
	char warning[512];
};

static void
on_log(void *arg, enum bk_severity severity, const char *line)
{
	struct world *w = arg;

	if (severity > BK_LOG_WARNING)
		return;
	w->warnings++;
	(void)snprintf(w->warning, sizeof(w->warning), "%s", line);
}

/* Each pass begins by listing the named logs. */
static struct mem_plan
plan(void *arg, const struct mem_call *call)
{
	struct world *w = arg;

	if (strcmp(call->op, "children") == 0 &&
	    strcmp(call->path, "/ledgers-bk/names") == 0)
		w->has_begun_pass = true;
	if (w->is_contended && strcmp(call->op, "set") == 0)
		return ((struct mem_plan){.refuse = BK_EVERSION});
	return (meta_fault_plan(&w->fault, call));
}

/* Run until the next pass has begun `n` times. */
static void
run_passes(struct world *w, int n)
{
	while (n-- > 0) {
		w->has_begun_pass = false;
		expiry_set_schedule(w->expiry, BK_MS, false);
		if (!bk_loop_run_until(w->loop, &w->has_begun_pass,
			bk_clock_now() + LIMIT))
			errx(1, "no pass begins");
	}
}

/* Start the passes, and wait for the end of the first, which never warns. */
static void
world_init(struct world *w)
{
	*w = (struct world){.loop = bk_loop_new(), .tree.root = "/ledgers"};
	w->meta = mem_store_new(bk_loop_env(w->loop));
	w->other = w->tree;
	w->tree.meta = mem_client_new(w->meta, NULL, NULL);
	w->other.meta = mem_client_new(w->meta, NULL, NULL);
	require(bk_tree_init(&w->other));
	mem_put(w->meta, "/ledgers-bk/names", "");
	mem_store_plan(w->meta, plan, w);
	bk_log_to(on_log, w);
	w->expiry = expiry_start(w->loop, &w->tree, NULL, BK_MS, false);
	if (w->expiry == NULL)
		err(1, "expiry");
	run_passes(w, 2);
	expiry_set_schedule(w->expiry, LIMIT, false);
}

static void
world_fini(struct world *w)
{
	expiry_free(w->expiry);
	bk_meta_close(w->tree.meta);
	bk_meta_close(w->other.meta);
	mem_store_free(w->meta);
	bk_loop_free(w->loop);
	bk_log_to(NULL, NULL);
}

static int
count_existing(const struct world *w, int64_t first, int64_t last)
{
	char path[BK_PATH_MAX + 1];
	struct bk_node_stat stat;
	struct bk_bytes data;
	int n = 0;

	for (int64_t id = first; id <= last; id++) {
		(void)bk_ledger_path(&w->tree, id, path);
		n += mem_get(w->meta, path, &data, &stat);
	}
	return (n);
}

/* Return whether the fault has occurred. */
static bool
run_once(int n, int *warnings)
{
	struct world w;

	world_init(&w);
	for (int64_t id = 1; id <= LEDGERS; id++)
		put_closed_ledger(&w.other, id, BOOKIE, NULL);
	(void)put_log(&w.other, "log", (struct bk_chain){.keep_count = KEPT}, 1,
	    LEDGERS);
	w.fault = (struct meta_fault){.client = w.tree.meta, .skip = n};
	run_passes(&w, 2);
	w.fault.client = NULL;
	run_passes(&w, 2);
	is_int(count_existing(&w, LEDGERS - KEPT + 1, LEDGERS), KEPT,
	    "request %d: the newest ledgers are kept", n);
	is_int(count_existing(&w, 1, LEDGERS - KEPT), 0,
	    "request %d: the next pass deletes the others", n);
	*warnings +=
	    strstr(w.warning, "log: cannot apply the retention") != NULL;
	world_fini(&w);
	return (meta_fault_was_hit(&w.fault));
}

static void
test_refused_request(void)
{
	int n = 0, warnings = 0;

	tap_case("a bookie applies a count limit despite a refused request");
	while (run_once(n, &warnings))
		n++;
	ok(warnings > 5, "the failures are reported");
}

static void
test_encrypted_journal(void)
{
	static const char *const keys[] = {BK_JOURNAL_KEY, BK_ENCRYPT_MARK,
	    NULL};
	struct world w;

	tap_case("an encrypted journal position is kept, with one warning");
	world_init(&w);
	put_closed_ledger(&w.other, 1, BOOKIE, keys);
	(void)put_log(&w.other, "log", (struct bk_chain){.keep_age_ms = 1}, 1,
	    1);
	run_passes(&w, 4);
	is_int(count_existing(&w, 1, 1), 1, "the expired ledger exists");
	is_int(w.warnings, 1, "the warning is not repeated");
	ok(strstr(w.warning, "bk-journal") != NULL, "it has the remedy");
	world_fini(&w);
}

static void
test_corrupt_log(void)
{
	struct world w;

	tap_case("a corrupt log does not stop the retention of another");
	world_init(&w);
	mem_put(w.meta, "/ledgers-bk/names/corrupt", "?");
	for (int64_t id = 1; id <= LEDGERS; id++)
		put_closed_ledger(&w.other, id, BOOKIE, NULL);
	(void)put_log(&w.other, "log", (struct bk_chain){.keep_count = KEPT}, 1,
	    LEDGERS);
	run_passes(&w, 3);
	is_int(count_existing(&w, 1, LEDGERS), KEPT, "the limit is applied");
	is_int(w.warnings, 0, "the report is left to bk-ledger status");
	world_fini(&w);
}

static int64_t
store_ms(void *lag_ms)
{
	return (bk_wall_ms() - *(const int64_t *)lag_ms);
}

static void
test_contention(void)
{
	int64_t lag_ms = 60000;
	struct world w;

	tap_case("contention with other bookies causes no warning");
	world_init(&w);
	mem_store_clock(w.meta, store_ms, &lag_ms);
	for (int64_t id = 100; id <= 101; id++)
		put_closed_ledger(&w.other, id, BOOKIE, NULL);
	(void)put_log(&w.other, "log", (struct bk_chain){.keep_age_ms = 1}, 100,
	    101);
	lag_ms = 0;
	w.is_contended = true;
	run_passes(&w, 6);
	is_int(w.warnings, 0, "the bookie is silent");
	w.is_contended = false;
	run_passes(&w, 3);
	is_int(count_existing(&w, 100, 101), 0,
	    "a later pass deletes the ledgers");
	world_fini(&w);
}

int
main(void)
{
	test_refused_request();
	test_encrypted_journal();
	test_corrupt_log();
	test_contention();
	return (tap_done());
}
