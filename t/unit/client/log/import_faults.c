/*
 * import_faults.c - disturbs each metadata request with which an import stores its
 * ledgers. It may report success only if every ledger is complete and in order.
 */
#include "bk-ledger/transfer/store.h"
#include "crypto/encrypt.h"
#include "t/lib/fixtures/meta_fault.h"
#include "t/lib/fixtures/stored_log.h"
#include "t/lib/tap.h"
#include "t/sim/sim_cluster.h"

#include <unistd.h>

enum { BOOKIES = 2, LEDGERS = 4, EXPORTED = 1000, FIRST_POSITION = 10 };

/* The contents of an export. Ledger i has i + 1 entries. */
struct sample {
	size_t entry_len;
	const char *key, *value; /* An item of each ledger's custom metadata. */
	size_t custom_keys; /* Further items are added up to this number. */
	bool lacks_end;
};

struct world {
	struct sim_cluster *c;
	struct sim_process *p;
	struct staging st;
	struct input in;
};

static struct world w;
static const struct bk_chain settings = {.ensemble_size = BOOKIES,
    .write_quorum = BOOKIES,
    .ack_quorum = BOOKIES};

/* Put an export of LEDGERS ledgers into the input's buffer. */
static void
write_export(struct sample s)
{
	static const uint8_t zeros[1 << 20];
	struct export_encoder e = {.out = &w.in.d.input};
	static struct bk_chain_snapshot at;
	struct bk_ledger_meta m;
	int32_t version;
	int failed;

	put_closed_ledger(&w.p->tree, EXPORTED, "127.0.0.1:1", NULL);
	require(bk_chain_read(&w.p->tree,
	    put_log(&w.p->tree, "source", settings, EXPORTED, EXPORTED),
	    BK_NO_WATCH, &at));
	failed = export_put_log(&e, &at.chain, LEDGERS * (LEDGERS + 1) / 2);
	if (!sim_cluster_metadata(w.c, EXPORTED, &m, &version))
		errx(1, "no ledger");
	if (s.key != NULL &&
	    bk_ledger_meta_set_custom(&m, s.key, s.value, strlen(s.value)) != 0)
		err(1, "ledger");
	while (m.ncustom < s.custom_keys) {
		char key[24];

		(void)snprintf(key, sizeof(key), "key%zu", m.ncustom);
		if (bk_ledger_meta_set_custom(&m, key, "1", 1) != 0)
			err(1, "ledger");
	}
	for (int64_t i = 0; i < LEDGERS; i++) {
		m.last_entry = i;
		m.length = (i + 1) * (int64_t)s.entry_len;
		failed |= export_put_ledger(&e, FIRST_POSITION + (uint64_t)i,
		    EXPORTED + i, &m);
		for (int64_t id = 0; id <= i; id++)
			failed |= export_put_entry(&e, id, 1, 0,
			    (struct bk_bytes){zeros, s.entry_len});
	}
	if (failed != 0 || (!s.lacks_end && export_put_end(&e) != 0))
		err(1, "export");
	export_encoder_fini(&e);
	bk_ledger_meta_fini(&m);
}

static void
begin(struct sample s)
{
	w = (struct world){.c = sim_cluster_new(1, BOOKIES),
	    .st.name = "log",
	    .in.loop = bk_loop_new()};
	w.p = sim_process_new(w.c, 3);
	w.st.tree = &w.p->tree;
	write_export(s);
	if (input_next(&w.in) != EXPORT_LOG)
		errx(1, "invalid export");
	require(staging_begin(&w.st));
}

static enum bk_status
import(void)
{
	enum bk_status status =
	    store_ledgers(&w.p->client, &w.in, &settings, &w.st);

	is_int(w.in.code, 0, "the input is valid");
	return (status);
}

static void
end(void)
{
	staging_fini(&w.st);
	input_fini(&w.in);
	bk_loop_free(w.in.loop);
	sim_cluster_free(w.c);
}

