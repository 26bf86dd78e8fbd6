/*
 * omissions.c - reports the older files that an import cannot store, and decides when a
 * follower lists them again.
 *
 * A listing interrupts the reading of new lines. It is therefore repeated only if a file has
 * changed, or at growing intervals after a failure that can end without such a change.
 */
#include "bk-add/bk-ship/history/history_impl.h"

#include "base/backoff.h"
#include "base/os/clock.h"
#include "base/xalloc.h"
#include "bk-add/bk-ship/history/versions.h"
#include "bk-add/writer/loss/loss.h"

#include <stdio.h>
#include <stdlib.h>

#define CHECK_INTERVAL (5 * BK_SECOND)
#define PAUSE_MAX (3600 * BK_SECOND)

void
omissions_note(struct history *h, const char *path, const char *why)
{
	struct omissions *o = &h->omissions;

	free(o->error);
	if (path == NULL)
		o->error = xstrdup(why);
	else
		xasprintf(&o->error, "could not read the older file %s: %s",
		    path, why);
	o->has_any = h->has_gap = h->s->incomplete = true;
}

bool
omissions_has_warned(const struct history *h, uint64_t inode, int64_t birth)
{
	for (size_t i = 0; i < h->omissions.nwarned; i++)
		if (file_info_is(&h->omissions.warned[i], inode, birth))
			return (true);
	return (false);
}

void
omissions_add(struct history *h, const struct content *c, const char *why)
{
	struct omissions *o = &h->omissions;

	omissions_note(h, c->path, why);
	if (omissions_has_warned(h, c->info.inode, c->info.birth))
		return;
	XARRAY_GROW(o->warned, o->nwarned);
	o->warned[o->nwarned++] = c->info;
	loss_warn("%s: this older file is not stored: %s", c->path, why);
}

static bool
is_readable(const char *path)
{
	uint8_t byte;
	int fd = fs_open(path);
	bool has_read = fd != -1 && fs_read(fd, &byte, 1, 0) == 1;

	if (fd != -1)
		fs_close(fd);
	return (has_read);
}

/* A write, a rename and a change of the permissions all change the ctime. */
static void
add_to_digest(void *arg, const char *path, const struct file_info *info,
    bool is_certain)
{
	uint64_t *digest = arg;

	if (is_certain) {
		const int64_t state[] = {(int64_t)info->inode, info->ctime,
		    info->size, is_readable(path)};
		struct bk_bytes bytes = {(const uint8_t *)state, sizeof(state)};

		*digest += mark_hash(bytes, NULL);
	}
}

static void
check_files(struct history *h, int64_t now)
{
	struct omissions *o = &h->omissions;
	uint64_t digest = 1;
	enum listing listing =
	    versions_each_older(h->s, add_to_digest, &digest);

	digest += listing == LISTING_FAILED;
	o->is_retry_due = digest != o->digest ||
	    (o->may_be_transient && now >= o->next_retry);
	if (o->is_retry_due)
		o->next_retry =
		    now + bk_backoff(&o->pause, CHECK_INTERVAL, PAUSE_MAX);
	o->digest = digest;
}

bool
history_is_retry_due(struct history *h)
{
	struct omissions *o = &h->omissions;
	struct source *s = h->s;
	int64_t now = bk_clock_now();

	if (h->state != FINISHED || !o->has_any)
		return (false);
	/* Until the source has found its own files, they may look like older ones. */
	if (!s->settled || s->rescan)
		return (false);
	if (!o->is_retry_due && now >= o->next_check) {
		if (o->next_check != 0)
			check_files(h, now);
		o->next_check = now + CHECK_INTERVAL;
	}
	if (!o->is_retry_due)
		watch_schedule(s->watch, &s->watcher, o->next_check);
	return (o->is_retry_due);
}

const char *
history_error(const struct history *h)
{
	return (h->omissions.error);
}
