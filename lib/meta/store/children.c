/*
 * children.c - watch the children of a node. At most one list request,
 * existence check or retry delay is pending at a time.
 */
#include "meta/store/children.h"

#include "env/env.h"

#include <stdlib.h>
#include <string.h>

#define PAUSE (200 * BK_MS)

struct bk_children {
	struct bk_meta *meta;
	bk_meta_cb *cb;
	void *arg;
	bool reading;
	bool pausing; /* waiting to retry a failed read */
	bool again;   /* a watch fired during the read or delay */
	bool dead;    /* freed by the user; a request is still pending */
	char path[];
};

static void read_them(struct bk_children *c);

/*
 * Mark the pending request as complete. If the user has freed the watcher in
 * the meantime, release it and return false.
 */
static bool
answered(struct bk_children *c)
{
	bool dead = c->dead;

	c->reading = c->pausing = false;
	if (dead)
		free(c);
	return (!dead);
}

static void
on_event(void *arg, enum bk_watch_event event, const char *path)
{
	struct bk_children *c = arg;

	(void)event;
	(void)path;
	if (c->reading || c->pausing)
		c->again = true;
	else
		read_them(c);
}

static void
on_pause(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct bk_children *c = arg;

	(void)reply;
	if (answered(c) && status == BK_OK)
		read_them(c);
}

/*
 * Start the next read or retry delay, then call the user's callback. The
 * callback comes last because it may free c.
 */
static void
over(struct bk_children *c, enum bk_status status,
    const struct bk_meta_reply *reply)
{
	if (status == BK_OK || status == BK_ENONODE) {
		if (c->again)
			read_them(c);
	} else if (status != BK_ECANCELED) {
		c->pausing = true;
		bk_meta_pause(c->meta, PAUSE, on_pause, c);
	}
	c->cb(c->arg, status, reply);
}

/* Handle the existence check, whose watch fires when the node is created. */
static void
on_missing(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct bk_children *c = arg;

	(void)reply;
	if (!answered(c))
		return;
	if (status == BK_OK)
		read_them(c); /* the node was just created */
	else
		over(c, status, &(struct bk_meta_reply){0});
}

static void
on_children(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct bk_children *c = arg;

	if (!answered(c))
		return;
	if (status != BK_ENONODE) {
		over(c, status, reply);
		return;
	}
	c->reading = true;
	bk_meta_exists(c->meta, c->path, (struct bk_watch){on_event, c},
	    on_missing, c);
}

static void
ignore(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	(void)arg;
	(void)status;
	(void)reply;
}

/* Sync before reading, because a new session may use a server that lags. */
static void
read_them(struct bk_children *c)
{
	c->reading = true;
	c->again = false;
	bk_meta_sync(c->meta, c->path, ignore, NULL);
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
	read_them(c);
	return (c);
}

void
bk_children_free(struct bk_children *c)
{
	if (c == NULL)
		return;
	bk_meta_unwatch(c->meta, on_event, c);
	c->dead = true;
	if (!c->reading && !c->pausing)
		free(c);
}

bool
bk_children_reading(const struct bk_children *c)
{
	return (c->reading);
}
