/*
 * realign.c - finds the first line of a changed file that the log does not have.
 *
 * The search goes back through the generation's ledgers to one at whose start
 * the file is unchanged. From there it reads the entries in order, and passes
 * each line of the file that equals the next entry or a later one. A line is thus
 * skipped only if the log has it.
 */
#include "bk-add/bk-ship/follow/realign.h"

#include "base/xalloc.h"
#include "bk-add/bk-ship/content/progress_mark.h"
#include "bk-add/writer/rules/line_rules.h"

#include <stdlib.h>
#include <sys/param.h>

#define READ_SIZE 131072
/* This many consecutive equal lines are not a coincidence or a header. */
#define CONVINCING 32
/* No program prints this many equal lines at each start. */
#define BANNER_MAX 1024
/* A search among omitted lines keeps this many bytes of the file in memory. */
#define WINDOW_MAX (1 << 20)
/* No more searches are made once those that failed have read this many bytes. */
#define WASTED_MAX (256 << 20)

/* A ledger of the generation, and the file offset of its first entry. */
struct range {
	int64_t ledger_id, offset;
	bool is_masked, has_gaps;
};

struct realign {
	const struct source *source;
	const struct progress *wanted;
	struct content *file;
	bool stops_at_gap;

	struct range *ranges; /* Newest first. */
	size_t nranges;

	/* The bytes of the file from `offset` on. All earlier lines are stored. */
	struct bk_buf window;
	int64_t start, offset;
	/* Omitted lines of up to `slack` bytes may precede the next stored line. */
	size_t slack;
	int64_t wasted; /* See WASTED_MAX. */
	/* True if MASK_BYTE in a stored line matches any byte. */
	bool is_masked;
	int64_t stored_end; /* The offset that the ledgers have reached. */
	/* `common` is the end of the lines that the file has without a gap. The
	 * comparison is `in_step` until it meets a gap. */
	int64_t common;
	bool in_step;
	/* True if the file ends with the start of the first differing entry. */
	bool cut_short;
	/* The numbers of entries that were read, that the file has, that it has
	 * before `common`, and that it has since the last gap. */
	int64_t entries, matched, leading, run;
	/* The end of the last nonempty entry, and the start of the last one before
	 * `common`. */
	struct sample last, kept;
	/* True if a stored line that the file lacks is of the same series as `kept`. */
	bool has_series;
};

/* Return at least `len` bytes of the file at r->offset, or all that are left. */
static struct bk_bytes
peek(struct realign *r, size_t len)
{
	struct bk_buf *b = &r->window;
	ssize_t n = 1;

	while (bk_buf_len(b) < len && n > 0 &&
	    (n = content_read(r->file, xbuf_reserve(b, READ_SIZE), READ_SIZE,
		 r->offset + (int64_t)bk_buf_len(b))) > 0)
		bk_buf_commit(b, (size_t)n);
	return (bk_buf_content(b));
}

static void
advance(struct realign *r, size_t len)
{
	bk_buf_consume(&r->window, len);
	r->offset += (int64_t)len;
}

static bool
starts_with(struct bk_bytes bytes, size_t at, const void *data, size_t len)
{
	return (bytes.len >= at + len &&
	    (len == 0 || memcmp(bytes.data + at, data, len) == 0));
}

static bool
has_unmasked_byte(struct bk_bytes line)
{
	for (size_t i = 0; i < line.len; i++)
		if (line.data[i] != MASK_BYTE)
			return (true);
	return (false);
}

static bool
is_stored_as(const struct realign *r, const uint8_t *text,
    const uint8_t *stored, size_t len)
{
	if (!r->is_masked)
		return (len == 0 || memcmp(text, stored, len) == 0);
	for (size_t i = 0; i < len; i++)
		if (stored[i] != text[i] && stored[i] != MASK_BYTE)
			return (false);
	return (true);
}

/* Return whether the file has a stored line `at` bytes ahead. */
static bool
has_line(struct realign *r, size_t at, struct bk_bytes line)
{
	const struct bk_framing_spec *f = r->source->framing;
	struct bk_bytes next = peek(r, at + line.len + f->delim_len);

	return (next.len > at && next.len >= at + line.len &&
	    is_stored_as(r, next.data + at, line.data, line.len) &&
	    (line.len >= f->max ||
		starts_with(next, at + line.len, f->delim, f->delim_len)));
}

/* Return the distance to the line after the one that is `at` bytes ahead, or 0. */
static size_t
next_line(struct realign *r, size_t at)
{
	const struct bk_framing_spec *f = r->source->framing;
	struct bk_bytes b = peek(r, at + f->max + f->delim_len);
	const uint8_t *end = b.len <= at ?
	    NULL :
	    memmem(b.data + at, b.len - at, f->delim, f->delim_len);

	if (end != NULL)
		return ((size_t)(end - b.data) + f->delim_len);
	return (b.len > at + f->max ? at + f->max : 0);
}

/* Pass the omitted lines before `line`, if the file has that line after them. An edit may
 * have removed some of them. */
