/*
 * writer.c - tests the ledger writer in a simulated cluster: acknowledgements,
 * striping, limits, fencing and closing.
 */
#include "client/ledger/writer/writer_impl.h"
#include "t/lib/fixtures/writer_world.h"

#include <errno.h>
#include <stdlib.h>

static void
test_write_and_close(void)
{
	struct world w;
	struct bk_ledger_meta m;
	struct bk_entry_header h;
	struct bk_bytes entry = {NULL, 0}, payload;
	struct bk_digester d;
	uint8_t want[SIM_PAYLOAD_MAX];
	size_t len;
	int32_t version;

	tap_case("a writer stores its entries and closes the ledger");
	begin(&w, 3, 3, 3, 2);
	w.a.entries = 1000;
	w.a.close = true;
	sim_writer_start(&w.a);
	ok(sim_cluster_run(w.c, &w.a.ended, MINUTE), "a ledger is written");
	is_int(w.a.close_status, BK_OK, "the close succeeds");
	is_int(w.a.acked, 999, "all entries are acknowledged");
	ok(sim_cluster_metadata(w.c, w.a.ledger_id, &m, &version) &&
		m.state == BK_LEDGER_CLOSED && m.last_entry == 999,
	    "the metadata shows the ledger closed at its last entry");
	is_int(m.length, sim_payload_sum(42, 999, 300),
	    "the metadata has the ledger length");
	bk_ledger_meta_fini(&m);
	is_int(replica_count(&w, 999), 3,
	    "the last entry is on all three bookies");
	(void)sim_bookie_holds(w.c->bookies[1], w.a.ledger_id, 500, &entry);
	(void)bk_digester_init(&d, BK_DIGEST_CRC32C, "pw", 2);
	is_int(bk_entry_verify(&d, entry, w.a.ledger_id, 500, &h, &payload),
	    BK_OK, "an entry carries its digest");
	len = sim_payload(42, 500, 300, want);
	is_mem(payload.data, payload.len, want, len,
	    "the entry has its payload");
	is_int(h.length, sim_payload_sum(42, 500, 300),
	    "the entry has the ledger length so far");
	ok(h.lac >= -1 && h.lac < 500, "the entry has a LAC below its id");
	end(&w, "plain");
}

static void
test_striping(void)
{
	struct world w;
	int64_t e;
	int wrong = 0;

	tap_case("entries are striped across the ensemble");
	begin(&w, 5, 5, 3, 2);
	w.a.entries = 100;
	w.a.close = true;
	sim_writer_start(&w.a);
	ok(sim_cluster_run(w.c, &w.a.ended, MINUTE), "5/3/2 is written");
	for (e = 0; e < 100; e++) {
		struct bk_bytes entry;
		int i;

		for (i = 0; i < 5; i++) {
			bool in = (e % 5 + 0) % 5 == i ||
			    (e % 5 + 1) % 5 == i || (e % 5 + 2) % 5 == i;

			wrong += in !=
			    sim_bookie_holds(w.c->bookies
						 [sim_writer_member(&w.a, i)],
				w.a.ledger_id, e, &entry);
		}
	}
	is_int(wrong, 0, "each entry is on its write set and nowhere else");
	end(&w, "striped");
}

