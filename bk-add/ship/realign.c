/*
 * realign.c - finds the first line of a changed file that the log does not have.
 *
 * The search goes back through the generation's ledgers to one at whose start
 * the file is unchanged. From there it reads the entries in order, and passes
 * each line of the file that equals the next entry or a later one. A line is thus
 * skipped only if the log has it.
 */
#include "bk-add/ship/realign.h"

#include "base/array.h"
#include "client/name/named_log.h"

#include <stdlib.h>
#include <sys/param.h>

#define READ_SIZE 131072
/* This many consecutive equal lines are not a coincidence or a header. */
#define CONVINCING 32

/* A ledger of the generation, and the file offset of its first entry. */
struct range {
	int64_t ledger_id, offset;
};

struct realign {
	struct bk_runtime *s;
	const struct options *o;
	const struct source *source;
	struct content *file;
	int64_t own_ledger, own_entry;

	struct range *ranges; /* Newest first. */
	size_t nranges;

	/* The bytes of the file from `offset` on. All earlier lines are stored. */
	struct bk_buf window;
	int64_t start, offset;
	/* `common` is the end of the lines that the file has without a gap. The
	 * comparison is `in_step` until it meets a gap. */
	int64_t common;
	bool in_step;
	/* True if the file ends with the start of the first differing entry. */
	bool cut_short;
	/* The numbers of entries that were read, that the file has, that it has
	 * before `common`, and that it has since the last gap. */
	int64_t entries, matched, leading, run;
	/* The end of the last nonempty entry. */
	struct sample last;
};