static void
pass_omitted(struct realign *r, struct bk_bytes line)
{
	int64_t start = r->offset, end = start + (int64_t)r->slack;
	size_t at = r->slack <= WINDOW_MAX && has_line(r, r->slack, line) ?
	    r->slack :
	    0;

	while (!has_line(r, at, line)) {
		size_t next = r->wasted < WASTED_MAX ? next_line(r, at) : 0;

		if (next == 0 || r->offset + (int64_t)next > end) {
			r->wasted += r->offset + (int64_t)at - start;
			if (r->offset != start)
				bk_buf_consume(&r->window,
				    bk_buf_len(&r->window));
			r->offset = start;
			return;
		}
		if ((at = next) > WINDOW_MAX) {
			advance(r, at);
			at = 0;
		}
	}
	advance(r, at);
}

static bool
on_line(void *arg, struct bk_bytes line)
{
	struct realign *r = arg;
	const struct bk_framing_spec *f = r->source->framing;
	size_t len = line.len;
	struct bk_bytes next;
	bool ended;

	r->stored_end += (int64_t)len;
	if (line.data == NULL && len > 0) {
		r->slack += len;
		return (true);
	}
	r->stored_end += (int64_t)f->delim_len;
	if (r->slack > 0)
		pass_omitted(r, line);
	next = peek(r, len + f->delim_len);
	ended = starts_with(next, len, f->delim, f->delim_len);
	r->entries++;
	if (len > 0 && (!r->is_masked || has_unmasked_byte(line))) {
		r->last.len = 0;
		sample_append(&r->last, line);
	}
	if (!has_line(r, 0, line)) {
		if (r->in_step)
			r->cut_short = next.len <= len &&
			    is_stored_as(r, next.data, line.data, next.len);
		r->in_step = false;
		r->run = 0;
		r->has_series |=
		    mark_is_series((struct bk_bytes){r->kept.data, r->kept.len},
			line);
		return (!r->stops_at_gap);
	}
	advance(r, len + (ended ? f->delim_len : 0));
	r->slack = 0;
	r->matched++;
	r->run++;
	if (r->in_step) {
		r->common = r->offset;
		r->leading = r->matched;
	}
	if (r->in_step && len > 0)
		memcpy(r->kept.data, line.data,
		    r->kept.len = MIN(len, SAMPLE_MAX));
	return (true);
}

/* Return whether the last stored line occurs in the rest of the file. */
static bool
has_last_line(struct realign *r)
{
	struct bk_bytes b;

	while (r->last.len > 0 && (b = peek(r, READ_SIZE)).len >= r->last.len) {
		if (memmem(b.data, b.len, r->last.data, r->last.len) != NULL)
			return (true);
		for (size_t i = 0; r->is_masked && i + r->last.len <= b.len;
		     i++)
			if (is_stored_as(r, b.data + i, r->last.data,
				r->last.len))
				return (true);
		advance(r, b.len - r->last.len + 1);
	}
	return (false);
}

/* Return whether another generation starts like the part that the file has in common
 * with the stored lines. */
static bool
is_header(struct realign *r)
{
	const struct source *s = r->source;
	const struct mark *head = &r->wanted->head;
	struct content *live =
	    s->suspect_is_live ? NULL : content_new(s->path, &s->live);
	bool found = r->common <= s->wanted->header ||
	    (live != NULL && mark_is_prefix(r->file, r->common, live));

	content_free(live);
	for (size_t i = 0; i < s->n && !found; i++) {
		const struct generation *g = s->generations[i];

		found = g != s->wanted && g->p.head.len > 0 &&
		    ((g->p.head.hash == head->hash && r->common <= head->end) ||
			(g->file != NULL &&
			    mark_is_prefix(r->file, r->common, g->file)));
	}
	return (found);
}

/* Return whether the lines that the file has are evidently more than a header. */
static bool
has_records(const struct realign *r)
{
	return (r->has_series ||
	    r->start >= progress_start(r->wanted) + SAMPLE_MAX ||
	    r->leading >= BANNER_MAX);
}

/* Return whether the file is the generation without its end, as after a power cut.
 * Otherwise a program may have emptied it and printed the same banner again. */
static bool
is_shortened(struct realign *r)
{
	const struct progress *p = r->wanted;

	if ((r->common < p->head.end && r->leading == 0) || is_header(r))
		return (false);
	return (has_records(r) ||
	    (r->leading >= CONVINCING && 2 * r->leading >= r->entries));
}

