/*
 * order.c - orders to a bookie over the store in memory: given, taken, told
 * of, answered; withdrawn; standing ones; lost answers and sessions.
 */
#include "meta/bookie/order.h"
#include "t/lib/mem_fixture.h"
#include "t/lib/tap.h"

#include <bsd/string.h>

#define NODE "/ledgers-bk/orders/b:1"

struct bookie {
	struct bk_tree tree;
	struct bk_orders *orders;
	bool ready;
	int taken;
	uint64_t id;
	char verb[40], arg[40];
	unsigned standing;
	int standing_calls;
	bool prompt; /* answer at once */
};

static void
on_order(void *arg, uint64_t id, const char *verb, const char *order_arg)
{
	struct bookie *b = arg;

	b->taken++;
	b->id = id;
	(void)strlcpy(b->verb, verb, sizeof(b->verb));
	(void)strlcpy(b->arg, order_arg, sizeof(b->arg));
	if (b->prompt)
		bk_order_answer(b->orders, id, BK_OK, "freed 12 bytes");
}

static void
on_standing(void *arg, unsigned which)
{
	struct bookie *b = arg;

	b->standing = which;
	b->standing_calls++;
}

static void
on_ready(void *arg, enum bk_status status)
{
	struct bookie *b = arg;

	b->ready = status == BK_OK;
}

static const struct bk_orders_events events = {
    .order = on_order,
    .standing = on_standing,
};

struct giver {
	bool done;
	enum bk_status status;
	char text[80], progress[80];
};

static void
on_answer(void *arg, enum bk_status status, const char *text)
{
	struct giver *g = arg;

	g->done = true;
	g->status = status;
	(void)strlcpy(g->text, text, sizeof(g->text));
}

static void
on_progress(void *arg, enum bk_status status, const char *text)
{
	struct giver *g = arg;

	(void)status;
	(void)strlcpy(g->progress, text, sizeof(g->progress));
}

static void
bookie_init(struct fixture *f, struct bookie *b)
{
	*b = (struct bookie){.tree = fixture_tree(f)};
	mem_put(f->store, "/ledgers/available/b:1", "");
	b->orders = bk_orders_new(&b->tree, "b:1", &events, on_ready, b);
	(void)mem_store_run_until(f->store, &b->ready);
}

static void
bookie_fini(struct bookie *b)
{
	bk_orders_stop(b->orders);
	bk_meta_close(b->tree.meta);
	bk_orders_free(b->orders);
}

static void
give(struct fixture *f, struct giver *g, const char *verb, const char *arg)
{
	*g = (struct giver){.done = false};
	bk_order_give(&f->tree, "b:1", verb, arg, 5 * BK_SECOND, on_progress,
	    on_answer, g);
}

static void
an_order(void)
{
	struct fixture f;
	struct bookie b;
	struct giver g;
	int64_t began;

	fixture_init(&f);
	bookie_init(&f, &b);
	ok(b.ready, "a bookie takes orders");
	give(&f, &g, "compact", "now");
	mem_store_run_for(f.store, BK_MS);
	is_int(b.taken, 1, "an order comes");
	is_str(b.verb, "compact", "with its verb");
	is_str(b.arg, "now", "and argument");
	bk_order_progress(b.orders, b.id, "half\nway");
	mem_store_run_for(f.store, BK_MS);
	is_str(g.progress, "half way", "how far it is, on one line");
	ok(!g.done, "it is not done yet");
	began = bk_meta_now(f.tree.meta);
	bk_order_answer(b.orders, b.id, BK_EIO, "a log is damaged");
	(void)mem_store_run_until(f.store, &g.done);
	is_int(g.status, BK_EIO, "the bookie's answer");
	is_str(g.text, "a log is damaged", "with its words");
	ok(bk_meta_now(f.tree.meta) - began < 100 * BK_MS, "comes at once");
	bk_order_answer(b.orders, b.id, BK_OK, "twice");
	mem_store_run_for(f.store, 3 * BK_SECOND);
	is_int(fixture_count(&f, "delete " NODE "/o-"), 1, "the node is gone");
	b.prompt = true;
	give(&f, &g, "scrub", "");
	(void)mem_store_run_until(f.store, &g.done);
	is_int(g.status, BK_OK, "an order answered from within");
	is_int(b.taken, 2, "each is taken once");
	bookie_fini(&b);
	mem_store_run_for(f.store, 2 * BK_SECOND);
	fixture_fini(&f);
}

static void
nobody(void)
{
	struct fixture f;
	struct bookie b;
	struct giver g;

	fixture_init(&f);
	give(&f, &g, "compact", "");
	(void)mem_store_run_until(f.store, &g.done);
	is_int(g.status, BK_ENONODE, "a bookie that takes no orders");
	bookie_init(&f, &b);
	bookie_fini(&b);
	give(&f, &g, "compact", "");
	(void)mem_store_run_until(f.store, &g.done);
	is_int(g.status, BK_ETIMEOUT, "a bookie that does not look");
	bookie_init(&f, &b);
	give(&f, &g, "compact", "");
	mem_store_run_for(f.store, BK_SECOND);
	is_int(b.taken, 1, "an order is taken");
	bookie_fini(&b);
	mem_remove(f.store, "/ledgers/available/b:1");
	(void)mem_store_run_until(f.store, &g.done);
	is_int(g.status, BK_EUNREACHABLE, "by a bookie that goes for good");
	fixture_fini(&f);
}

