/* generation.c - keeps the marks of a generation in step with its file. */
#include "bk-add/bk-ship/source/source_impl.h"

#include "base/os/clock.h"
#include "base/xalloc.h"
#include "bk-add/bk-ship/content/holes.h"
#include "bk-add/bk-ship/content/progress_mark.h"

#include <assert.h>
#include <bsd/stdlib.h>
#include <errno.h>
#include <sys/param.h>

/* A compressed generation of at most this size is always compared by content. */
#define COMPARED_SIZE (256 << 10)
/* Fewer NUL bytes at the end of a file are data, if the delimiter contains that byte. */
#define UNUSED_MIN 64

static int64_t
current_key_id(const struct source *s)
{
	return (s->keyring != NULL ? (int64_t)s->keyring->keys[0].id : -1);
}

const struct bk_encrypt_key *
progress_key(const struct bk_keyring *keyring, const struct progress *p)
{
	for (size_t i = 0; keyring != NULL && i < keyring->nkeys; i++)
		if (keyring->keys[i].id == p->key_id)
			return (&keyring->keys[i]);
	return (NULL);
}

const struct bk_encrypt_key *
source_key(const struct source *s, const struct progress *p)
{
	return (progress_key(s->keyring, p));
}

struct generation *
generation_insert(struct source *s, size_t at)
{
	struct generation *g = xcalloc(1, sizeof(*g));

	assert(at <= s->n);
	XARRAY_GROW(s->generations, s->n);
	for (size_t i = s->n++; i > at; i--)
		s->generations[i] = s->generations[i - 1];
	s->generations[at] = g;
	g->fresh = true;
	arc4random_buf(&g->p.id, sizeof(g->p.id));
	g->p.key_id = current_key_id(s);
	g->p.delim_len = (int64_t)s->framing->delim_len;
	return (g);
}

void
generation_remove(struct source *s, size_t at)
{
	assert(at < s->n);
	content_free(s->generations[at]->file);
	free(s->generations[at]);
	for (s->n--; at < s->n; at++)
		s->generations[at] = s->generations[at + 1];
}

void
generation_rest(struct generation *g)
{
	/* Decompression would have to start again from the beginning. */
	if (g->file != NULL && g->named &&
	    !((g->busy || g->blank > 0) && content_is_compressed(g->file)))
		content_close_if_scarce(g->file);
}

/* Return whether `c` is evidently a compressed form of the completely stored `p`.
 * The time of `p` says nothing about lines that were stored after it was taken. */
static bool
is_finished(const struct progress *p, struct content *c)
{
	uint8_t end[2];

	return (content_is_compressed(c) && c->info.mtime == p->mtime &&
	    p->seen.end > 0 && !progress_has_unread(p) &&
	    p->offset <= p->seen.end &&
	    (p->seen.end > COMPARED_SIZE ||
		content_read(c, end, sizeof(end), p->seen.end - 1) == 1));
}

/* Return whether another generation was last written in the same tick as `p`. */
static bool
shares_time(const struct source *s, const struct progress *p)
{
	GENERATIONS_FOREACH(g, s)
		if (g->p.id != p->id && g->p.mtime == p->mtime)
			return (true);
	return (false);
}

bool
generation_matches(const struct source *s, const struct progress *p,
    struct content *c)
{
	const struct bk_encrypt_key *key = source_key(s, p);
	struct sample end;

	if (content_open(c) == -1 || c->encoding == ENCODING_UNSUPPORTED)
		return (false);
	/* Without the marks' key, only the inode can identify the file. */
	if (key == NULL && p->key_id != -1)
		return (file_info_is(&c->info, p->inode, p->birth) &&
		    content_size(c) >= p->offset);
	if (progress_is_blind(p))
		return (is_finished(p, c) ||
		    (file_info_is(&c->info, p->inode, p->birth) &&
			content_size(c) >=
			    MAX(p->offset, p->seen.len > 0 ? p->seen.end : 0)));
	if (!mark_matches(&p->head, c, key))
		return (false);
	/* Small generations can follow each other within one tick of the clock. */
	return ((p->seen.end > COMPARED_SIZE && is_finished(p, c) &&
		    !shares_time(s, p)) ||
	    (mark_matches(&p->last, c, key) &&
		sample_read(&end, c, MAX(0, p->offset - 1), p->offset)));
}

