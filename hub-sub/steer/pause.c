/* pause.c - runs --pause and --resume. The hubs select the topics of a pattern. */
#include "hub-sub/steer/steer_impl.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "client/hub/hub_consumer.h"
#include "client/hub/hub_match.h"
#include "config/opt/confirm.h"
#include "env/fiber.h"

#include <stdio.h>

static void
announce(const struct options *o, struct bk_bytes topic)
{
	bk_announce("%.*s: %s: %s", BYTES_TEXT(topic), o->subscriber,
	    o->prefs.pause_ms != 0 ? "paused" : "resumed");
}

struct outcome {
	struct bk_event ended;
	char why[BK_HUB_REFUSAL_MAX];
};

static void
on_ended(void *arg, enum bk_status status, const char *why)
{
	struct outcome *out = arg;

	(void)snprintf(out->why, sizeof(out->why), "%s",
	    why != NULL ? why : "");
	bk_event_complete(&out->ended, status);
}

static enum bk_status
send_pattern(const struct steering *s, struct bk_bytes pattern,
    struct outcome *out)
{
	static const struct bk_hub_match_events events = {.ended = on_ended};
	const struct bk_hub_match_params p = {.pattern = pattern,
	    .subscriber = bk_text_bytes(s->o->subscriber),
	    .mode = BK_HUB_ATTACH,
	    .flags = BK_MATCH_PAUSE,
	    .prefs.pause_ms = s->o->prefs.pause_ms};
	struct bk_hub_match *match =
	    xnonnull(bk_hub_match_new(s->hubs->hub, &p, &events, out));
	enum bk_status status =
	    bk_event_wait(bk_loop_env(s->hubs->loop), &out->ended, BK_FOREVER);
	bk_hub_match_free(match);
	return (status);
}

void
pause_or_resume(struct steering *s)
{
	const struct options *o = s->o;

	for (size_t i = 0; i < o->npatterns && !s->gives_up; i++) {
		const struct bk_bytes pattern = bk_text_bytes(o->patterns[i]);
		struct outcome out = {0};
		enum bk_status status = send_pattern(s, pattern, &out);
		const char *why;

		if (status == BK_OK) {
			announce(o, pattern);
			continue;
		}
		why = call_failure(s, status);
		bk_log(BK_LOG_ERROR, "%s: %s: %s", o->patterns[i],
		    o->subscriber, out.why[0] != '\0' ? out.why : why);
	}
	for (size_t i = 0; i < s->selected.n && !s->gives_up; i++) {
		struct bk_hub_jobs_call c = call_for(s, s->selected.topics[i]);

		c.query.pause_ms = o->prefs.pause_ms;
		if (call_succeeded(s, &c,
			bk_hub_jobs_send(&c, BK_HUB_REQ_PAUSE)))
			announce(o, c.topic);
		bk_buf_fini(&c.storage);
	}
}
