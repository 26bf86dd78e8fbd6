/*
 * follow_backlog.c - measures the size and the age of a reader's unstored input.
 *
 * A file's time dates only its last line. The reader therefore remembers a few earlier
 * sizes with their times, for as long as those bytes are not stored.
 */
#include "bk-add/bk-ship/follow/follow_impl.h"

#include "base/os/clock.h"

#include <errno.h>
#include <sys/param.h>

static int64_t
unstored_bytes(const struct generation *g)
{
	/* In the second case, at most a line without a delimiter is left. */
	if (g->file == NULL || (!g->busy && g->scanned >= g->p.seen.end))
		return (0);
	return (g->p.seen.end == SIZE_UNKNOWN ? g->file->info.size :
						MAX(0, progress_left(&g->p)));
}

static bool
is_unstored(const struct source *s, const struct growth *growth)
{
	for (size_t i = 0; i < s->n; i++) {
		const struct generation *g = s->generations[i];

		if (g->p.id == growth->generation)
			return (
			    unstored_bytes(g) > 0 && g->p.offset < growth->end);
	}
	return (false);
}

static void
remove_growth(struct follow *f, size_t at)
{
	for (f->ngrowths--; at < f->ngrowths; at++)
		f->growths[at] = f->growths[at + 1];
}

/* Return the index of the record whose removal leaves the shortest gap in time. */
static size_t
least_useful(const struct growth *all, size_t n)
{
	size_t best = 1;

	for (size_t i = 2; i + 1 < n; i++)
		if (all[i + 1].time - all[i - 1].time <
		    all[best + 1].time - all[best - 1].time)
			best = i;
	return (best);
}

void
follow_note_growth(struct follow *f)
{
	const struct source *s = &f->source;

	f->has_existed |= s->error == 0;
	for (size_t i = f->ngrowths; i-- > 0;)
		if (!is_unstored(s, &f->growths[i]))
			remove_growth(f, i);
	for (size_t i = 0; i < s->n; i++) {
		const struct generation *g = s->generations[i];

		if (unstored_bytes(g) == 0 ||
		    (f->ngrowths > 0 &&
			g->written <= f->growths[f->ngrowths - 1].time))
			continue;
		if (f->ngrowths == GROWTHS_MAX)
			remove_growth(f, least_useful(f->growths, f->ngrowths));
		f->growths[f->ngrowths++] =
		    (struct growth){g->p.id, g->p.seen.end, g->written};
	}
}

struct backlog
follow_backlog(const struct follow *f)
{
	const struct source *s = &f->source;
	int64_t now = bk_clock_now(), oldest = now, bytes = 0;

	for (size_t i = 0; i < s->n; i++)
		if (unstored_bytes(s->generations[i]) > 0) {
			bytes += unstored_bytes(s->generations[i]);
			oldest = MIN(oldest, s->generations[i]->written);
		}
	for (size_t i = 0; i < f->ngrowths; i++)
		if (is_unstored(s, &f->growths[i]))
			oldest = MIN(oldest, f->growths[i].time);
	if (f->history != NULL)
		bytes += history_unstored(f->history, false);
	return ((struct backlog){bytes, MAX(now - oldest - f->o->linger, 0)});
}

bool
follow_is_blocked(const struct follow *f)
{
	const struct source *s = &f->source;

	return (
	    (s->error != 0 && s->error != ENOENT) || s->blocked != BK_FOREVER);
}

const char *
follow_read_error(const struct follow *f)
{
	const struct source *s = &f->source;

	if (s->error != 0 && s->error != ENOENT)
		return (content_error(s->path, s->error));
	/* If only the directory cannot be listed, the file is still shipped. */
	if (s->blocked != BK_FOREVER && s->blocked != 0)
		return ("cannot read a rotated version of the file");
	for (size_t i = 0; i < s->n; i++)
		if (s->generations[i]->retry > bk_clock_now() - ERROR_PAUSE)
			return (strerror(s->warned));
	return (follow_import_error(f));
}

bool
follow_has_never_existed(const struct follow *f)
{
	const struct source *s = &f->source;

	return (s->positioned && s->error == ENOENT && !f->has_existed &&
	    !source_may_continue(s, NULL));
}
