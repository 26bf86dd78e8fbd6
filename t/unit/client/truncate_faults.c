/*
 * truncate_faults.c - disturbs each metadata request of a truncation, of the
 * retention limits and of the deletion of a named log in turn.
 *
 * Whatever happens, a ledger that must be kept still exists, and the log lists
 * no deleted ledger. A call that reports success has done all its work, and a
 * second call completes a truncation that failed.
 */
#include "client/name/last_ledger.h"
#include "t/lib/fixtures/meta_fault.h"
#include "t/lib/tap.h"
#include "t/sim/sim_actor.h"
#include "t/sim/sim_named_log.h"

enum {
	LEDGERS = 5,
	ENTRIES = 2,
	ENTRY_LEN = 5,
	LEDGER_LEN = ENTRIES * ENTRY_LEN
};

struct operation {
	const char *name;
	enum bk_status (*run)(struct bk_client *c);
	int kept; /* The number of ledgers that it leaves. */
};

struct world {
	struct sim_cluster *c;
	struct sim_process *admin, *other;
	int64_t ids[LEDGERS];
	struct bk_fiber *rival;
};

static enum bk_status
expire(struct bk_client *c, struct bk_retention limits)
{
	struct bk_expiry expiry;
	enum bk_status status =
	    bk_named_log_find_expired(c, "log", &limits, false, &expiry);

	if (status == BK_OK && expiry.needs_truncation)
		status = bk_named_log_expire(c, "log", &expiry);
	return (status);
}

static enum bk_status
keep_count(struct bk_client *c)
{
	return (expire(c, (struct bk_retention){.count = 3}));
}

static enum bk_status
keep_size(struct bk_client *c)
{
	return (expire(c, (struct bk_retention){.bytes = 2 * LEDGER_LEN + 1}));
}

/* The ledgers of this test are not that old. */
static enum bk_status
keep_age(struct bk_client *c)
{
	return (expire(c, (struct bk_retention){.age_ms = INT64_MAX / 4}));
}

static enum bk_status
truncate_log(struct bk_client *c)
{
	return (bk_named_log_truncate(c, "log", LEDGERS - 3));
}

static enum bk_status
delete_log(struct bk_client *c)
{
	return (bk_named_log_delete(c, "log"));
}

static void
rival_main(void *arg)
{
	struct world *w = arg;

	is_int(truncate_log(&w->other->client) == BK_ESYS, false,
	    "the other client is not disturbed");
}

static void
start_rival(void *arg)
{
	struct world *w = arg;

	sim_process_run(w->other, &w->rival, rival_main, w);
}

static void
world_init(struct world *w)
{
	struct log_writer a = {.entry_len = ENTRY_LEN};

	*w = (struct world){.c = sim_cluster_new(1, 2)};
	for (int i = 0; i < LEDGERS; i++) {
		(void)writer_open(&a, w->c, "log");
		(void)writer_add(&a, ENTRIES);
		(void)writer_close(&a);
		w->ids[i] = a.acked_ledger;
	}
	w->admin = sim_process_new(w->c, 3);
	w->other = a.p;
}

/* Count the ledgers that exist among the newest `n`. */
static int
count_existing(const struct world *w, int n)
{
	struct bk_ledger_meta m;
	int32_t version;
	int count = 0;

	for (int i = LEDGERS - n; i < LEDGERS; i++)
		if (sim_cluster_metadata(w->c, w->ids[i], &m, &version)) {
			bk_ledger_meta_fini(&m);
			count++;
		}
	return (count);
}

static void
check_safe(const struct world *w, int kept, int n)
{
	struct found listed;

	is_int(count_existing(w, kept), kept,
	    "request %d: no ledger is deleted early", n);
	if (scan_log(&listed, w->other, "log") == BK_ENONAME)
		is_int(kept, 0, "request %d: the log still exists", n);
	else
		is_int(listed.entries, listed.ledgers * ENTRIES,
		    "request %d: the log lists no deleted ledger", n);
}

static bool
run_once(const struct operation *op, enum meta_fault_kind kind, int n)
{
	struct world w;
	struct meta_fault fault = {.kind = kind,
	    .skip = n,
	    .start_rival = start_rival,
	    .rival_time = BK_SECOND / 2,
	    .arg = &w};
	enum bk_status status;
	int kept = op->kept;

	world_init(&w);
	meta_fault_arm(&fault, w.c->store, w.admin->tree.meta);
	status = op->run(&w.admin->client);
	fault.client = NULL;
	sim_cluster_advance(w.c, BK_SECOND);
	if (kind == META_RIVAL && meta_fault_was_hit(&fault) && kept > 3)
		kept = 3;
	check_safe(&w, kept, n);
	if (!meta_fault_was_hit(&fault) || kind == META_RIVAL)
		is_int(status, BK_OK, "request %d: the call succeeds", n);
	if (status != BK_OK && kept > 0)
		is_int(status = op->run(&w.admin->client), BK_OK,
		    "request %d: a second call succeeds", n);
	if (status == BK_OK)
		is_int(count_existing(&w, LEDGERS), kept,
		    "request %d: the other ledgers are deleted", n);
	sim_cluster_free(w.c);
	return (meta_fault_was_hit(&fault));
}

static void
test_corrupt_ledger(void)
{
	char path[BK_PATH_MAX + 1];
	struct world w;

	tap_case("a ledger with corrupt metadata makes no older ledger expire");
	world_init(&w);
	(void)bk_ledger_path(&w.admin->tree, w.ids[LEDGERS - 2], path);
	mem_put(w.c->store, path, "corrupt");
	is_int(keep_size(&w.admin->client), BK_EBADMETA,
	    "the size limit cannot be applied");
	is_int(count_existing(&w, LEDGERS), LEDGERS - 1, "all others remain");
	is_int(keep_count(&w.admin->client), BK_OK,
	    "the count limit is applied");
	is_int(count_existing(&w, LEDGERS), 3, "three readable ledgers remain");
	sim_cluster_free(w.c);
}

int
main(void)
{
	static const struct operation operations[] = {
	    {"the count limit", keep_count, 3},
	    {"the size limit", keep_size, 3},
	    {"the age limit", keep_age, LEDGERS},
	    {"a truncation", truncate_log, 3},
	    {"a deletion", delete_log, 0},
	};

	for (size_t i = 0; i < sizeof(operations) / sizeof(operations[0]); i++)
		for (enum meta_fault_kind k = 0; k < META_FAULT_KINDS; k++) {
			int n = 0;

			tap_case("%s deletes the right ledgers despite %s",
			    operations[i].name, meta_fault_name(k));
			while (run_once(&operations[i], k, n))
				n++;
			ok(n > 2, "the operation makes several requests");
		}
	test_corrupt_ledger();
	return (tap_done());
}
