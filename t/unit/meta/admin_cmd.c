/*
 * admin_cmd.c - tests of admin commands and admin flags, using the in-memory
 * store.
 */
#include "meta/bookie/admin_cmd.h"
#include "t/lib/fixtures/mem_fixture.h"
#include "t/lib/tap.h"

#include <bsd/string.h>

#define NODE "/ledgers-bk/orders/b:1"

struct bookie {
	struct bk_tree tree;
	struct bk_admin_inbox *inbox;
	bool ready;
	int taken;
	uint64_t id;
	char verb[40], arg[40];
	unsigned flags;
	int standing_calls;
	/* If true, on_command() responds to each admin command at once. */
	bool prompt;
};

static void
on_command(void *arg, uint64_t id, const char *verb, const char *cmd_arg)
{
	struct bookie *b = arg;

	b->taken++;
	b->id = id;
	(void)strlcpy(b->verb, verb, sizeof(b->verb));
	(void)strlcpy(b->arg, cmd_arg, sizeof(b->arg));
	if (b->prompt)
		bk_admin_cmd_respond(b->inbox, id, BK_OK, "freed 12 bytes");
}

static void
on_standing(void *arg, unsigned which)
{
	struct bookie *b = arg;

	b->flags = which;
	b->standing_calls++;
}

static void
on_ready(void *arg, enum bk_status status)
{
	struct bookie *b = arg;

	b->ready = status == BK_OK;
}

static const struct bk_admin_inbox_events events = {
    .command = on_command,
    .flags = on_standing,
};

struct sender {
	const struct bk_tree *tree;
	const char *verb, *arg;
	bool done;
	enum bk_status status;
	char text[BK_ADMIN_CMD_TEXT_MAX + 1], progress[80];
};

static void
on_progress(void *arg, enum bk_status status, const char *text)
{
	struct sender *g = arg;

	(void)status;
	(void)strlcpy(g->progress, text, sizeof(g->progress));
}

static void
bookie_init(struct fixture *f, struct bookie *b)
{
	*b = (struct bookie){.tree = fixture_tree(f)};
	mem_put(f->store, "/ledgers/available/b:1", "");
	mem_put(f->store, "/ledgers/cookies/b:1", "");
	b->inbox =
	    bk_admin_inbox_new(&b->tree, "b:1", NULL, &events, on_ready, b);
	(void)mem_store_run_until(f->store, &b->ready);
}

static void
bookie_fini(struct bookie *b)
{
	bk_admin_inbox_free(b->inbox);
	bk_meta_close(b->tree.meta);
}

static void
send_main(void *arg)
{
	struct sender *g = arg;

	g->status = bk_admin_cmd_send(g->tree, "b:1", g->verb, g->arg,
	    5 * BK_SECOND, on_progress, g, g->text);
	g->done = true;
}

static void
send_command(struct fixture *f, struct sender *g, const char *verb,
    const char *arg)
{
	*g = (struct sender){&f->tree, verb, arg, .done = false};
	g->status = BK_ENOMEM;
	(void)bk_fiber_detach(f->tree.meta->env, send_main, g);
}

static void
test_command(void)
{
	struct fixture f;
	struct bookie b;
	struct sender g;
	int64_t began;

	tap_case("an admin command is delivered, reports progress and "
		 "completes");
	fixture_init(&f);
	bookie_init(&f, &b);
	ok(b.ready, "the bookie is ready");
	send_command(&f, &g, "compact", "now");
	mem_store_run_for(f.store, BK_MS);
	is_int(b.taken, 1, "the command arrives");
	is_str(b.verb, "compact", "its verb");
	is_str(b.arg, "now", "its argument");
	bk_admin_cmd_progress(b.inbox, b.id, "half\nway");
	mem_store_run_for(f.store, BK_MS);
	is_str(g.progress, "half way", "the progress text, on one line");
	ok(!g.done, "the command is still running");
	began = bk_meta_now(f.tree.meta);
	bk_admin_cmd_respond(b.inbox, b.id, BK_EIO, "a log is damaged");
	(void)mem_store_run_until(f.store, &g.done);
	is_int(g.status, BK_EIO, "the bookie's status");
	is_str(g.text, "a log is damaged", "the bookie's text");
	ok(bk_meta_now(f.tree.meta) - began < 100 * BK_MS,
	    "the response needs no polling");
	bk_admin_cmd_respond(b.inbox, b.id, BK_OK, "twice");
	mem_store_run_for(f.store, 3 * BK_SECOND);
	is_int(fixture_count(&f, "delete " NODE "/o-"), 1,
	    "the command node is deleted");
	b.prompt = true;
	send_command(&f, &g, "scrub", "");
	(void)mem_store_run_until(f.store, &g.done);
	is_int(g.status, BK_OK, "a response from the callback works");
	is_int(b.taken, 2, "each command is delivered once");
	bookie_fini(&b);
	mem_store_run_for(f.store, 2 * BK_SECOND);
	fixture_fini(&f);
}

