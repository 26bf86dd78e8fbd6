/*
 * hub_topic_rights.c - checks the right subscribe for the requests that concern several
 * topics. hub_rights.c checks the requests for a single one.
 */
#include "t/lib/fixtures/hub_world.h"
#include "wire/hedwig/hedwig_match.h"
#include "wire/hedwig/hedwig_resume.h"

static bool
resumes(struct world *w, const char *only_topic)
{
	struct bk_hub_request r =
	    make_request(BK_HUB_REQ_RESUME, "secret", "s");
	struct client *c = rig_connect(&w->hub);
	struct bk_buf list = {0};
	struct rig_frame *f;
	bool is_attached;

	if (bk_hub_resume_put(&list, r.topic, 0) == -1)
		abort();
	r.resume = bk_buf_content(&list);
	r.sub_flags = BK_SUB_EXTENDED | BK_SUB_RESUME;
	c->only_topic = only_topic;
	(void)rig_send(c, r);
	f = rig_next(c);
	is_attached = f != NULL && f->r.result.len == 1 && f->r.result.data[0];
	free(f);
	bk_buf_fini(&list);
	rig_close(c);
	return (is_attached);
}

static void
test_resume(void)
{
	struct client *c;
	struct world w;

	tap_case("a list of topics resumes only the permitted ones");
	world_begin(&w);
	c = rig_connect(&w.hub);
	is_int(subscribe_to(c, "secret", "s"), BK_HUB_OK, "a client attaches");
	rig_close(c);
	ok(!resumes(&w, "public"), "a client without the right is refused");
	ok(resumes(&w, NULL), "a client with the right attaches");
	world_end(&w);
}

static void
send_pattern(struct client *c, unsigned flags)
{
	struct bk_hub_request r = make_request(BK_HUB_REQ_MATCH, "*", "");
	const struct bk_hub_match_request m = {.id = 1,
	    .flags = flags,
	    .mode = BK_HUB_CREATE_OR_ATTACH,
	    .subscriber = rig_text("p")};
	struct bk_buf encoded = {0};

	if (bk_hub_match_request_put(&m, &encoded) == -1)
		abort();
	r.match = bk_buf_content(&encoded);
	(void)rig_send(c, r);
	bk_buf_fini(&encoded);
}

static bool
names(const struct rig_frame *f, const char *topic)
{
	return (f != NULL &&
	    memmem(f->r.result.data, f->r.result.len, topic, strlen(topic)) !=
		NULL);
}

static void
test_pattern(void)
{
	struct rig_frame *f;
	struct client *c;
	struct world w;

	tap_case("a pattern covers only the permitted topics");
	world_begin(&w);
	(void)publish_to(w.pub, "public", "m");
	(void)publish_to(w.pub, "secret", "m");
	c = rig_connect(&w.hub);
	c->only_topic = "public";
	send_pattern(c, BK_MATCH_LIVE);
	f = rig_next(c);
	ok(names(f, "public"), "the permitted topic is listed");
	ok(!names(f, "secret"), "the other topic is not listed");
	free(f);
	send_pattern(c, 0);
	is_int(next_code(c), BK_HUB_OK, "the pattern is stored");
	(void)publish_to(w.pub, "public", "m");
	(void)publish_to(w.pub, "secret", "m");
	is_int(subscribe_as(w.pub, "secret", "p", BK_HUB_ATTACH),
	    BK_HUB_NOT_SUBSCRIBED, "the other topic has no subscription");
	is_int(subscribe_as(w.pub, "public", "p", BK_HUB_ATTACH), BK_HUB_OK,
	    "the permitted topic has one");
	rig_close(c);
	world_end(&w);
}

static int
change_pattern(struct client *c, unsigned flags, const char *glob)
{
	struct bk_hub_request r = make_request(BK_HUB_REQ_MATCH, glob, "");
	const struct bk_hub_match_request m = {.flags = flags,
	    .mode = BK_HUB_CREATE_OR_ATTACH,
	    .subscriber = rig_text("p"),
	    .prefs.pause_ms =
		flags == BK_MATCH_PAUSE ? BK_HUB_PAUSE_FOREVER : 0};
	struct bk_buf encoded = {0};
	int code;

	if (bk_hub_match_request_put(&m, &encoded) == -1)
		abort();
	r.match = bk_buf_content(&encoded);
	code = request_code(c, r);
	bk_buf_fini(&encoded);
	return (code);
}

/* Publish to a topic, and return whether the pattern's subscriber gets the message. */
static bool
is_delivered(struct world *w, const char *topic)
{
	struct client *c = rig_connect(&w->hub);
	uint64_t id = publish_to(w->pub, topic, "m");
	bool result = subscribe_as(c, topic, "p", BK_HUB_ATTACH) == BK_HUB_OK &&
	    next_id(c) == id;

	rig_close(c);
	return (result);
}

static void
test_foreign_pattern(void)
{
	struct client *c;
	struct world w;

	tap_case(
	    "a client changes another's pattern only within its own rights");
	world_begin(&w);
	c = rig_connect(&w.hub);
	c->only_topic = "public";
	is_int(change_pattern(w.pub, 0, "*"), BK_HUB_OK, "a pattern is stored");
	is_int(change_pattern(c, BK_MATCH_REMOVE, "*"), BK_HUB_MALFORMED,
	    "the client cannot remove it");
	is_int(change_pattern(c, BK_MATCH_PAUSE, "*"), BK_HUB_MALFORMED,
	    "the client cannot pause it");
	is_int(change_pattern(c, BK_MATCH_PAUSE, "p*"), BK_HUB_OK,
	    "the client pauses a part");
	ok(!is_delivered(&w, "public"), "its own topic is paused");
	ok(is_delivered(&w, "private"), "the other topic is not paused");
	rig_close(c);
	world_end(&w);
}

int
main(void)
{
	test_foreign_pattern();
	test_resume();
	test_pattern();
	return (tap_done());
}
