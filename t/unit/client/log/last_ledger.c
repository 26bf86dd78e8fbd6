/*
 * last_ledger.c - tests the cases in which the last ledger of a log with an age
 * limit must be neither closed nor replaced.
 */
#include "client/name/retention/last_ledger.h"
#include "base/os/clock.h"
#include "client/ledger/ledger_times.h"
#include "client/name/shipper_state.h"
#include "t/lib/fixtures/lmdb_world.h"
#include "t/lib/fixtures/meta_fault.h"
#include "t/lib/fixtures/stored_log.h"
#include "t/lib/tap.h"
#include "t/sim/sim_named_log.h"

enum { BOOKIES = 2, CLOSED = 1000 };

struct world {
	struct sim_cluster *c;
	struct sim_process *p;
	int64_t chain_id, id;
};

/* The log's only ledger has entries and is open, and nobody has the log's lock. */
static void
begin_open(struct world *w, const char *name)
{
	struct log_writer a = {0};

	tap_case("%s", name);
	w->c = sim_cluster_new(1, BOOKIES);
	w->p = sim_process_new(w->c, 3);
	require(writer_open(&a, w->c, "source"));
	(void)writer_add(&a, 2);
	sim_cluster_advance(w->c, BK_SECOND);
	bk_named_log_writer_free(a.w);
	w->id = a.acked_ledger;
	w->chain_id = put_log(&w->p->tree, "log",
	    (struct bk_chain){.keep_age_ms = 1}, w->id, w->id);
}

/* Return the status of an expiry, which must leave the ledger in `state`. */
static enum bk_status
try_expiry(const struct world *w, enum bk_expire_level level, int64_t age_ms,
    enum bk_ledger_state state)
{
	const struct bk_expiry expiry = {.reaches_last = true,
	    .chain_id = w->chain_id,
	    .count = 1,
	    .age_ms = age_ms};
	struct bk_ledger_meta m;
	int32_t version;
	int64_t expired;
	enum bk_status status = bk_last_ledger_expire(&w->p->client, "log",
	    &expiry, level, &expired);

	is_int(expired, -1, "no ledger is reported as expired");
	if (ok(sim_cluster_metadata(w->c, w->id, &m, &version), "it exists")) {
		is_int(m.state, state, "its state is unchanged");
		bk_ledger_meta_fini(&m);
	}
	return (status);
}

static void
test_open(void)
{
	struct bk_ledger_meta m;
	struct world w;
	int32_t version;
	int64_t id;

	begin_open(&w, "a preview reports no open ledger within the limit");
	is_int(try_expiry(&w, BK_EXPIRE_PREVIEW, INT64_MAX / 4, BK_LEDGER_OPEN),
	    BK_OK, "the preview succeeds");

	tap_case("an open ledger stays if only metadata may be changed");
	is_int(try_expiry(&w, BK_EXPIRE_METADATA, 1, BK_LEDGER_OPEN), BK_OK,
	    "the expiry succeeds");

	tap_case("no placeholder follows an open ledger");
	(void)sim_cluster_metadata(w.c, w.id, &m, &version);
	is_int(bk_placeholder_create(&w.p->tree, &m, &m, &id), BK_ENOTCLOSED,
	    "it is refused");
	bk_ledger_meta_fini(&m);

	tap_case("an open ledger stays if its newest entry cannot be read");
	for (int i = 0; i < BOOKIES; i++)
		sim_cluster_kill(w.c, i, false, false);
	ok(try_expiry(&w, BK_EXPIRE_RECOVER, 1, BK_LEDGER_OPEN) != BK_OK,
	    "the expiry fails");
	sim_cluster_free(w.c);
}

static void
test_journal(void)
{
	static const char *const keys[] = {BK_JOURNAL_KEY, NULL};
	struct world w = {.c = sim_cluster_new(1, BOOKIES), .id = CLOSED};
	struct meta_fault fault = {.kind = META_REFUSE_ONE};
	struct bk_ledger_meta m, next;
	int32_t version;

	tap_case("a journal's last ledger stays if no entry may be read");
	w.p = sim_process_new(w.c, 3);
	put_closed_ledger(&w.p->tree, w.id, sim_bookie_id(w.c->bookies[0]),
	    keys);
	w.chain_id = put_log(&w.p->tree, "log",
	    (struct bk_chain){.keep_age_ms = 1}, w.id, w.id);
	is_int(try_expiry(&w, BK_EXPIRE_METADATA, 1, BK_LEDGER_CLOSED), BK_OK,
	    "the expiry succeeds");

	tap_case("a closed ledger stays if a metadata request is refused");
	for (; fault.skip < 6; fault.skip++) {
		meta_fault_arm(&fault, w.c->store, w.p->tree.meta);
		is_int(try_expiry(&w, BK_EXPIRE_RECOVER, 1, BK_LEDGER_CLOSED),
		    BK_ESYS, "request %d: the expiry fails", fault.skip);
	}
	fault.client = NULL;

	tap_case("a malformed position of the journal is not passed on");
	(void)sim_cluster_metadata(w.c, w.id, &m, &version);
	bk_ledger_meta_init(&next);
	is_int(bk_shipper_state_carry(&w.p->client, w.id, &m, &next),
	    BK_EBADMETA, "it is refused");

	tap_case(
	    "a journal's position is carried through other writers' ledgers");
	is_int(bk_journal_carry(&w.p->client, w.id, &m, NULL, &next), BK_OK,
	    "an unreadable position does not stop a writer");
	bk_ledger_meta_fini(&m);
	bk_ledger_meta_init(&m);
	require(bk_shipper_state_carry(&w.p->client, w.id, &next, &m));
	ok(bk_ledger_meta_custom(&m, BK_JOURNAL_CARRIED_KEY) != NULL,
	    "a placeholder keeps it");
	bk_ledger_meta_fini(&next);
	bk_ledger_meta_fini(&m);
	sim_cluster_free(w.c);
}