static void
test_limits(void)
{
	struct world w;
	int64_t id;
	uint8_t *big;

	tap_case("creation fails with too few bookies");
	begin(&w, 2, 3, 3, 2);
	sim_writer_start(&w.a);
	ok(sim_cluster_run(w.c, &w.a.created, MINUTE) &&
		w.a.create_status == BK_ENOTENOUGH,
	    "an ensemble of three cannot be created on two bookies");
	end(&w, "too few");

	tap_case("creation fails with invalid quorum sizes");
	begin(&w, 3, 2, 3, 2);
	sim_writer_start(&w.a);
	ok(sim_cluster_run(w.c, &w.a.created, MINUTE) &&
		w.a.create_status == BK_EINVAL,
	    "a write quorum above the ensemble size is refused");
	end(&w, "invalid quorum");

	tap_case("the entry size limit is enforced");
	begin(&w, 3, 3, 3, 2);
	sim_writer_start(&w.a);
	(void)sim_cluster_run(w.c, &w.a.created, MINUTE);
	big = calloc(1, BK_PAYLOAD_MAX + 1);
	ok(bk_writer_add(w.a.w, big, BK_PAYLOAD_MAX + 1, &id) == -1 &&
		errno == EMSGSIZE,
	    "an entry over the limit is refused");
	is_int(bk_writer_pushed(w.a.w), -1, "the refused entry uses no id");
	ok(bk_writer_add(w.a.w, big, BK_PAYLOAD_MAX, &id) == 0 && id == 0,
	    "an entry at the size limit is accepted");
	free(big);
	end(&w, "too big");
}

static void
test_window(void)
{
	struct world w;

	tap_case("the window limits the pending adds");
	begin(&w, 3, 3, 3, 2);
	w.p->client.window_entries = 10;
	w.a.entries = 500;
	sim_writer_start(&w.a);
	(void)sim_cluster_run(w.c, &w.a.created, MINUTE);
	is_int(bk_writer_pushed(w.a.w), 9,
	    "no more entries than the window allows are pending");
	ok(all_acked(&w, MINUTE),
	    "all entries are acknowledged as the window drains");
	end(&w, "window");
}

static void
test_overload(void)
{
	struct world w;

	tap_case("overloaded bookies are retried and not replaced");
	begin(&w, 4, 3, 3, 3);
	sim_bookie_faults(w.c->bookies[0])->busy = 300;
	sim_bookie_faults(w.c->bookies[1])->busy = 300;
	w.a.entries = 500;
	w.p->client.window_entries = 50;
	sim_writer_start(&w.a);
	(void)sim_cluster_run(w.c, &w.a.created, MINUTE);
	ok(all_acked(&w, MINUTE), "all entries are acknowledged");
	is_int(w.a.replaced, 0, "no bookie is replaced");
	end(&w, "overload");
}

static void
test_stalled_bookie(void)
{
	struct world w;

	tap_case("a stalled bookie cannot use unbounded memory");
	begin(&w, 3, 3, 3, 2);
	w.p->client.peer_bytes = 20000;
	w.p->client.request_timeout = 1000 * BK_SECOND;
	w.a.entries = 10;
	sim_writer_start(&w.a);
	(void)all_acked(&w, MINUTE);
	sim_bookie_pause(w.c->bookies[sim_writer_member(&w.a, 0)],
	    sim_now(w.c->sim) + 30 * BK_SECOND);
	sim_writer_more(&w.a, 5000);
	ok(all_acked(&w, 20 * BK_SECOND),
	    "all entries are acknowledged by the other bookies");
	is_int(w.a.without, 1,
	    "the stalled bookie is dropped at its byte limit");
	end(&w, "bounded");
}

static void
test_fenced(void)
{
	struct world w;
	struct sim_recovery r = {.ledger_id = -1};

	tap_case("a recovery fences a live writer");
	begin(&w, 3, 3, 3, 2);
	w.a.entries = 100;
	w.a.close = true;
	w.a.pace = 10 * BK_MS;
	w.a.burst = 1;
	sim_writer_start(&w.a);
	(void)sim_cluster_run(w.c, &w.a.ended, 500 * BK_MS);
	r.process = sim_process_new(w.c, 3);
	r.ledger_id = w.a.ledger_id;
	sim_recovery_start(&r);
	ok(sim_cluster_run(w.c, &r.ended, MINUTE) && r.status == BK_OK,
	    "the ledger is recovered while it is written");
	ok(sim_cluster_run(w.c, &w.a.ended, MINUTE), "the writer stops");
	ok(w.a.failure == BK_EFENCED || w.a.failure == BK_ECLOSED,
	    "the writer fails with EFENCED or ECLOSED");
	is_int(w.a.close_status, w.a.failure,
	    "the close reports the same error");
	ok(w.a.acked <= r.last_entry, "all acknowledged entries are kept");
	end(&w, "fenced");
}