bool
generation_matches_seen(const struct source *s, const struct progress *p,
    struct content *c)
{
	return (generation_matches(s, p, c) &&
	    mark_matches(&p->seen, c, source_key(s, p)));
}

bool
generation_is_uniform(const struct progress *p, struct content *c)
{
	return (mark_is_repeated(&p->head, c, p->offset));
}

/* Different masks give the same line different hashes. */
static bool
may_share_head(const struct progress *a, const struct progress *b)
{
	return (a->head.blind != b->head.blind && a->head.len == b->head.len);
}

bool
generation_has_header(const struct source *s, const struct generation *g)
{
	GENERATIONS_FOREACH(other, s)
		if (other != g &&
		    (other->p.head.hash == g->p.head.hash ||
			may_share_head(&other->p, &g->p)))
			return (true);
	return (false);
}

bool
source_verify(struct source *s, struct generation *g)
{
	const struct bk_encrypt_key *key = source_key(s, &g->p);
	bool valid = content_is_compressed(g->file) ||
	    (mark_matches(&g->p.head, g->file, key) &&
		mark_matches(g->p.seen.len > 0 ? &g->p.seen : &g->p.last,
		    g->file, key) &&
		(!mark_is_blind(&g->p.seen) ||
		    mark_matches(&g->p.last, g->file, key)));

	s->rescan |= !valid;
	return (valid);
}

static bool
has_nul_delimiter(const struct source *s)
{
	return (memchr(s->framing->delim, '\0', s->framing->delim_len) != NULL);
}

bool
source_skip_hole(const struct source *s, struct content *c, int64_t *offset)
{
	return (has_nul_delimiter(s) || content_skip_hole(c, offset));
}

/* Mark the first line of the file, whose data ends at `size`. Leave the mark empty
 * if the line is unfinished and too short to identify the file. */
static struct mark
mark_head(const struct source *s, struct generation *g, int64_t size)
{
	const struct bk_framing_spec *framing = s->framing;
	int64_t start = g->blank;
	struct sample head;
	const uint8_t *end;
	ssize_t n;

	g->unfinished = 0;
	g->blank = source_skip_hole(s, g->file, &start) ? 0 : start;
	if (g->blank > 0 || start >= size)
		return ((struct mark){0});
	n = content_read(g->file, head.data,
	    (size_t)MIN(SAMPLE_MAX, size - start), start);
	g->undecodable = n == -1 && errno == EBADMSG;
	if (n <= 0)
		return ((struct mark){0});
	end = memmem(head.data, (size_t)n, framing->delim, framing->delim_len);
	if (end == NULL && n < SAMPLE_MAX && g->live &&
	    !content_is_compressed(g->file)) {
		g->unfinished = n;
		return ((struct mark){0});
	}
	head.len = end != NULL ?
	    (size_t)(end - head.data) + framing->delim_len :
	    (size_t)n;
	head.end = start + (int64_t)head.len;
	return (
	    progress_mark_head(&g->p, &head, g->file, source_key(s, &g->p)));
}

static size_t
count_final_nuls(const void *data, size_t len)
{
	size_t n = 0;

	while (n < len && ((const uint8_t *)data)[len - n - 1] == '\0')
		n++;
	return (n);
}