static void
test_no_receiver(void)
{
	struct fixture f;
	struct bookie b;
	struct sender g;

	tap_case("a command fails if no bookie handles it");
	fixture_init(&f);
	send_command(&f, &g, "compact", "");
	(void)mem_store_run_until(f.store, &g.done);
	is_int(g.status, BK_ENONODE, "the bookie has no command node");
	bookie_init(&f, &b);
	bookie_fini(&b);
	send_command(&f, &g, "compact", "");
	(void)mem_store_run_until(f.store, &g.done);
	is_int(g.status, BK_ETIMEOUT, "the bookie never starts the command");
	bookie_init(&f, &b);
	send_command(&f, &g, "compact", "");
	mem_store_run_for(f.store, BK_SECOND);
	is_int(b.taken, 1, "the bookie starts a command");
	bookie_fini(&b);
	mem_remove(f.store, "/ledgers/available/b:1");
	(void)mem_store_run_until(f.store, &g.done);
	is_int(g.status, BK_EUNREACHABLE,
	    "the bookie unregisters before it finishes");
	fixture_fini(&f);
}

static void
test_restart(void)
{
	struct fixture f;
	struct bookie b;
	struct sender g;

	tap_case("commands survive a bookie restart or session expiry");
	fixture_init(&f);
	bookie_init(&f, &b);
	send_command(&f, &g, "compact", "");
	mem_store_run_for(f.store, BK_SECOND);
	bookie_fini(&b);
	bookie_init(&f, &b);
	mem_store_run_for(f.store, BK_SECOND);
	is_int(b.taken, 1, "the restarted bookie gets the command again");
	bk_admin_cmd_respond(b.inbox, b.id, BK_OK, "");
	(void)mem_store_run_until(f.store, &g.done);
	is_int(g.status, BK_OK, "its response arrives");
	mem_client_expire(b.tree.meta);
	mem_store_run_for(f.store, BK_SECOND);
	send_command(&f, &g, "scrub", "");
	mem_store_run_for(f.store, BK_SECOND);
	is_int(b.taken, 2, "commands arrive after a session expiry");
	mem_client_expire(f.tree.meta);
	(void)mem_store_run_until(f.store, &g.done);
	is_int(g.status, BK_ESESSION, "the sender's expiry gives BK_ESESSION");
	mem_store_run_for(f.store, BK_SECOND);
	bk_admin_cmd_respond(b.inbox, b.id, BK_OK, "");
	bookie_fini(&b);
	fixture_fini(&f);
}

static void
test_lost_responses(void)
{
	struct fixture f;
	struct bookie b;
	struct sender g;
	struct fixture_loss loss = {"set", "/orders/", 2,
	    {.fate = MEM_LOSE_RESPONSE}};

	tap_case("a command survives lost store requests and responses");
	fixture_init(&f);
	bookie_init(&f, &b);
	b.prompt = true;
	fixture_lose(&f, &loss);
	send_command(&f, &g, "compact", "");
	(void)mem_store_run_until(f.store, &g.done);
	is_int(g.status, BK_OK, "lost responses to updates");
	loss = (struct fixture_loss){"create", "/o-", 1,
	    {.fate = MEM_LOSE_REQUEST}};
	fixture_lose(&f, &loss);
	send_command(&f, &g, "compact", "");
	(void)mem_store_run_until(f.store, &g.done);
	is_int(g.status, BK_OK, "a lost create request");
	bookie_fini(&b);
	fixture_fini(&f);
}