static struct alignment
conclude(struct realign *r)
{
	const struct source *s = r->source;
	const struct progress *p = r->wanted;
	bool same = file_info_is(&r->file->info, p->inode, p->birth);
	/* A file of equal lines matches any other. */
	bool distinct = !mark_is_repeated(&p->head, r->file, r->offset) ||
	    !mark_matches(&p->head, r->file, source_key(s, p));

	/* Lines that are masked completely match all others of their length. */
	if (progress_is_blind(p))
		return ((struct alignment){.result = ALIGN_DIFFERENT});
	if (r->cut_short && !same && !s->suspect_is_live &&
	    (r->common > progress_start(p)) &&
	    file_info_is(&s->live, p->inode, p->birth) &&
	    (r->leading > 1 || has_records(r)) && !is_header(r))
		return ((struct alignment){ALIGN_COPY, content_size(r->file),
		    false});
	/* An edit has removed lines, but kept the last ones. */
	if (distinct && r->matched >= 2 && !r->in_step &&
	    (r->run >= CONVINCING ||
		(r->run > 0 && !same && 2 * r->matched > r->entries)))
		return ((struct alignment){ALIGN_FOUND, r->offset, false});
	if ((distinct || r->common <= p->head.end) && is_shortened(r)) {
		(void)source_skip_hole(s, r->file, &r->common);
		return ((struct alignment){ALIGN_FOUND, r->common,
		    !same && !s->suspect_is_live && !has_records(r)});
	}
	return (
	    (struct alignment){r->run > 0 || has_last_line(r) ? ALIGN_SIMILAR :
								ALIGN_DIFFERENT,
		r->common, false});
}

/* Collect the generation's ledgers, newest first, back to one at whose start the
 * file is unchanged. Set r->start to its offset, unless that is the first line. */
static bool
on_ledger(void *arg, int64_t ledger_id, const struct progress *p)
{
	struct realign *r = arg;
	const struct bk_encrypt_key *key = source_key(r->source, p);

	if (p->id != r->wanted->id)
		return (true);
	XARRAY_GROW(r->ranges, r->nranges);
	r->ranges[r->nranges++] =
	    (struct range){ledger_id, p->offset, p->is_masked, p->has_gaps};
	if (p->offset <= progress_start(p))
		return (false);
	if (p->last.len == 0 || !mark_matches(&p->head, r->file, key) ||
	    !mark_matches(&p->last, r->file, key))
		return (true);
	r->start = p->offset;
	return (false);
}

/* The lines before r->start are not read from the log, so take the last of them from
 * the file. */
static void
keep_previous_line(struct realign *r)
{
	const struct bk_framing_spec *f = r->source->framing;
	struct sample *s = &r->kept;
	const uint8_t *end;

	if (!sample_read(s, r->file, progress_start(r->wanted),
		r->start - (int64_t)f->delim_len))
		s->len = 0;
	while (
	    (end = memmem(s->data, s->len, f->delim, f->delim_len)) != NULL) {
		s->len -= (size_t)(end - s->data) + f->delim_len;
		memmove(s->data, end + f->delim_len, s->len);
	}
}

/* Compare the file with the stored lines. Call release() afterwards. */
static enum bk_status
compare(const struct stored_log *log, struct realign *r)
{
	enum bk_status status = stored_each_ledger(log, on_ledger, r);

	if (r->start == 0)
		(void)source_skip_hole(r->source, r->file, &r->start);
	else
		keep_previous_line(r);
	r->offset = r->common = r->stored_end = r->start;
	r->in_step = true;
	while (status == BK_OK && r->nranges > 0 &&
	    (r->in_step || !r->stops_at_gap)) {
		const struct range *range = &r->ranges[--r->nranges];

		/* A ledger that was started after an earlier change continues here. */
		r->in_step |= range->offset == r->offset;
		r->is_masked = range->is_masked;
		if (range->has_gaps &&
		    !(r->in_step && range->offset == r->offset))
			r->slack +=
			    (size_t)MAX(0, range->offset - r->stored_end);
		r->stored_end = range->offset;
		status = stored_each_line(log, range->ledger_id, on_line, r);
		if (status == BK_ENOLEDGER)
			status = BK_OK;
	}
	return (status);
}

static void
release(struct realign *r)
{
	bk_buf_fini(&r->window);
	free(r->ranges);
}

enum bk_status
realign(const struct stored_log *log, const struct source *source,
    struct alignment *result)
{
	struct realign r = {.source = source,
	    .wanted = &source->wanted->p,
	    .file = source->suspect};
	enum bk_status status = compare(log, &r);

	*result = status == BK_OK ?
	    conclude(&r) :
	    (struct alignment){.result = ALIGN_DIFFERENT};
	release(&r);
	return (status);
}

enum bk_status
realign_copy(const struct stored_log *log, const struct source *source,
    const struct progress *p, bool *is_stored)
{
	struct realign r = {.source = source,
	    .wanted = p,
	    .file = content_new(source->path, &source->live),
	    .stops_at_gap = true};
	enum bk_status status = compare(log, &r);
	int64_t end = r.offset + (int64_t)bk_buf_len(&r.window);
	uint8_t byte;

	/* A damaged file also seems to end early. */
	*is_stored = status == BK_OK && r.cut_short && has_records(&r) &&
	    !progress_is_blind(p) && content_read(r.file, &byte, 1, end) == 0;
	content_free(r.file);
	release(&r);
	return (bk_waiting_can_help(status) ? status : BK_OK);
}