static bool
is_complete(void)
{
	bool is_right = w.st.n == LEDGERS;

	for (size_t i = 0; is_right && i < LEDGERS; i++) {
		struct bk_ledger_meta m;
		int32_t version;

		if (!sim_cluster_metadata(w.c, w.st.ledgers[i], &m, &version))
			return (false);
		is_right = m.state == BK_LEDGER_CLOSED &&
		    m.last_entry == (int64_t)i &&
		    (i == 0 || w.st.ledgers[i] > w.st.ledgers[i - 1]);
		bk_ledger_meta_fini(&m);
	}
	return (is_right);
}

static bool
run_once(enum meta_fault_kind kind, int n)
{
	struct meta_fault fault = {.kind = kind, .skip = n};
	enum bk_status status;

	begin((struct sample){.entry_len = 10});
	meta_fault_arm(&fault, w.c->store, w.p->tree.meta);
	status = import();
	fault.client = NULL;
	if (!meta_fault_was_hit(&fault))
		is_int(status, BK_OK, "an undisturbed import succeeds");
	if (status == BK_OK)
		ok(is_complete(), "request %d: the ledgers are complete", n);
	end();
	return (meta_fault_was_hit(&fault));
}

static void
test_refusals(void)
{
	tap_case("an import fails if the bookies refuse its entries");
	begin((struct sample){.entry_len = 1 << 20});
	for (int i = 0; i < BOOKIES; i++)
		sim_bookie_faults(w.c->bookies[i])->broken = 1000;
	ok(import() != BK_OK, "it reports no success");
	end();

	tap_case("an import fails if a ledger has no room for its labels");
	begin((struct sample){.custom_keys = BK_CUSTOM_MAX});
	is_int(import(), BK_ETOOBIG, "no custom metadata is dropped");
	end();
	begin((struct sample){.key = BK_ENCRYPT_MARK,
	    .value = BK_ENCRYPT_MARK_VALUE,
	    .custom_keys = BK_CUSTOM_MAX});
	is_int(import(), BK_ETOOBIG, "an encrypted ledger keeps its id too");
	end();
}

static void
test_run(void)
{
	struct bk_ledger_meta m;
	int32_t version;

	tap_case(
	    "ledgers that continue each other still do so after an import");
	begin((struct sample){.key = BK_RUN_KEY, .value = "11"});
	require(import());
	if (!sim_cluster_metadata(w.c, w.st.ledgers[LEDGERS - 1], &m, &version))
		errx(1, "no ledger");
	is_int(bk_ledger_meta_number(&m, BK_RUN_KEY), 11 - FIRST_POSITION,
	    "the series begins at the same ledger");
	bk_ledger_meta_fini(&m);
	end();
}

static void
on_readable(void *arg, int fd, int what)
{
	(void)arg;
	errx(1, "unexpected event %d on descriptor %d", what, fd);
}

/* This test replaces standard input with a pipe that never becomes readable. */
static void
test_idle_input(void)
{
	struct meta_fault fault = {.kind = META_REFUSE_REST};
	int ends[2];

	tap_case("an import reports a failure while it waits for more input");
	if (pipe(ends) == -1 || dup2(ends[0], STDIN_FILENO) == -1)
		err(1, "pipe");
	begin((struct sample){.entry_len = 10, .lacks_end = true});
	w.in.watch = bk_fd_new(w.in.loop, STDIN_FILENO, 0, on_readable, NULL);
	meta_fault_arm(&fault, w.c->store, w.p->tree.meta);
	ok(import() != BK_OK, "it reports no success");
	fault.client = NULL;
	end();
}

int
main(void)
{
	/* The whole export is in the buffer, and nothing follows it. */
	if (freopen("/dev/null", "r", stdin) == NULL)
		err(1, "/dev/null");
	for (enum meta_fault_kind k = 0; k < META_RIVAL; k++) {
		int n = 0;

		tap_case("an import is complete or fails after %s",
		    meta_fault_name(k));
		while (run_once(k, n))
			n++;
		ok(n > 2 * LEDGERS,
		    "it makes several requests for each ledger");
	}
	test_refusals();
	test_run();
	test_idle_input();
	return (tap_done());
}
