/* follow_report.c - reports and counts the bytes that are not stored. */
#include "bk-add/bk-ship/follow/follow_impl.h"

#include "base/log/log.h"
#include "base/os/clock.h"
#include "bk-add/bk-ship/content/holes.h"
#include "bk-add/bk-ship/content/preview.h"
#include "bk-add/bk-ship/history/version_alias.h"
#include "bk-add/writer/loss/loss.h"

#include <stdlib.h>
#include <sys/param.h>

/* A last line without a delimiter causes a warning once it is this old. */
#define WITHHELD_AGE (10 * BK_SECOND)

/* Report the last `len` bytes of `g`, which are not a complete line. An application
 * is often in the middle of a line, so warn only if the file is quiet. */
static void
report_withheld(struct follow *f, struct generation *g, int64_t len)
{
	int64_t left = WITHHELD_AGE - llabs(bk_wall_ms() * BK_MS - g->p.mtime);

	if (left > 0 && f->o->follow) {
		(void)follow_wait_until(f, bk_clock_now() + left);
		return;
	}
	g->rest_reported = true;
	content_report_withheld(g->file,
	    left > 0 ? BK_LOG_INFO : BK_LOG_WARNING, len);
}

static void
report_undecodable(struct follow *f, struct generation *g)
{
	g->rest_reported = f->source.incomplete = true;
	loss_warn(
	    "%s: lines are missing from the log: the file cannot be decompressed; it is "
	    "corrupt or incomplete, or needs too much memory",
	    g->file->path);
}

void
follow_report_rest(struct follow *f)
{
	for (size_t i = 0; i < f->source.n; i++) {
		struct generation *g = f->source.generations[i];

		if (g->file == NULL || g->rest_reported)
			continue;
		if (g->undecodable && f->o->follow &&
		    bk_clock_now() < g->changed + SOURCE_GRACE)
			(void)follow_wait_until(f, g->changed + SOURCE_GRACE);
		else if (g->undecodable)
			report_undecodable(f, g);
		else if (g->p.head.len > 0 && follow_has_fragment(f, g) &&
		    follow_fragment_due(f, g) == BK_FOREVER)
			report_withheld(f, g, progress_left(&g->p));
		else if (g->unfinished > 0)
			report_withheld(f, g, g->unfinished);
	}
}

/* Return the end of the last line that is complete, or so long that it is stored in
 * parts. */
static int64_t
last_line_end(const struct follow *f, struct generation *g)
{
	const struct bk_framing_spec *framing = f->source.framing;
	size_t n = framing->delim_len;
	struct sample s;

	for (int64_t end = g->p.seen.end;
	     sample_read(&s, g->file, g->p.offset, end) && s.len >= n;
	     end -= (int64_t)(s.len - n + 1)) {
		if (g->p.seen.end - end > (int64_t)framing->max)
			return (end);
		for (size_t i = s.len; i >= n; i--)
			if (memcmp(s.data + i - n, framing->delim, n) == 0)
				return (end - (int64_t)(s.len - i));
	}
	return (0);
}

int64_t
follow_unstored(struct follow *f)
{
	int64_t total =
	    f->history != NULL ? history_unstored(f->history, true) : 0;

	for (size_t i = 0; i < f->source.n; i++) {
		struct generation *g = f->source.generations[i];
		struct progress p;

		version_skip_stored(&f->source, g);
		p = g->p;
		if (g->file == NULL || progress_left(&p) <= 0)
			continue;
		if (p.seen.end == SIZE_UNKNOWN)
			p.seen.end = content_size(g->file);
		else if (follow_fragment_due(f, g) == BK_FOREVER)
			p.seen.end = last_line_end(f, g);
		if (p.seen.end < g->p.seen.end &&
		    !content_is_compressed(g->file))
			report_withheld(f, g,
			    MIN(progress_left(&g->p),
				g->p.seen.end - p.seen.end));
		follow_inspect(f, g, p.offset);
		time_preview_file(f->source.framing, g->file, p.offset);
		total += MAX(0,
		    progress_left(&p) -
			content_hole_bytes(g->file, p.offset, p.seen.end));
		generation_rest(g);
	}
	follow_report_rest(f);
	return (total);
}