static void
test_fenced_without_metadata(void)
{
	struct world w;
	struct sim_recovery r = {.ledger_id = -1};

	tap_case("bookies fence a writer that cannot reach the metadata store");
	begin(&w, 3, 3, 3, 2);
	w.a.entries = 10;
	sim_writer_start(&w.a);
	(void)all_acked(&w, MINUTE);
	mem_client_cut(w.p->tree.meta);
	r.process = sim_process_new(w.c, 3);
	r.ledger_id = w.a.ledger_id;
	sim_recovery_start(&r);
	ok(sim_cluster_run(w.c, &r.ended, MINUTE) && r.status == BK_OK &&
		r.last_entry == 9,
	    "the ledger is recovered while the writer is cut off");
	w.a.close = true;
	sim_writer_more(&w.a, 20);
	ok(sim_cluster_run(w.c, &w.a.ended, MINUTE) &&
		w.a.failure == BK_EFENCED,
	    "the next add is fenced");
	is_int(w.a.acked, 9, "no further entry is acknowledged");
	mem_client_heal(w.p->tree.meta);
	end(&w, "cut off");
}

static void
ignore_response(void *arg, const struct bk_response *resp)
{
	(void)arg;
	(void)resp;
}

/* Begin a close that cannot reach the metadata store, and let the slowest bookie refuse its
 * adds meanwhile. A bookie does so to a key that may only append if it sees the close first. */
static void
refuse_adds_during_close(struct world *w)
{
	struct bk_request fence = {.op = BK_OP_READ,
	    .version = 3,
	    .flags = BK_REQ_FENCE | BK_REQ_KEY};
	struct sim_bookie *slow;

	begin(w, 3, 3, 3, 2);
	w->p->client.outlasts_outages = true;
	w->a.entries = 10;
	sim_writer_start(&w->a);
	(void)all_acked(w, MINUTE);
	slow = w->c->bookies[sim_writer_member(&w->a, 0)];
	fence.ledger_id = w->a.ledger_id;
	fence.master_key = (struct bk_bytes){w->a.w->pipeline.key, BK_KEY_SIZE};
	(void)w->p->env->ops->send(w->p->env, w->a.w->pipeline.members[0].peer,
	    &fence, MINUTE, ignore_response, NULL);
	sim_cluster_advance(w->c, 10 * BK_MS);
	sim_bookie_pause(slow, sim_now(w->c->sim) + 200 * BK_MS);
	mem_client_cut(w->p->tree.meta);
	w->a.close = true;
	sim_writer_more(&w->a, 20);
	sim_cluster_advance(w->c, BK_SECOND);
	ok(w->a.acked == 19 && sim_bookie_fenced(slow, w->a.ledger_id) &&
		replica_count(w, 19) == 2,
	    "only the slowest bookie has refused the last entries");
}

static void
test_refusal_during_close(void)
{
	struct world w;

	tap_case("a late refusal does not fail a close");
	refuse_adds_during_close(&w);
	mem_client_heal(w.p->tree.meta);
	(void)sim_cluster_run(w.c, &w.a.ended, MINUTE);
	ok(w.a.ended && !w.a.failed && w.a.close_status == BK_OK,
	    "the close succeeds");
	end(&w, "late refusal");
}

static void
test_loss_during_close(void)
{
	char path[BK_PATH_MAX + 1];
	struct world w;

	tap_case("the metadata still fails a close after a late refusal");
	refuse_adds_during_close(&w);
	(void)bk_ledger_path(&w.p->tree, w.a.ledger_id, path);
	mem_remove(w.c->store, path);
	mem_client_heal(w.p->tree.meta);
	(void)sim_cluster_run(w.c, &w.a.ended, MINUTE);
	ok(w.a.ended && w.a.close_status != BK_OK, "the close fails");
	end(&w, "lost during the close");
}