/* It may be killed in the middle and start again. */
static void
a_restart(void)
{
	struct fixture f;
	struct bookie b;
	struct giver g;

	fixture_init(&f);
	bookie_init(&f, &b);
	give(&f, &g, "compact", "");
	mem_store_run_for(f.store, BK_SECOND);
	bookie_fini(&b);
	bookie_init(&f, &b);
	mem_store_run_for(f.store, BK_SECOND);
	is_int(b.taken, 1, "a bookie that was restarted begins anew");
	bk_order_answer(b.orders, b.id, BK_OK, "");
	(void)mem_store_run_until(f.store, &g.done);
	is_int(g.status, BK_OK, "and answers");
	mem_client_expire(b.tree.meta);
	mem_store_run_for(f.store, BK_SECOND);
	give(&f, &g, "scrub", "");
	mem_store_run_for(f.store, BK_SECOND);
	is_int(b.taken, 2, "orders come also after the session expired");
	mem_client_expire(f.tree.meta);
	(void)mem_store_run_until(f.store, &g.done);
	is_int(g.status, BK_ESESSION, "the giver's session ends: unknown");
	mem_store_run_for(f.store, BK_SECOND);
	bk_order_answer(b.orders, b.id, BK_OK, "");
	bookie_fini(&b);
	fixture_fini(&f);
}

static void
lost_answers(void)
{
	struct fixture f;
	struct bookie b;
	struct giver g;
	struct fixture_loss loss = {"set", "/orders/", 2,
	    {.fate = MEM_LOSE_ANSWER}};

	fixture_init(&f);
	bookie_init(&f, &b);
	b.prompt = true;
	fixture_lose(&f, &loss);
	give(&f, &g, "compact", "");
	(void)mem_store_run_until(f.store, &g.done);
	is_int(g.status, BK_OK, "answers of the store are lost");
	loss = (struct fixture_loss){"create", "/o-", 1,
	    {.fate = MEM_LOSE_REQUEST}};
	fixture_lose(&f, &loss);
	give(&f, &g, "compact", "");
	(void)mem_store_run_until(f.store, &g.done);
	is_int(g.status, BK_OK, "and a creation");
	bookie_fini(&b);
	fixture_fini(&f);
}

static void
on_bits(void *arg, enum bk_status status, unsigned which)
{
	struct fixture *f = arg;

	f->id = which;
	fixture_on_done(f, status);
}

static void
stand(struct fixture *f, unsigned which, bool on)
{
	bk_standing_set(&f->tree, "b:1", which, on, fixture_on_done, f);
	is_int(fixture_wait(f), BK_OK, "a standing order %s",
	    on ? "made" : "taken back");
	mem_store_run_for(f->store, BK_SECOND);
}

static void
standing(void)
{
	struct fixture f;
	struct bookie b;

	fixture_init(&f);
	stand(&f, BK_STANDING_READ_ONLY, true);
	bookie_init(&f, &b);
	is_int(b.standing, BK_STANDING_READ_ONLY,
	    "what stood before the start is known when it is ready");
	stand(&f, BK_STANDING_RETIRE, true);
	is_int(b.standing, BK_STANDING_READ_ONLY | BK_STANDING_RETIRE,
	    "one more");
	stand(&f, BK_STANDING_READ_ONLY, false);
	stand(&f, BK_STANDING_READ_ONLY, false);
	is_int(b.standing, BK_STANDING_RETIRE, "one less");
	is_int(b.standing_calls, 3, "each change is told once");
	bk_standing_read(&f.tree, "b:1", on_bits, &f);
	is_int(fixture_wait(&f), BK_OK, "they can be read");
	is_int(f.id, BK_STANDING_RETIRE, "as they are");
	bookie_fini(&b);
	bk_orders_forget(&f.tree, "b:1", fixture_on_done, &f);
	is_int(fixture_wait(&f), BK_OK, "and forgotten");
	bk_standing_read(&f.tree, "b:1", on_bits, &f);
	is_int(fixture_wait(&f), BK_OK, "then");
	is_int(f.id, 0, "there are none");
	fixture_fini(&f);
}

static void
texts(void)
{
	struct bk_order o = {.verb = "compact",
	    .arg = "a\tb",
	    .state = BK_ORDER_DONE,
	    .status = BK_EIO,
	    .text = "x"};
	static const char *const bad[] = {"", "bkorder 1",
	    "bkorder 2\nverb a\n", "bkorder 1\nverb a\n",
	    "bkorder 1\nstate given\n", "bkorder 1\nverb a\nstate lost\n",
	    "bkorder 1\nverb a\nstate given", "bkorder 1\nverb\nstate given\n",
	    "bkorder 1\nverb 01234567890123456789012345678901\nstate given\n"};
	struct bk_buf text;
	size_t i;

	bk_buf_init(&text);
	(void)bk_order_encode(&o, &text);
	is_mem(bk_buf_head(&text), bk_buf_len(&text),
	    "bkorder 1\nverb compact\narg a b\nstate done\nstatus EIO\ntext x\n",
	    60, "an order's text");
	is_int(bk_order_decode((struct bk_bytes){bk_buf_head(&text),
				   bk_buf_len(&text)},
		   &o),
	    BK_OK, "is read back");
	is_str(o.arg, "a b", "as it was");
	bk_buf_fini(&text);
	for (i = 0; i < sizeof(bad) / sizeof(*bad); i++)
		is_int(bk_order_decode((struct bk_bytes){(const uint8_t *)
							     bad[i],
					   strlen(bad[i])},
			   &o),
		    BK_EBADMETA, "bad text %zu", i);
}

int
main(void)
{
	texts();
	an_order();
	nobody();
	a_restart();
	lost_answers();
	standing();
	return (tap_done());
}