static void
set_flag(struct fixture *f, unsigned which, bool on)
{
	is_int(bk_admin_flag_set(&f->tree, "b:1", which, on), BK_OK,
	    "the flag is %s", on ? "set" : "cleared");
	mem_store_run_for(f->store, BK_SECOND);
}

static void
test_flags(void)
{
	struct fixture f;
	struct bookie b;
	unsigned flags;

	tap_case("admin flags are set, cleared, reported and deleted");
	fixture_init(&f);
	set_flag(&f, BK_ADMIN_FLAG_READ_ONLY, true);
	bookie_init(&f, &b);
	is_int(b.flags, BK_ADMIN_FLAG_READ_ONLY,
	    "a flag set earlier is reported at the start");
	set_flag(&f, BK_ADMIN_FLAG_RETIRE, true);
	is_int(b.flags, BK_ADMIN_FLAG_READ_ONLY | BK_ADMIN_FLAG_RETIRE,
	    "a second flag is reported");
	set_flag(&f, BK_ADMIN_FLAG_READ_ONLY, false);
	set_flag(&f, BK_ADMIN_FLAG_READ_ONLY, false);
	is_int(b.flags, BK_ADMIN_FLAG_RETIRE, "a cleared flag is reported");
	is_int(b.standing_calls, 3, "each change is reported once");
	is_int(bk_admin_flags_read(&f.tree, "b:1", &flags), BK_OK,
	    "read the flags");
	is_int(flags, BK_ADMIN_FLAG_RETIRE, "the flags");
	bookie_fini(&b);
	is_int(bk_admin_remove_bookie(&f.tree, "b:1"), BK_OK,
	    "delete the bookie's admin nodes");
	is_int(bk_admin_flags_read(&f.tree, "b:1", &flags), BK_OK,
	    "read the flags again");
	is_int(flags, 0, "no flag remains");
	fixture_fini(&f);
}

static void
test_codec(void)
{
	struct bk_admin_cmd o = {.verb = "compact",
	    .arg = "a\tb",
	    .state = BK_ADMIN_CMD_DONE,
	    .status = BK_EIO,
	    .text = "x"};
	static const char *const bad[] = {"", "bkorder 1",
	    "bkorder 2\nverb a\n", "bkorder 1\nverb a\n",
	    "bkorder 1\nstate given\n", "bkorder 1\nverb a\nstate lost\n",
	    "bkorder 1\nverb a\nstate given", "bkorder 1\nverb\nstate given\n",
	    "bkorder 1\nverb 01234567890123456789012345678901\nstate given\n"};
	struct bk_buf text;
	size_t i;

	tap_case("commands are encoded and decoded, and invalid ones "
		 "rejected");
	bk_buf_init(&text);
	(void)bk_admin_cmd_encode(&o, &text);
	is_mem(bk_buf_head(&text), bk_buf_len(&text),
	    "bkorder 1\nverb compact\narg a b\nstate done\nstatus EIO\ntext x\n",
	    60, "the encoding");
	is_int(bk_admin_cmd_decode((struct bk_bytes){bk_buf_head(&text),
				       bk_buf_len(&text)},
		   &o),
	    BK_OK, "decode it");
	is_str(o.arg, "a b", "the tab became a space");
	bk_buf_fini(&text);
	for (i = 0; i < sizeof(bad) / sizeof(*bad); i++)
		is_int(bk_admin_cmd_decode((struct bk_bytes){(const uint8_t *)
								 bad[i],
					       strlen(bad[i])},
			   &o),
		    BK_EBADMETA, "invalid text %zu is rejected", i);
}

int
main(void)
{
	test_codec();
	test_command();
	test_no_receiver();
	test_restart();
	test_lost_responses();
	test_flags();
	return (tap_done());
}
