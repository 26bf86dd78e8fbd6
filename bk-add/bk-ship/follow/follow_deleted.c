/* follow_deleted.c - lists the deleted files that a reader keeps open, and releases them. */
#include "bk-add/bk-ship/follow/follow_impl.h"

#include "base/os/clock.h"
#include "bk-add/writer/loss/loss.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

/* A cluster that works stores the next lines within this time. */
#define STORE_TIME BK_SECOND
/* Counting the lines of more bytes would block the event loop for too long. */
#define COUNTED_MAX (256 << 20)

static bool
is_deleted(const struct content *c)
{
	return (c != NULL && c->fd != -1 && c->info.nlinks == 0);
}

static bool
is_in_use(const struct follow *f, const struct generation *g)
{
	int64_t now = bk_clock_now();

	/* Only the mark of the end shows that a copy has the reader's pending lines. */
	if (g->busy &&
	    ((g->shape != 0 && g->p.seen.len == 0) ||
		now - f->last_stored < STORE_TIME))
		return (true);
	return (now - g->deleted < STORE_TIME ||
	    (progress_left(&g->p) <= 0 &&
		(now - g->written < STORE_TIME ||
		    !follow_has_successor(&f->source, g, false))));
}

size_t
follow_each_deleted(struct follow *f,
    void (*each)(void *arg, const struct deleted_file *d), void *arg)
{
	const struct source *s = &f->source;
	size_t n = 0;

	for (size_t i = 0; i < s->n + s->nheld; i++) {
		struct generation *g = i < s->n ? s->generations[i] : NULL;
		struct deleted_file d = {f, g,
		    g != NULL ? g->file : s->held[i - s->n], true,
		    g != NULL && s->suspect != NULL,
		    bk_clock_now() - f->last_stored < STORE_TIME};

		if (!is_deleted(d.file))
			continue;
		n++;
		if (g != NULL) {
			if (g->deleted == 0)
				g->deleted = bk_clock_now();
			d.has_unread =
			    g->shape == 0 && progress_left(&g->p) > 0;
			d.is_in_use |= is_in_use(f, g);
		}
		if (each != NULL)
			each(arg, &d);
	}
	return (n);
}

/* Add the delimiters in `bytes` to *count, and return the offset after the last one. */
static size_t
count_delimiters(const struct bk_framing_spec *framing, struct bk_bytes bytes,
    int64_t *count)
{
	const uint8_t *at;
	size_t end = 0;

	while (end < bytes.len &&
	    (at = memmem(bytes.data + end, bytes.len - end, framing->delim,
		 framing->delim_len)) != NULL) {
		end = (size_t)(at - bytes.data) + framing->delim_len;
		++*count;
	}
	return (end);
}

static int64_t
count_lines(const struct bk_framing_spec *framing, struct content *c,
    int64_t offset)
{
	uint8_t data[4 * SAMPLE_MAX];
	int64_t count = 0;
	ssize_t n;

	while ((n = content_read(c, data, sizeof(data), offset)) > 0) {
		size_t end = count_delimiters(framing,
		    (struct bk_bytes){data, (size_t)n}, &count);

		if ((size_t)n < sizeof(data))
			return (count + (end < (size_t)n));
		offset += (int64_t)MAX(end, sizeof(data) - framing->delim_len);
	}
	return (count);
}

/* Report the loss of the content from the offset `start` on. */
static void
report_release(struct source *s, struct content *c, int64_t start)
{
	int64_t len = content_size(c) - start;
	char lines[48] = "";

	if (len <= 0)
		return;
	if (len <= COUNTED_MAX)
		(void)snprintf(lines, sizeof(lines), "%" PRId64 " lines, ",
		    count_lines(s->framing, c, start));
	s->incomplete = s->modified = true;
	loss_warn(
	    "%s: lines %s missing from the log: the file system is short of space, so "
	    "the deleted file %s was released; unread: %s%" PRId64
	    " bytes from byte %" PRId64,
	    s->path, s->positioned && s->settled ? "are" : "may be", c->path,
	    lines, len, start);
}

/* Stop reading `g`. Return the end of its lines that are stored or in memory. */
static int64_t
end_reading(struct follow *f, const struct generation *g)
{
	struct reader *r = f->reader;
	struct bk_bytes rest;
	int64_t count = 0;

	if (!g->busy)
		return (g->p.seen.end - progress_left(&g->p));
	r->ended = true;
	rest = bk_splitter_rest(r->splitter);
	return (r->offset -
	    (int64_t)(rest.len -
		count_delimiters(f->source.framing, rest, &count)));
}

void
follow_release_deleted(const struct deleted_file *d)
{
	struct source *s = &d->follow->source;
	struct generation *g = d->g;
	int64_t end = g != NULL ? end_reading(d->follow, g) : 0;

	(void)content_stat(d->file);
	if (d->has_unread || (g != NULL && g->shape == 0))
		report_release(s, d->file, end);
	for (size_t i = 0; i < s->nheld; i++)
		if (s->held[i] == d->file)
			s->held[i] = s->held[--s->nheld];
	content_free(d->file);
	s->rescan = true;
	(void)follow_wait_until(d->follow, 0);
	if (g == NULL)
		return;
	g->file = NULL;
	g->replaced = false;
	g->p.rotated = true;
	/* The next scan continues in a copy, if there is one. */
	if ((g->lost = g->shape != 0)) {
		s->settled = false;
	} else if (d->has_unread) {
		g->p.seen = (struct mark){.end = g->p.offset};
		g->started = true;
	}
}