static enum bk_update
add_newer_position(void *arg, struct bk_ledger_meta *m, enum bk_status *status)
{
	static const char key[] = BK_FILE_KEY_PREFIX "a";

	(void)arg;
	if (bk_ledger_meta_set_custom(m, BK_SOURCE_KEY, key, strlen(key)) !=
		0 ||
	    bk_ledger_meta_set_custom(m, key, "99", 2) != 0)
		err(1, "ledger");
	*status = BK_OK;
	return (BK_UPDATE_WRITE);
}

/* The simulated store does not date its changes, so this needs the embedded one. */
static void
test_newer_position(void)
{
	struct bk_tree tree = {.root = "/ledgers"};
	struct bk_client c = {.tree = &tree, .embedded = true};
	struct bk_expiry expiry = {.reaches_last = true, .count = 1};
	int64_t id, limit = bk_clock_now() + MINUTE;
	struct bk_ledger_meta m;
	struct meta_client store;
	enum bk_status status;
	int32_t version = -1;

	tap_case("an expired ledger stays if its position cannot be passed on");
	loop = bk_loop_new();
	test_dir_make(top, sizeof(top));
	open_with(&store, new_cluster(), &config);
	tree.meta = store.meta;
	require(bk_tree_init(&tree));
	put_closed_ledger(&tree, CLOSED, "127.0.0.1:1", NULL);
	bk_ledger_meta_init(&m);
	require(bk_ledger_update(&tree, CLOSED, add_newer_position, NULL, &m,
	    &version));
	bk_ledger_meta_fini(&m);
	expiry.chain_id = put_log(&tree, "log",
	    (struct bk_chain){.keep_age_ms = 1}, CLOSED, CLOSED);
	do
		status = bk_last_ledger_expire(&c, "log", &expiry,
		    BK_EXPIRE_FENCE, &id);
	while (status == BK_OK && id == -1 && bk_clock_now() < limit);
	is_int(status, BK_ENEWER, "the expiry fails");
	is_int(bk_ledger_read(&tree, CLOSED, BK_NO_WATCH, &m, NULL), BK_OK,
	    "the ledger exists");
	bk_ledger_meta_fini(&m);
	meta_client_close(&store);
	bk_loop_free(loop);
	test_dir_remove(top);
}

static enum bk_update
set_times(void *times, struct bk_ledger_meta *m, enum bk_status *status)
{
	m->has_ctime = true;
	m->ctime_ms = ((const struct bk_ledger_times *)times)->min_ms;
	*status = bk_ledger_times_set(m, times) == 0 ? BK_OK : BK_ENOMEM;
	return (BK_UPDATE_WRITE);
}

/* Give the ledger times that begin after the store has dated its close. */
static struct bk_ledger_times
postdate(const struct bk_tree *tree)
{
	for (int64_t step_ms = 50;; step_ms *= 2) {
		int64_t start_ms = bk_wall_ms() + step_ms;
		struct bk_ledger_times times = {start_ms, start_ms + step_ms, 1,
		    0};
		struct bk_ledger_meta m;
		int32_t version = -1;

		bk_ledger_meta_init(&m);
		require(bk_ledger_update(tree, CLOSED, set_times, &times, &m,
		    &version));
		bk_ledger_meta_fini(&m);
		if (bk_wall_ms() < start_ms)
			return (times);
	}
}

static void
test_slow_store_clock(void)
{
	struct bk_tree tree = {.root = "/ledgers"};
	struct bk_client c = {.tree = &tree, .embedded = true};
	struct bk_expiry expiry = {.reaches_last = true, .count = 1};
	int64_t id, limit = bk_clock_now() + MINUTE;
	struct bk_ledger_times times;
	struct meta_client store;

	tap_case(
	    "a ledger that seems closed before its start ages by its entries");
	loop = bk_loop_new();
	test_dir_make(top, sizeof(top));
	open_with(&store, new_cluster(), &config);
	tree.meta = store.meta;
	require(bk_tree_init(&tree));
	put_closed_ledger(&tree, CLOSED, "127.0.0.1:1", NULL);
	expiry.chain_id =
	    put_log(&tree, "log", (struct bk_chain){0}, CLOSED, CLOSED);
	times = postdate(&tree);
	expiry.age_ms = 2 * (times.max_ms - times.min_ms);
	do
		require(bk_last_ledger_expire(&c, "log", &expiry,
		    BK_EXPIRE_PREVIEW, &id));
	while (id == -1 && bk_clock_now() < limit);
	is_int(id, CLOSED, "it expires");
	ok(bk_wall_ms() >= times.max_ms + expiry.age_ms,
	    "its newest entry has reached the limit");
	meta_client_close(&store);
	bk_loop_free(loop);
	test_dir_remove(top);
}

int
main(void)
{
	test_open();
	test_journal();
	test_newer_position();
	test_slow_store_clock();
	return (tap_done());
}
