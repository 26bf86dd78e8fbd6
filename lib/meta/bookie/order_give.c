/*
 * order_give.c - send an admin command to a bookie and wait for the response.
 *
 * The sender checks that the bookie accepts commands, creates the command node,
 * reads it after each change until it is done, and deletes it. It also checks
 * the bookie's registration once a second, and gives up if the bookie has been
 * unregistered for UNREGISTERED_TIMEOUT.
 */
#include "meta/bookie/order_impl.h"
#include "meta/ledger/tree_call.h"

#include "env/env.h"

#include <bsd/string.h>
#include <stdlib.h>
#include <string.h>

#define LOOK BK_SECOND
#define AWAY_LIMIT (15 * BK_SECOND)

struct giving {
	const struct bk_tree *tree;
	char *bookie_id;
	struct bk_order order;
	char path[BK_PATH_MAX + 1]; /* command node; "" until created */
	struct bk_retry retry;
	int64_t take_limit;
	int64_t began;
	int64_t seen; /* when the bookie was last seen registered */
	bool readonly_list;
	bk_order_cb *progress, *cb;
	void *arg;

	unsigned calls; /* pending store requests */
	bool ended;
	bool told;
	enum bk_status status;
};

static void read_node(struct giving *g);
static void on_watch(void *arg, enum bk_watch_event event, const char *path);

static void
destroy(struct giving *g)
{
	free(g->bookie_id);
	free(g);
}

/* Free g if its result has been reported and no request is pending. */
static void
release(struct giving *g)
{
	if (g->told && g->calls == 0)
		destroy(g);
}

static void
tell(struct giving *g)
{
	g->cb(g->arg, g->status, g->order.text);
	g->told = true;
	release(g);
}

static void
on_removed(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct giving *g = arg;

	(void)status; /* the node is ephemeral, so a failure is harmless */
	(void)reply;
	g->calls--;
	tell(g);
}

/* Delete the command node and report status. This may free g. */
static void
end(struct giving *g, enum bk_status status)
{
	g->ended = true;
	g->status = status;
	if (status != BK_ECANCELED)
		bk_meta_unwatch(g->tree->meta, on_watch, g);
	if (g->path[0] == '\0' || status == BK_ECANCELED) {
		tell(g);
		return;
	}
	g->calls++;
	bk_meta_remove(g->tree->meta, g->path, BK_ANY_VERSION, on_removed, g);
}

/*
 * Account for a completed store request. Return false if the command has
 * already ended, in which case g may have been freed.
 */
static bool
came_back(struct giving *g, enum bk_status status)
{
	if (status == BK_ECANCELED && !g->ended)
		end(g, status);
	g->calls--;
	if (!g->ended)
		return (true);
	release(g);
	return (false);
}

static void
take_news(struct giving *g, const struct bk_order *now)
{
	bool news = strcmp(now->text, g->order.text) != 0;

	g->order = *now;
	if (now->state == BK_ORDER_DONE)
		end(g, now->status);
	else if (news && g->progress != NULL)
		g->progress(g->arg, BK_OK, now->text);
}

static void
on_node(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct giving *g = arg;
	struct bk_order now;

	if (!came_back(g, status))
		return;
	if (status == BK_OK)
		status = bk_order_decode(reply->data, &now);
	if (status == BK_OK)
		take_news(g, &now);
	else
		end(g, status == BK_ENONODE ? BK_ESESSION : status);
}

static void
read_node(struct giving *g)
{
	g->calls++;
	bk_meta_get(g->tree->meta, g->path, (struct bk_watch){on_watch, g},
	    on_node, g);
}

static void
on_watch(void *arg, enum bk_watch_event event, const char *path)
{
	struct giving *g = arg;

	(void)event;
	(void)path;
	if (!g->ended)
		read_node(g);
}

static void look(struct giving *g);

static void
on_look_time(void *arg, enum bk_status status,
    const struct bk_meta_reply *reply)
{
	(void)reply;
	if (came_back(arg, status))
		look(arg);
}