/* Return at least `len` bytes of the file at r->offset, or all that are left. */
static struct bk_bytes
peek(struct realign *r, size_t len)
{
	struct bk_buf *b = &r->window;
	uint8_t *to;
	ssize_t n = 1;

	while (bk_buf_len(b) < len && n > 0 &&
	    (to = bk_buf_reserve(b, READ_SIZE)) != NULL &&
	    (n = content_read(r->file, to, READ_SIZE,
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
on_entry(void *arg, const struct bk_read_entry *entry)
{
	struct realign *r = arg;
	const struct bk_framing_spec *f = r->source->framing;
	size_t len = entry->payload.len;
	struct bk_bytes next = peek(r, len + f->delim_len);
	bool ended = starts_with(next, len, f->delim, f->delim_len);

	r->entries++;
	if (len > 0) {
		r->last.len = 0;
		sample_append(&r->last, entry->payload);
	}
	if (!starts_with(next, 0, entry->payload.data, len) ||
	    (!ended && len < f->max)) {
		if (r->in_step)
			r->cut_short =
			    starts_with(entry->payload, 0, next.data, next.len);
		r->in_step = false;
		r->run = 0;
		return (true);
	}
	advance(r, len + (ended ? f->delim_len : 0));
	r->matched++;
	r->run++;
	if (r->in_step) {
		r->common = r->offset;
		r->leading = r->matched;
	}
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
		advance(r, b.len - r->last.len + 1);
	}
	return (false);
}

/* Use the other generations to judge the start that the file has in common with
 * the stored lines. Return 1 if it is peculiar to this generation, -1 if it is
 * only a header, and 0 if that is unknown. */
static int
judge_start(struct realign *r)
{
	const struct source *s = r->source;
	const struct mark *head = &s->wanted->p.head;
	struct content *live =
	    s->suspect_is_live ? NULL : content_new(s->path, &s->live);
	bool is_header = r->common <= s->wanted->header ||
	    (live != NULL && mark_is_prefix(r->file, r->common, live));
	int verdict = live != NULL && mark_differs(r->file, live, r->common);

	content_free(live);
	if (is_header)
		return (-1);
	for (size_t i = 0; i < s->n; i++) {
		const struct generation *g = s->generations[i];
		bool has_same_head = g->p.head.hash == head->hash;

		if (g == s->wanted || g->p.head.len == 0)
			continue;
		if ((has_same_head && r->common <= head->end) ||
		    (g->file != NULL &&
			mark_is_prefix(r->file, r->common, g->file)))
			return (-1);
		if (!has_same_head ||
		    (g->file != NULL &&
			mark_differs(r->file, g->file, r->common)))
			verdict = 1;
	}
	return (verdict);
}

/* Return whether the file is the generation without its end, as after a power
 * cut. */
static bool
is_shortened(struct realign *r, bool same)
{
	const struct progress *p = &r->source->wanted->p;
	int verdict;

	if (r->common < p->head.end && r->leading == 0)
		return (false);
	if ((verdict = judge_start(r)) != 0)
		return (verdict > 0);
	return (r->start >= progress_start(p) + SAMPLE_MAX ||
	    r->leading >= CONVINCING ||
	    (r->common > p->head.end &&
		(same || 2 * r->leading >= r->entries)));
}

static struct alignment
conclude(struct realign *r)
{
	const struct source *s = r->source;
	const struct progress *p = &s->wanted->p;
	bool same = file_info_is(&r->file->info, p->inode, p->birth);
	/* A file of equal lines matches any other. */
	bool distinct = !mark_is_repeated(&p->head, r->file, r->offset) ||
	    !mark_matches(&p->head, r->file, source_key(s, p));

	if (r->cut_short && !same && !s->suspect_is_live &&
	    (r->common > progress_start(p)) &&
	    file_info_is(&s->live, p->inode, p->birth))
		return ((struct alignment){ALIGN_COPY, content_size(r->file)});
	/* An edit has removed lines, but kept the last ones. */
	if (distinct && r->matched >= 2 && !r->in_step &&
	    (r->run >= CONVINCING ||
		(r->run > 0 && !same && 2 * r->matched > r->entries)))
		return ((struct alignment){ALIGN_FOUND, r->offset});
	if ((distinct || r->common <= p->head.end) && is_shortened(r, same))
		return ((struct alignment){ALIGN_FOUND,
		    source_skip_hole(s, r->file, r->common)});
	return (
	    (struct alignment){r->run > 0 || has_last_line(r) ? ALIGN_SIMILAR :
								ALIGN_DIFFERENT,
		r->common});
}

/* Compare the entries of one ledger with the file. */
static enum bk_status
compare(struct realign *r, const struct range *range)
{
	struct bk_read_options options = {0};
	struct bk_reader *reader;
	enum bk_status status = bk_reader_open(&r->s->client, range->ledger_id,
	    &r->o->params.password, &reader);
	int64_t last;

	/* A ledger that was started after an earlier change continues here. */
	r->in_step |= range->offset == r->offset;
	if (status != BK_OK)
		return (status);
	last = bk_reader_lac(reader);
	if (!bk_reader_closed(reader) && range->ledger_id == r->own_ledger) {
		options.unconfirmed = true;
		last = r->own_entry;
	}
	if (bk_ledger_meta_custom(bk_reader_meta(reader), BK_ENCRYPT_MARK) !=
	    NULL)
		options.keyring = r->o->params.keyring;
	if (last >= 0)
		status = bk_reader_scan(reader, 0, last, &options, on_entry, r);
	bk_reader_free(reader);
	return (status);
}

/* Collect the generation's ledgers, newest first, back to one at whose start
 * the file is unchanged. Set r->start to its offset, unless that is the first
 * line. */
static enum bk_status
collect(struct realign *r, struct bk_named_log_reader *log)
{
	struct bk_named_log_ledger at = {.position = UINT64_MAX};
	struct bk_ledger_meta m;
	enum bk_status status;
	struct progress p;
	bool has_start;

	while ((status = bk_named_log_reader_previous(log, &at)) == BK_OK) {
		status = bk_ledger_read(&r->s->tree, at.ledger_id, BK_NO_WATCH,
		    &m, NULL);
		has_start = status == BK_OK && position_get_start(&m, &p);
		bk_ledger_meta_fini(&m);
		if (status != BK_OK && status != BK_ENOLEDGER)
			break;
		if (!has_start || p.id != r->source->wanted->p.id)
			continue;
		if (BK_ARRAY_GROW(r->ranges, r->nranges) == -1)
			return (BK_ENOMEM);
		r->ranges[r->nranges++] =
		    (struct range){at.ledger_id, p.offset};
		if (p.offset <= progress_start(&p))
			break;
		if (p.last.len > 0 &&
		    mark_matches(&p.head, r->file, source_key(r->source, &p)) &&
		    mark_matches(&p.last, r->file, source_key(r->source, &p))) {
			r->start = p.offset;
			break;
		}
	}
	return (status == BK_ENOENTRY ? BK_OK : status);
}

enum bk_status
realign(struct bk_runtime *s, const struct options *o,
    const struct source *source, int64_t ledger_id, int64_t entry_id,
    struct alignment *result)
{
	struct realign r = {.s = s,
	    .o = o,
	    .source = source,
	    .file = source->suspect,
	    .own_ledger = ledger_id,
	    .own_entry = entry_id,
	    .in_step = true};
	struct bk_named_log_reader *log;
	enum bk_status status =
	    bk_named_log_reader_open(&s->client, o->target, &log);

	if (status == BK_OK)
		status = collect(&r, log);
	bk_named_log_reader_free(log);
	if (status == BK_OK && r.start == 0)
		r.start = source_skip_hole(source, r.file, 0);
	r.offset = r.common = r.start;
	while (status == BK_OK && r.nranges > 0)
		if ((status = compare(&r, &r.ranges[--r.nranges])) ==
		    BK_ENOLEDGER)
			status = BK_OK;
	*result = status == BK_OK ? conclude(&r) :
				    (struct alignment){ALIGN_DIFFERENT, 0};
	bk_buf_fini(&r.window);
	free(r.ranges);
	return (status);
}
