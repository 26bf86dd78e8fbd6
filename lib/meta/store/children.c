/*
 * children.c - watch the children of a node. At most one list request,
 * existence check or retry delay is pending at a time.
 */
#include "meta/store/children.h"

#include "env/env.h"

#include <stdlib.h>
#include <string.h>

#define RETRY_DELAY (200 * BK_MS)

struct bk_children {
	struct bk_meta *meta;
	bk_meta_cb *cb;
	void *arg;
	bool reading;
	bool retry_pending; /* True while waiting to retry a failed read. */
	/* True if a watch fired while a request was pending. The children must
	 * then be read again. */
	bool again;
	/* True once bk_children_free() has been called. The memory is released
	 * when the pending request completes. */
	bool freed;
	char path[];
};

static void read_children(struct bk_children *c);

/* Mark the pending request as complete. If bk_children_free() was called in the
 * meantime, free `c` and return false. */
static bool
request_done(struct bk_children *c)
{
	bool freed = c->freed;

	c->reading = c->retry_pending = false;
	if (freed)
		free(c);
	return (!freed);
}

static void
on_event(void *arg, enum bk_watch_event event, const char *path)
{
	struct bk_children *c = arg;

	(void)event;
	(void)path;
	if (c->reading || c->retry_pending)
		c->again = true;
	else
		read_children(c);
}

static void
on_retry_delay(void *arg, enum bk_status status,
    const struct bk_meta_reply *reply)
{
	struct bk_children *c = arg;

	(void)reply;
	if (request_done(c) && status == BK_OK)
		read_children(c);
}

/* Pass the result of listing the children to the user's callback. If another
 * read or a retry is needed, start it first, because the callback may free
 * `c`. */
static void
report_and_continue(struct bk_children *c, enum bk_status status,
    const struct bk_meta_reply *reply)
{
	if (status == BK_OK || status == BK_ENONODE) {
		if (c->again)
			read_children(c);
	} else if (status != BK_ECANCELED) {
		c->retry_pending = true;
		bk_meta_pause(c->meta, RETRY_DELAY, on_retry_delay, c);
	}
	c->cb(c->arg, status, reply);
}

/* Handle the result of checking for a node that was missing. The check sets a
 * watch, which fires when the node is created. */
static void
on_exists(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct bk_children *c = arg;

	(void)reply;
	if (!request_done(c))
		return;
	if (status == BK_OK)
		/* The missing node now exists, so list its children. */
		read_children(c);
	else
		report_and_continue(c, status, &(struct bk_meta_reply){0});
}

static void
on_children(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct bk_children *c = arg;

	if (!request_done(c))
		return;
	if (status != BK_ENONODE) {
		report_and_continue(c, status, reply);
		return;
	}
	c->reading = true;
	bk_meta_exists(c->meta, c->path, (struct bk_watch){on_event, c},
	    on_exists, c);
}

/* List the children and set a watch. Send a ZooKeeper sync request first,
 * because a new session may be connected to a server that has not yet seen the
 * latest writes. */
static void
read_children(struct bk_children *c)
{
	c->reading = true;
	c->again = false;
	bk_meta_sync(c->meta, c->path, bk_meta_ignore, NULL);
	bk_meta_children(c->meta, c->path, (struct bk_watch){on_event, c},
	    on_children, c);
}

struct bk_children *
bk_children_new(struct bk_meta *meta, const char *path, bk_meta_cb *cb,
    void *arg)
{
	struct bk_children *c = calloc(1, sizeof(*c) + strlen(path) + 1);

	if (c == NULL)
		return (NULL);
	c->meta = meta;
	c->cb = cb;
	c->arg = arg;
	memcpy(c->path, path, strlen(path) + 1);
	read_children(c);
	return (c);
}

void
bk_children_free(struct bk_children *c)
{
	if (c == NULL)
		return;
	bk_meta_unwatch(c->meta, on_event, c);
	c->freed = true;
	if (!c->reading && !c->retry_pending)
		free(c);
}

bool
bk_children_reading(const struct bk_children *c)
{
	return (c->reading);
}
