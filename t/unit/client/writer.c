/*
 * writer.c - a ledger's writer in a simulated cluster: order of
 * acknowledgements, striping, what it refuses, fences, close.
 */
#include "t/lib/fixtures/writer_world.h"

#include <errno.h>
#include <stdlib.h>

static void
plain(void)
{
	struct world w;
	struct bk_ledger_meta m;
	struct bk_entry_header h;
	struct bk_bytes entry = {NULL, 0}, payload;
	struct bk_digester d;
	uint8_t want[SIM_PAYLOAD_MAX];
	size_t len;
	int32_t version;

	begin(&w, 3, 3, 3, 2);
	w.a.entries = 1000;
	w.a.close = true;
	sim_writer_start(&w.a);
	ok(sim_cluster_run(w.c, &w.a.ended, MINUTE), "a ledger is written");
	is_int(w.a.close_status, BK_OK, "and closed");
	is_int(w.a.acked, 999, "all is acknowledged");
	ok(sim_cluster_record(w.c, w.a.ledger_id, &m, &version) &&
		m.state == BK_LEDGER_CLOSED && m.last_entry == 999,
	    "the record says so");
	is_int(m.length, sim_payload_sum(42, 999, 300), "with its length");
	bk_ledger_meta_fini(&m);
	is_int(holders(&w, 999), 3, "the last entry is on all three");
	(void)sim_bookie_holds(w.c->bookies[1], w.a.ledger_id, 500, &entry);
	(void)bk_digester_init(&d, BK_DIGEST_CRC32C, "pw", 2);
	is_int(bk_entry_verify(&d, entry, w.a.ledger_id, 500, &h, &payload),
	    BK_OK, "an entry carries its digest");
	len = sim_payload(42, 500, 300, want);
	is_mem(payload.data, payload.len, want, len, "and its payload");
	is_int(h.length, sim_payload_sum(42, 500, 300), "and the length");
	ok(h.lac >= -1 && h.lac < 500, "and a LAC below it");
	end(&w, "plain");
}

static void
striped(void)
{
	struct world w;
	int64_t e;
	int wrong = 0;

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
	is_int(wrong, 0, "each entry lies on its write set and nowhere else");
	end(&w, "striped");
}

static void
refusals(void)
{
	struct world w;
	int64_t id;
	uint8_t *big;

	begin(&w, 2, 3, 3, 2);
	sim_writer_start(&w.a);
	ok(sim_cluster_run(w.c, &w.a.created, MINUTE) &&
		w.a.create_status == BK_ENOTENOUGH,
	    "two bookies are not enough for three");
	end(&w, "too few");

	begin(&w, 3, 2, 3, 2);
	sim_writer_start(&w.a);
	ok(sim_cluster_run(w.c, &w.a.created, MINUTE) &&
		w.a.create_status == BK_EINVAL,
	    "a write quorum above the ensemble makes no sense");
	end(&w, "nonsense");

	begin(&w, 3, 3, 3, 2);
	sim_writer_start(&w.a);
	(void)sim_cluster_run(w.c, &w.a.created, MINUTE);
	big = calloc(1, BK_PAYLOAD_MAX + 1);
	ok(bk_writer_add(w.a.w, big, BK_PAYLOAD_MAX + 1, &id) == -1 &&
		errno == EMSGSIZE,
	    "an entry over the limit is refused");
	is_int(bk_writer_pushed(w.a.w), -1, "and uses no id");
	ok(bk_writer_add(w.a.w, big, BK_PAYLOAD_MAX, &id) == 0 && id == 0,
	    "one at the limit is taken, whatever the window");
	free(big);
	end(&w, "too big");
}

static void
window(void)
{
	struct world w;

	begin(&w, 3, 3, 3, 2);
	w.p->client.window_entries = 10;
	w.a.entries = 500;
	sim_writer_start(&w.a);
	(void)sim_cluster_run(w.c, &w.a.created, MINUTE);
	is_int(bk_writer_pushed(w.a.w), 9, "no more than the window at once");
	ok(all_acked(&w, MINUTE), "room is told of, and all get through");
	end(&w, "window");
}

static void
overload(void)
{
	struct world w;

	begin(&w, 4, 3, 3, 3);
	sim_bookie_mood(w.c->bookies[0])->busy = 300;
	sim_bookie_mood(w.c->bookies[1])->busy = 300;
	w.a.entries = 500;
	w.p->client.window_entries = 50;
	sim_writer_start(&w.a);
	(void)sim_cluster_run(w.c, &w.a.created, MINUTE);
	ok(all_acked(&w, MINUTE), "bookies that are busy now and then");
	is_int(w.a.replaced, 0, "are asked again, not replaced");
	end(&w, "overload");
}

