/*
 * truncate_faults.c - disturbs each metadata request of a truncation, of the
 * retention limits and of the deletion of a named log in turn.
 *
 * Whatever happens, a ledger that must be kept still exists, and the log lists
 * no deleted ledger. A call that reports success has done all its work, and a
 * second call completes the work of one that failed.
 */
#include "client/name/retention/last_ledger.h"
#include "t/lib/fixtures/meta_fault.h"
#include "t/lib/fixtures/stored_log.h"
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
	if (status != BK_OK && (kept > 0 || count_existing(&w, LEDGERS) > 0))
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
	is_int(keep_size(&w.admin->client), BK_OK, "the size limit is applied");
	is_int(count_existing(&w, LEDGERS), 3, "enough readable bytes remain");
	sim_cluster_free(w.c);
	world_init(&w);
	(void)bk_ledger_path(&w.admin->tree, w.ids[LEDGERS - 2], path);
	mem_put(w.c->store, path, "corrupt");
	is_int(keep_count(&w.admin->client), BK_OK,
	    "the count limit is applied");
	is_int(count_existing(&w, LEDGERS), 3, "three readable ledgers remain");
	sim_cluster_free(w.c);
}

/* Leave the ledgers of a deletion that ended right after it removed the name. */
static void
interrupt_deletion(struct world *w, struct meta_fault *fault)
{
	struct found listed;

	*fault = (struct meta_fault){.kind = META_REFUSE_REST};
	for (; scan_log(&listed, w->other, "log") == BK_OK; fault->skip++) {
		meta_fault_arm(fault, w->c->store, w->admin->tree.meta);
		is_int(delete_log(&w->admin->client), BK_ESYS,
		    "the deletion fails");
	}
	fault->client = NULL;
}

static bool
finish_once(enum meta_fault_kind kind, int n)
{
	struct meta_fault fault;
	enum bk_status status;
	struct world w;

	world_init(&w);
	interrupt_deletion(&w, &fault);
	fault = (struct meta_fault){.kind = kind, .skip = n};
	meta_fault_arm(&fault, w.c->store, w.admin->tree.meta);
	status = delete_log(&w.admin->client);
	fault.client = NULL;
	if (status != BK_OK && count_existing(&w, LEDGERS) > 0)
		is_int(delete_log(&w.admin->client), BK_OK,
		    "request %d: a third call succeeds", n);
	is_int(count_existing(&w, LEDGERS), 0, "request %d: none is left", n);
	is_int(delete_log(&w.admin->client), BK_ENONAME,
	    "request %d: the log is then unknown", n);
	sim_cluster_free(w.c);
	return (meta_fault_was_hit(&fault));
}

static void
test_interrupted_deletion(void)
{
	char path[BK_PATH_MAX + 1];
	struct meta_fault fault;
	struct world w;

	for (enum meta_fault_kind k = 0; k < META_RIVAL; k++) {
		tap_case("an interrupted deletion is finished despite %s",
		    meta_fault_name(k));
		for (int n = 0; finish_once(k, n); n++)
			continue;
	}

	tap_case("finishing a deletion deletes only the ledgers of that log");
	world_init(&w);
	require(truncate_log(&w.admin->client));
	put_closed_ledger(&w.other->tree, w.ids[0], "127.0.0.1:1", NULL);
	interrupt_deletion(&w, &fault);
	is_int(bk_named_log_delete(&w.admin->client, "other"), BK_ENONAME,
	    "another name is unknown");
	is_int(count_existing(&w, 3), 3, "that deletes nothing");
	(void)bk_ledger_path(&w.admin->tree, w.ids[LEDGERS - 1], path);
	mem_put(w.c->store, path, "corrupt");
	mem_put(w.c->store, "/ledgers-bk/chains/999", "corrupt");
	is_int(delete_log(&w.admin->client), BK_OK, "the deletion is finished");
	is_int(count_existing(&w, LEDGERS - 1), 0, "the ledgers are deleted");
	is_int(count_existing(&w, LEDGERS), 1, "one with a reused id is kept");
	is_int(bk_node_exists(w.other->tree.meta, path, BK_NO_WATCH, NULL),
	    BK_OK, "a corrupt one is kept");
	sim_cluster_free(w.c);
}

