/* admin_command.c - sends admin commands and sets admin flags, and waits. */
#include "bk-ledger/core/order.h"

#include "base/log.h"
#include "tool/connect/await.h"
#include "tool/opt/common.h"

#include <bsd/string.h>
#include <sysexits.h>

#define TAKE_LIMIT (5 * BK_SECOND)
/* Time for a bookie to re-register in a new mode. */
#define MODE_LIMIT (10 * BK_SECOND)
#define LEAVE_LIMIT (60 * BK_SECOND)
#define LOOK (20 * BK_MS)

struct giving {
	struct bk_await wait;
	const char *bookie;
	char *text;
	size_t size;
};

static void
told(void *arg, enum bk_status status, const char *text)
{
	const struct giving *g = arg;

	(void)status;
	if (bk_common.verbose > 0)
		bk_log(BK_LOG_INFO, "bookie %s: %s", g->bookie, text);
}

static void
answered(void *arg, enum bk_status status, const char *text)
{
	struct giving *g = arg;

	(void)strlcpy(g->text, text, g->size);
	bk_await_done(&g->wait, status);
}

enum bk_status
order_give(struct bk_session *s, const char *bookie, const char *verb,
    const char *arg, char *text, size_t size)
{
	struct giving g = {.bookie = bookie, .text = text, .size = size};

	bk_order_give(&s->tree, bookie, verb, arg, TAKE_LIMIT, told, answered,
	    &g);
	return (bk_await(&g.wait, s->loop));
}

int
order_fail(const char *bookie, enum bk_status status, const char *text)
{
	switch (status) {
	case BK_ENONODE:
		bk_log(BK_LOG_ERROR,
		    "bookie %s: cannot send admin command: the bookie is "
		    "not running or is not a bk-bookied",
		    bookie);
		return (EX_UNAVAILABLE);
	case BK_ETIMEOUT:
	case BK_EUNREACHABLE:
		bk_log(BK_LOG_ERROR,
		    "bookie %s: no response to the admin command; check "
		    "that the bookie is running",
		    bookie);
		return (EX_UNAVAILABLE);
	default:
		bk_log(BK_LOG_ERROR, "bookie %s: %s%s%s", bookie,
		    bk_status_text(status), text[0] != '\0' ? ": " : "", text);
		return (bk_status_exit(status));
	}
}

enum bk_status
order_stand(struct bk_session *s, const char *bookie, unsigned which, bool on)
{
	struct bk_await w = {0};

	bk_standing_set(&s->tree, bookie, which, on, bk_await_done, &w);
	return (bk_await(&w, s->loop));
}

struct looking {
	struct bk_await wait;
	unsigned which;
};

static void
got_standing(void *arg, enum bk_status status, unsigned which)
{
	struct looking *l = arg;

	l->which = which;
	bk_await_done(&l->wait, status);
}

enum bk_status
order_standing(struct bk_session *s, const char *bookie, unsigned *which)
{
	struct looking l = {0};
	enum bk_status status;

	bk_standing_read(&s->tree, bookie, got_standing, &l);
	status = bk_await(&l.wait, s->loop);
	*which = l.which;
	return (status);
}

/*
 * Run the loop briefly, so that the registry can receive updates. Return false
 * instead if the deadline end has passed.
 */
static bool
look_again(struct bk_session *s, int64_t end)
{
	if (bk_now(s->env) > end)
		return (false);
	bk_await_sleep(s->loop, LOOK);
	return (true);
}

bool
order_await_mode(struct bk_session *s, const char *bookie, bool readonly)
{
	int64_t end = bk_now(s->env) + MODE_LIMIT;
	const struct bk_bookie_info *b;

	do {
		b = bk_registry_find(s->registry, bookie);
		if (b != NULL && b->writable == !readonly &&
		    b->readonly == readonly)
			return (true);
	} while (look_again(s, end));
	return (false);
}

bool
order_await_gone(struct bk_session *s, const char *bookie)
{
	int64_t end = bk_now(s->env) + LEAVE_LIMIT;

	do {
		if (bk_registry_find(s->registry, bookie) == NULL)
			return (true);
	} while (look_again(s, end));
	return (false);
}