/* Return how many NUL bytes after the sample would complete its last delimiter. */
static int64_t
delimiter_rest(const struct bk_framing_spec *f, const struct sample *end)
{
	size_t needed = count_final_nuls(f->delim, f->delim_len);
	size_t present = count_final_nuls(end->data, end->len);
	size_t prefix = f->delim_len - needed, len = end->len - present;

	return (present < needed && len > 0 && len >= prefix &&
		    memcmp(end->data + len - prefix, f->delim, prefix) == 0 ?
		(int64_t)(needed - present) :
		0);
}

/* Move `end`, a sample of the file's last bytes, before any space that the application has
 * reserved for later lines. Return false if the file is too short. */
static bool
omit_unused(const struct source *s, struct generation *g, struct sample *end)
{
	const struct progress *p = &g->p;
	struct sample longer;
	int64_t rest;

	if (count_final_nuls(end->data, end->len) >=
		(has_nul_delimiter(s) ? UNUSED_MIN : 1) &&
	    !sample_read(end, g->file, 0,
		content_used_end(g->file,
		    p->seen.len > 0 ? p->seen.end : p->offset)))
		return (false);
	rest = delimiter_rest(s->framing, end);
	if (rest > 0 && end->end + rest <= g->file->info.size &&
	    sample_read(&longer, g->file, 0, end->end + rest))
		*end = longer;
	return (true);
}

/* Mark the end of the file, and its first line if that is new. Return false if
 * the file has lost the content that was seen before. */
static bool
mark_growth(struct source *s, struct generation *g)
{
	struct progress *p = &g->p;
	struct mark head = p->head, seen = {.end = SIZE_UNKNOWN};
	struct sample end;

	(void)content_open(g->file);
	g->marked_size = g->file->info.size;
	if (!content_is_compressed(g->file))
		seen.end = content_data_end(g->file,
		    p->seen.len > 0 ? p->seen.end : 0);
	if (head.len == 0)
		head = mark_head(s, g, seen.end);

	/* Verify afterwards, so that the new marks cannot be those of a file
	 * that was just truncated and written again. */
	if (!content_is_compressed(g->file)) {
		if (!sample_read(&end, g->file, 0, seen.end) ||
		    !omit_unused(s, g, &end))
			return (false);
		/* The search for the first line must not pass the unused space. */
		if (progress_is_empty(p) &&
		    (MAX(head.end, g->blank) > end.end || end.end > seen.end)) {
			g->blank = 0;
			head = end.end > 0 ? mark_head(s, g, end.end) :
					     (struct mark){0};
		}
		seen = progress_mark(p, &end, g->file, source_key(s, p));
	}
	if (!source_verify(s, g))
		return (false);
	if (progress_is_empty(p) && head.len > 0) {
		p->head = head;
		p->offset = MAX(p->offset, progress_start(p));
		/* A rotated file that was empty stays in the position, because the horizon
		 * may have passed it. */
		g->started = progress_has_stored(p) || (g->started && !g->live);
	}
	p->seen = p->head.len > 0 ? seen : (struct mark){0};
	p->mtime = g->file->info.mtime;
	return (true);
}

/* Return the monotonic time that corresponds to a file time in the past. */
static int64_t
monotonic_time(int64_t time)
{
	return (bk_clock_now() - MAX(0, bk_wall_ms() * BK_MS - time));
}

bool
generation_update(struct source *s, struct generation *g)
{
	struct content *c = g->file;
	struct file_info before = c->info;
	struct progress old = g->p;
	bool had_head = !progress_is_empty(&g->p), changed;

	if (content_stat(c) == -1 || c->info.nlinks != before.nlinks)
		return (false);
	changed = c->info.mtime != g->p.mtime || c->info.size != before.size;
	if (!changed && g->blank == 0 &&
	    (c->info.size == g->p.seen.end || content_is_compressed(c) ||
		(!had_head && c->info.size == (g->live ? g->marked_size : 0))))
		return (true);
	if (content_open(c) == -1 && errno != ESTALE) {
		source_cannot_read(s, c->path);
		return (true);
	}
	if (changed)
		g->changed = bk_clock_now();
	if (!mark_growth(s, g))
		return (false);
	/* A file that was copied, truncated and given the same header again only seems
	 * to have grown. That may have happened until the moment at which it was read. */
	if (g->live && had_head)
		watch_read_events(s->watch);
	if (g->live && had_head && s->rescan) {
		g->p = old;
		return (false);
	}
	/* The file system's clock may be slow, so its time does not date a witnessed write. */
	if (changed || g->p.seen.end != old.seen.end) {
		g->written = g->p.mtime < old.mtime ?
		    monotonic_time(g->p.mtime) :
		    bk_clock_now();
		g->dormant = false;
	}
	if (!changed && progress_is_empty(&g->p))
		return (true);
	/* The earlier content of a file without marks may have been copied away
	 * unnoticed. */
	s->horizon.pending |= g->live && !had_head;
	return (had_head || !g->live);
}