static void
delete_as_other(void *arg)
{
	const struct world *w = arg;

	(void)delete_log(&w->other->client);
}

static void
start_deletion(void *arg)
{
	struct world *w = arg;

	sim_process_run(w->other, &w->rival, delete_as_other, w);
}

static void
test_deletion_during_truncation(void)
{
	struct world w;
	struct meta_fault fault = {.kind = META_RIVAL,
	    .start_rival = start_deletion,
	    .rival_time = BK_SECOND,
	    .arg = &w};
	enum bk_status status;

	tap_case("a log is deleted completely during its truncation");
	for (; fault.skip < 8; fault.skip++) {
		world_init(&w);
		meta_fault_arm(&fault, w.c->store, w.admin->tree.meta);
		status = truncate_log(&w.admin->client);
		ok(status == BK_OK || status == BK_ENONAME,
		    "request %d: the truncation does not fail", fault.skip);
		is_int(count_existing(&w, LEDGERS), 0,
		    "request %d: no ledger is left", fault.skip);
		sim_cluster_free(w.c);
	}
}

static void
test_corrupt_page(void)
{
	static struct bk_chain_snapshot at, next;
	struct sim_cluster *c = sim_cluster_new(1, 1);
	struct sim_process *p = sim_process_new(c, 3);
	char path[BK_PATH_MAX + 1];
	int64_t id = put_log(&p->tree, "log", (struct bk_chain){0}, 1001,
	    1000 + BK_CHAIN_PAGE);

	tap_case(
	    "a size limit deletes nothing if a page of the log is corrupt");
	put_closed_ledger(&p->tree, 3000, "127.0.0.1:1", NULL);
	require(bk_chain_read(&p->tree, id, BK_NO_WATCH, &at));
	next = at;
	bk_chain_append(&next, 3000);
	require(bk_chain_commit(&p->tree, &at, &next, NULL, 0));
	(void)bk_chain_page_path(&p->tree, id, 0, path);
	mem_put(c->store, path, "corrupt");
	is_int(expire(&p->client, (struct bk_retention){.bytes = 1000}),
	    BK_EBADMETA, "the limit cannot be applied");
	require(bk_chain_read(&p->tree, id, BK_NO_WATCH, &at));
	is_int(at.chain.first, 0, "the log keeps all its ledgers");
	sim_cluster_free(c);
}

static void
test_invalid_names(void)
{
	struct sim_cluster *c = sim_cluster_new(1, 2);
	struct log_writer a = {0};
	struct bk_node names;

	tap_case("an invalid name and a root that is too long are refused");
	is_int(writer_open(&a, c, "no/name"), BK_EINVAL, "no log is created");
	memset(a.p->tree.root + 1, 'x', sizeof(a.p->tree.root) - 2);
	a.p->tree.root[sizeof(a.p->tree.root) - 1] = '\0';
	is_int(bk_named_logs_list(&a.p->client, &names), BK_ETOOBIG,
	    "the cluster is not taken for one without logs");
	sim_cluster_free(c);
}

static void
test_close_during_rollover(void)
{
	struct sim_cluster *c = sim_cluster_new(1, 3);
	struct log_writer a = {0};
	struct found listed;
	int64_t outer;

	tap_case("a close that times out during a rollover reports no success");
	require(writer_open(&a, c, "log"));
	is_int(writer_add(&a, 2), 2, "two entries are added");
	sim_cluster_advance(c, BK_SECOND);
	c->meta_delay_min = c->meta_delay_max = BK_SECOND;
	bk_named_log_writer_roll(a.w);
	(void)writer_add(&a, 1);
	bk_named_log_writer_roll(a.w);
	sim_cluster_advance(c, BK_SECOND / 2);
	outer = bk_fiber_limit(a.p->env, BK_MS);
	is_int(writer_close(&a), BK_ETIMEOUT, "the close fails");
	bk_fiber_unlimit(outer);
	require(scan_log(&listed, a.p, "log"));
	ok(listed.entries >= 2, "the acknowledged entries are kept");
	sim_cluster_free(c);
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
	test_interrupted_deletion();
	test_deletion_during_truncation();
	test_corrupt_page();
	test_close_during_rollover();
	test_invalid_names();
	return (tap_done());
}