/* A stalled member must not pile up memory. */
static void
bounded(void)
{
	struct world w;

	begin(&w, 3, 3, 3, 2);
	w.p->client.peer_bytes = 20000;
	w.p->client.request_timeout = 1000 * BK_SECOND;
	w.a.entries = 10;
	sim_writer_start(&w.a);
	(void)all_acked(&w, MINUTE);
	sim_bookie_pause(w.c->bookies[sim_writer_member(&w.a, 0)],
	    sim_now(w.c->sim) + 30 * BK_SECOND);
	sim_writer_more(&w.a, 5000);
	ok(all_acked(&w, 20 * BK_SECOND), "a stalled member with Qa < Qw");
	is_int(w.a.without, 1, "is dropped at its bound");
	end(&w, "bounded");
}

static void
fenced(void)
{
	struct world w;
	struct sim_recovery r = {.ledger_id = -1};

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
	    "a ledger is recovered under its writer");
	ok(sim_cluster_run(w.c, &w.a.ended, MINUTE), "the writer stops");
	ok(w.a.failure == BK_EFENCED || w.a.failure == BK_ECLOSED, "as fenced");
	is_int(w.a.close_status, w.a.failure, "its close says the same");
	ok(w.a.acked <= r.last_entry, "what it acknowledged is kept");
	end(&w, "fenced");
}

/* Only the bookies tell a writer that cannot reach the store. */
static void
fenced_out_of_touch(void)
{
	struct world w;
	struct sim_recovery r = {.ledger_id = -1};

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
	    "recovered while the writer is idle and out of touch");
	w.a.close = true;
	sim_writer_more(&w.a, 20);
	ok(sim_cluster_run(w.c, &w.a.ended, MINUTE) &&
		w.a.failure == BK_EFENCED,
	    "its next add is fenced");
	is_int(w.a.acked, 9, "and not acknowledged");
	mem_client_heal(w.p->tree.meta);
	end(&w, "out of touch");
}

static void
deleted(void)
{
	struct world w;
	char path[BK_PATH_MAX + 1];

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

/* The answer to the closing write is lost: it was ours all the same. */
/* A writer that is closed at once, with nothing acknowledged yet. */
struct hasty {
	struct bk_writer *w;
	bool created, closed;
	enum bk_status close_status;
	int64_t acked;
};

static void
hasty_created(void *arg, enum bk_status status, struct bk_writer *w)
{
	struct hasty *h = arg;

	h->created = status == BK_OK;
	h->w = w;
}

static void
hasty_acked(void *arg, int64_t last)
{
	struct hasty *h = arg;

	h->acked = last;
}

static void
hasty_room(void *arg)
{
	(void)arg;
}

static void
hasty_failed(void *arg, enum bk_status status)
{
	struct hasty *h = arg;

	h->close_status = status;
}

static void
hasty_closed(void *arg, enum bk_status status)
{
	struct hasty *h = arg;

	h->closed = true;
	h->close_status = status;
}

static void
closed_in_flight(void)
{
	static const struct bk_writer_events events = {.acked = hasty_acked,
	    .room = hasty_room,
	    .failed = hasty_failed};
	struct hasty h = {.acked = -1};
	struct bk_ledger_meta m;
	struct world w;
	int64_t entry;
	int32_t version;
	int i, added = 0;

	begin(&w, 3, 3, 3, 2);
	bk_writer_create(&w.p->client, &w.a.params, &events, &h, hasty_created,
	    &h);
	(void)sim_cluster_run(w.c, &h.created, MINUTE);
	for (i = 0; i < 100; i++)
		added += bk_writer_add(h.w, "hello", 5, &entry) == 0;
	bk_writer_close(h.w, hasty_closed, &h);
	is_int(h.acked, -1, "closed with %d entries in flight", added);
	ok(bk_writer_add(h.w, "late", 4, &entry) == -1 && errno == EPIPE,
	    "it takes no more");
	(void)sim_cluster_run(w.c, &h.closed, MINUTE);
	is_int(h.close_status, BK_OK, "it closes");
	is_int(h.acked, added - 1, "with all of them acknowledged");
	ok(sim_cluster_record(w.c, bk_writer_ledger(h.w), &m, &version) &&
		m.state == BK_LEDGER_CLOSED && m.last_entry == added - 1,
	    "and in the record");
	bk_ledger_meta_fini(&m);
	bk_writer_free(h.w);
	end(&w, "in flight");
}

static void
lost_answers(void)
{
	struct world w;

	begin(&w, 4, 3, 3, 2);
	w.a.entries = 300;
	w.a.close = true;
	w.c->lose_answer = 400;
	sim_writer_start(&w.a);
	(void)sim_cluster_run(w.c, &w.a.created, MINUTE);
	is_int(w.a.create_status, BK_OK, "created, answers being lost");
	sim_cluster_kill(w.c, sim_writer_member(&w.a, 0), false, false);
	ok(sim_cluster_run(w.c, &w.a.ended, MINUTE), "written and closed");
	is_int(w.a.close_status, BK_OK, "all writes were recognised as ours");
	end(&w, "lost answers");
}

int
main(void)
{
	plain();
	striped();
	refusals();
	window();
	overload();
	bounded();
	fenced();
	fenced_out_of_touch();
	deleted();
	closed_in_flight();
	lost_answers();
	return (tap_done());
}