static void
test_deleted(void)
{
	struct world w;
	char path[BK_PATH_MAX + 1];

	tap_case("deleting the ledger stops its writer");
	begin(&w, 3, 3, 3, 2);
	w.a.entries = 10;
	sim_writer_start(&w.a);
	(void)all_acked(&w, MINUTE);
	(void)bk_ledger_path(&w.p->tree, w.a.ledger_id, path);
	mem_remove(w.c->store, path);
	w.a.close = true;
	(void)sim_cluster_run(w.c, &w.a.failed, MINUTE);
	is_int(w.a.failure, BK_ENOLEDGER, "a deleted ledger stops its writer");
	end(&w, "deleted");
}

/* The callback results of a writer that is closed with its adds still
 * pending. */
struct early_close {
	struct bk_writer *w;
	bool closed;
	enum bk_status close_status;
	int64_t acked;
};

static void
early_acked(void *arg, int64_t last)
{
	struct early_close *h = arg;

	h->acked = last;
}

static void
early_writable(void *arg)
{
	(void)arg;
}

static void
early_failed(void *arg, enum bk_status status)
{
	struct early_close *h = arg;

	h->close_status = status;
}

static void
early_closed(void *arg, enum bk_status status)
{
	struct early_close *h = arg;

	h->closed = true;
	h->close_status = status;
}

static void
test_close_with_pending_adds(void)
{
	static const struct bk_writer_events events = {.acked = early_acked,
	    .writable = early_writable,
	    .failed = early_failed};
	struct early_close h = {.acked = -1};
	struct bk_ledger_meta m;
	struct world w;
	int64_t entry;
	int32_t version;
	int i, added = 0;

	tap_case("a close waits for the pending adds");
	begin(&w, 3, 3, 3, 2);
	is_int(bk_writer_create(&w.p->client, &w.a.params, &events, &h, &h.w),
	    BK_OK, "create the ledger");
	for (i = 0; i < 100; i++)
		added += bk_writer_add(h.w, "hello", 5, &entry) == 0;
	bk_writer_close(h.w, early_closed, &h);
	is_int(h.acked, -1, "closed with %d entries in flight", added);
	ok(bk_writer_add(h.w, "late", 4, &entry) == -1 && errno == EPIPE,
	    "an add after the close gives EPIPE");
	(void)sim_cluster_run(w.c, &h.closed, MINUTE);
	is_int(h.close_status, BK_OK, "the close succeeds");
	is_int(h.acked, added - 1, "all entries are acknowledged");
	ok(sim_cluster_metadata(w.c, bk_writer_ledger(h.w), &m, &version) &&
		m.state == BK_LEDGER_CLOSED && m.last_entry == added - 1,
	    "the metadata includes all entries");
	bk_ledger_meta_fini(&m);
	bk_writer_free(h.w);
	end(&w, "in flight");
}

static void
test_lost_responses(void)
{
	struct world w;

	tap_case("a writer survives lost metadata responses");
	begin(&w, 4, 3, 3, 2);
	w.a.entries = 300;
	w.a.close = true;
	w.c->lose_response = 400;
	sim_writer_start(&w.a);
	(void)sim_cluster_run(w.c, &w.a.created, MINUTE);
	is_int(w.a.create_status, BK_OK, "the ledger is created");
	sim_cluster_kill(w.c, sim_writer_member(&w.a, 0), false, false);
	ok(sim_cluster_run(w.c, &w.a.ended, MINUTE), "the writer finishes");
	is_int(w.a.close_status, BK_OK,
	    "the writer recognizes its own metadata updates");
	end(&w, "lost responses");
}

int
main(void)
{
	test_write_and_close();
	test_striping();
	test_limits();
	test_window();
	test_overload();
	test_stalled_bookie();
	test_fenced();
	test_fenced_without_metadata();
	test_refusal_during_close();
	test_loss_during_close();
	test_deleted();
	test_close_with_pending_adds();
	test_lost_responses();
	return (tap_done());
}