static void
judge(struct giving *g)
{
	int64_t now = bk_meta_now(g->tree->meta);

	if (now - g->seen > AWAY_LIMIT) {
		end(g, BK_EUNREACHABLE);
	} else if (g->order.state == BK_ORDER_GIVEN &&
	    now - g->began > g->take_limit) {
		end(g, BK_ETIMEOUT);
	} else {
		g->calls++;
		bk_meta_pause(g->tree->meta, LOOK, on_look_time, g);
	}
}

static void
on_look(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct giving *g = arg;

	(void)reply;
	if (!came_back(g, status))
		return;
	if (status == BK_OK) {
		g->seen = bk_meta_now(g->tree->meta);
	} else if (status == BK_ENONODE && !g->readonly_list) {
		g->readonly_list = true;
		look(g);
		return;
	}
	g->readonly_list = false;
	judge(g);
}

static void
look(struct giving *g)
{
	char path[BK_PATH_MAX + 1];

	bk_tree_path(g->tree, path, "/available/%s%s",
	    g->readonly_list ? "readonly/" : "", g->bookie_id);
	g->calls++;
	bk_meta_exists(g->tree->meta, path, BK_NO_WATCH, on_look, g);
}

static void make_node(struct giving *g);

static void
on_again(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	(void)reply;
	if (came_back(arg, status))
		make_node(arg);
}

static void
on_made(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct giving *g = arg;

	if (!came_back(g, status))
		return;
	if (status == BK_OK) {
		(void)strlcpy(g->path, reply->path, sizeof(g->path));
		g->began = g->seen = bk_meta_now(g->tree->meta);
		g->calls++; /* keep g alive: a request can fail at once */
		read_node(g);
		if (!g->ended)
			look(g);
		g->calls--;
		release(g);
		return;
	}
	g->calls++;
	if (bk_answer_lost(status) &&
	    bk_retry_later(g->tree, &g->retry, on_again, g))
		return;
	g->calls--;
	end(g, status);
}

static void
make_node(struct giving *g)
{
	char path[BK_PATH_MAX + 1];
	struct bk_buf text;

	bk_order_path(g->tree, g->bookie_id, "o-", path);
	bk_buf_init(&text);
	if (bk_order_encode(&g->order, &text) != 0) {
		end(g, BK_ENOMEM);
	} else {
		g->calls++;
		bk_meta_create(g->tree->meta, path,
		    (struct bk_bytes){bk_buf_head(&text), bk_buf_len(&text)},
		    BK_NODE_EPHEMERAL_SEQUENTIAL, BK_ACL_CONF, on_made, g);
	}
	bk_buf_fini(&text);
}

static void
on_taker(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct giving *g = arg;

	(void)reply;
	if (!came_back(g, status))
		return;
	if (status == BK_OK)
		make_node(g);
	else
		end(g, status);
}

void
bk_order_give(const struct bk_tree *tree, const char *bookie_id,
    const char *verb, const char *order_arg, int64_t take_limit,
    bk_order_cb *progress, bk_order_cb *cb, void *arg)
{
	struct giving *g = calloc(1, sizeof(*g));
	char path[BK_PATH_MAX + 1];

	if (g == NULL || (g->bookie_id = strdup(bookie_id)) == NULL) {
		free(g);
		cb(arg, BK_ENOMEM, "");
		return;
	}
	g->tree = tree;
	g->take_limit = take_limit;
	g->progress = progress;
	g->cb = cb;
	g->arg = arg;
	g->order.state = BK_ORDER_GIVEN;
	(void)strlcpy(g->order.verb, verb, sizeof(g->order.verb));
	(void)strlcpy(g->order.arg, order_arg, sizeof(g->order.arg));
	bk_order_path(tree, bookie_id, "", path);
	g->calls++;
	bk_meta_exists(tree->meta, path, BK_NO_WATCH, on_taker, g);
}