bool
generation_has_outgrown(const struct generation *g, struct content *c)
{
	const struct content *own = g->file;
	int64_t size;

	if (own == NULL || own->info.nlinks != 0 ||
	    c->info.mtime < own->info.birth || c->info.mtime >= own->info.mtime)
		return (false);
	size = content_size(c);
	return (size > 0 && size < own->info.size &&
	    mark_is_prefix(c, size, g->file));
}

/* Mark the end of the compressed file of `g` if all of it is stored. */
static void
mark_if_finished(struct source *s, struct generation *g)
{
	struct progress *p = &g->p;
	int64_t end = p->offset + (p->before_delim ? p->delim_len : 0);
	struct sample last;
	uint8_t next;

	if (content_read(g->file, &next, 1, end) != 0 ||
	    !sample_read(&last, g->file, 0, content_size(g->file)))
		return;
	p->seen = progress_mark(p, &last, g->file, source_key(s, p));
	s->modified = true;
}

void
generation_attach(struct source *s, struct generation *g, struct content *c)
{
	struct progress *p = &g->p;
	bool finished = is_finished(p, c);
	struct sample last;

	content_free(g->file);
	g->file = c;
	g->copied = p->inode != 0 && !g->live &&
	    !file_info_is(&c->info, p->inode, p->birth);
	g->lost = g->replaced = false;
	g->suspects = 0;
	g->scanned = g->header = g->hole_end = 0;
	g->changed = monotonic_time(c->info.ctime);
	g->written = monotonic_time(c->info.mtime);
	g->dormant &= g->live && c->info.mtime == p->mtime;
	g->deleted = 0;
	p->inode = c->info.inode;
	p->birth = c->info.birth;
	p->delim_len = (int64_t)s->framing->delim_len;
	if (p->key_id != current_key_id(s))
		p->head = p->last = (struct mark){0};
	else if (finished)
		return;
	p->key_id = current_key_id(s);
	p->seen = (struct mark){0};
	(void)mark_growth(s, g);
	if (content_is_compressed(c) && progress_has_stored(p))
		mark_if_finished(s, g);
	if (p->last.len == 0 && progress_has_stored(p) &&
	    sample_read(&last, c, progress_start(p), p->offset))
		progress_mark_last(p, &last, c, source_key(s, p));
}

const struct generation *
source_pinned_generation(const struct source *s)
{
	const char *own = path_name(s->path), *name;

	for (size_t i = 0; i < s->n && s->group != NULL; i++) {
		const struct generation *g = s->generations[i];

		if (g->file == NULL)
			continue;
		name = generation_name(g);
		/* The original stays open for a while after the compressor has deleted it. */
		if (g->named ?
			names_is_compressed(name, own) :
			g->file->info.nlinks == 0 && strcmp(name, own) == 0)
			return (g);
	}
	return (NULL);
}

bool
generation_may_precede_gap(const struct source *s, const struct generation *g)
{
	return (s->group != NULL && s->n >= POSITION_GENERATIONS &&
	    g == s->generations[0] &&
	    s->generations[POSITION_GENERATIONS - 1]->started);
}
