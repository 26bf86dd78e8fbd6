/*
 * follow_inspect.c - warns if the first file of a log is not text, or has times that are not
 * recognized.
 *
 * The log does not record that a warning was printed. Only the run that reads the first lines
 * with the problem prints it, so it is not repeated.
 */
#include "bk-add/bk-ship/follow/follow_impl.h"

#include "base/log/log.h"
#include "bk-add/bk-ship/content/time_unknown.h"
#include "format/split/file_magic.h"

#include <sys/param.h>

/* A compressed file can be read backwards this far without a slow seek. */
#define INSPECTED_SIZE 8192

/* Return the warning that `text` calls for, or NULL. */
static const char *
find_problem(const struct follow *f, struct bk_bytes text)
{
	const struct bk_framing_spec *framing = f->source.framing;
	struct bk_bytes delim = {(const uint8_t *)framing->delim,
	    framing->delim_len};
	/* A user who sets another delimiter knows the file's encoding. */
	bool expects_text = delim.len == 1 && *delim.data == '\n';
	bool has_defaults = framing->implies_times || framing->implies_records;
	bool seeks_times = has_defaults && framing->line_time &&
	    framing->time_format == NULL && !framing->container;

	if (expects_text && bk_file_is_utf16(text))
		return (
		    "the file is in UTF-16, so searches will not find its text; "
		    "convert it with 'iconv -f UTF-16 -t UTF-8', or omit it with --exclude");
	if (expects_text && bk_file_is_binary(text))
		return (
		    "splitting binary data into lines; omit the file with --exclude");
	if (seeks_times && time_has_unknown_format(text, delim))
		return (
		    "the format of the times in the lines is unknown, so they are "
		    "ignored; give --line-time=FORMAT");
	return (NULL);
}

/* Return whether the log has lines from no file other than `g`. The first run may have
 * found that file empty, or with only a banner. */
static bool
is_first_file(const struct follow *f, const struct generation *g)
{
	const struct source *s = &f->source;
	const struct past *past = &s->horizon.past;
	bool existed_at_first_run =
	    g->p.birth <= MAX(past->first_run, past->first_live);
	bool has_imports = past->is_imported && past->oldest < past->first_run;
	bool was_emptied =
	    g->p.offset == 0 && f->dater.finder.context.previous_ms != 0;

	return (s->n == 1 && s->horizon.shape == 0 && existed_at_first_run &&
	    !has_imports && !was_emptied);
}

/* Return the first `len` bytes without an incomplete last line, which a later run reads again. */
static struct bk_bytes
complete_lines(const struct follow *f, const uint8_t *text, size_t len)
{
	const struct bk_framing_spec *framing = f->source.framing;

	while (len > 0 &&
	    text[len - 1] != (uint8_t)framing->delim[framing->delim_len - 1])
		len--;
	return ((struct bk_bytes){text, len});
}

void
follow_inspect(struct follow *f, struct generation *g, int64_t offset)
{
	static uint8_t text[INSPECTED_SIZE];
	int64_t start = progress_start(&g->p), done = MAX(0, offset - start);
	const char *problem;
	ssize_t n;

	if (f->has_reported_content || done >= INSPECTED_SIZE ||
	    (f->source.resumed && !is_first_file(f, g)))
		return;
	n = content_read(g->file, text,
	    (size_t)MIN(g->p.seen.end - start, INSPECTED_SIZE), start);
	if (n <= done || content_is_read_raw(g->file))
		return;
	problem = find_problem(f,
	    n < INSPECTED_SIZE ? complete_lines(f, text, (size_t)n) :
				 (struct bk_bytes){text, (size_t)n});
	if (problem == NULL)
		return;
	f->has_reported_content = true;
	/* If the lines before `offset` show a problem, an earlier run has warned. */
	if (find_problem(f, complete_lines(f, text, (size_t)done)) == NULL)
		bk_log(BK_LOG_WARNING, "%s: %s", g->file->path, problem);
}
