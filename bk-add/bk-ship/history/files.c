/*
 * files.c - opens the files of an import, and puts them in order.
 *
 * The files stay open while there are enough descriptors, so a rotator can rename, compress
 * or delete them meanwhile.
 */
#include "bk-add/bk-ship/history/history_impl.h"

#include "base/file/access_error.h"
#include "base/file/path.h"
#include "base/xalloc.h"
#include "bk-add/bk-ship/content/progress_mark.h"
#include "bk-add/bk-ship/history/versions.h"
#include "bk-add/writer/loss/loss.h"
#include "config/opt/opt.h"

#include <bsd/stdlib.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <sys/param.h>

/* The most listings to try in a directory that keeps changing. */
#define LISTINGS_MAX 80
#define DIGITS "0123456789"

struct collection {
	struct history *h;
	bool must_repeat;
	/* The number of files that only may be versions, and the path of one. */
	size_t ndoubtful;
	char *doubtful;
};

/* Set the flag, and return whether it was clear. */
static bool
is_first_time(bool *has_happened)
{
	bool is_first = !*has_happened;

	*has_happened = true;
	return (is_first);
}

void
files_clear(struct history *h)
{
	while (h->n > 0)
		content_free(h->files[--h->n].file);
	free(h->files);
	h->files = NULL;
	h->current = 0;
}

void
files_release_buffers(struct generation *g)
{
	content_drop_decoder(g->file);
	content_close_if_scarce(g->file);
}

void
files_examine(struct history *h, struct generation *g)
{
	struct content *c = g->file;
	struct sample start;
	ssize_t n;

	do {
		g->file = NULL;
		generation_attach(h->s, g, c);
	} while (g->blank > 0);
	g->copied = true; /* The last line needs no delimiter. */
	/* Until more is stored, this mark tells the file from others with the same header. */
	if (g->p.last.len == 0 &&
	    (n = content_read(c, start.data, SAMPLE_MAX,
		 progress_start(&g->p))) > 0) {
		start.len = (size_t)n;
		start.end = progress_start(&g->p) + n;
		g->p.last =
		    progress_mark(&g->p, &start, c, source_key(h->s, &g->p));
	}
}

static void
collect(void *arg, const char *path, const struct file_info *info,
    bool is_certain)
{
	struct collection *all = arg;
	struct history *h = all->h;
	struct generation g = {.p = {.key_id = -1, .rotated = true},
	    .named = true};

	if (h->excludes(h->arg, path))
		return;
	if (!is_certain) {
		if (all->ndoubtful++ == 0)
			all->doubtful = xstrdup(path);
		return;
	}
	XARRAY_GROW(h->files, h->n);
	g.file = content_new(path, info);
	all->must_repeat |= content_open(g.file) == -1 && errno == ESTALE;
	content_close_if_scarce(g.file);
	arc4random_buf(&g.p.id, sizeof(g.p.id));
	h->files[h->n++] = g;
}

/* The functions below order the files. Their names are more reliable than their times, which
 * change if a directory is copied. */

static const char *
name_of(const struct generation *g)
{
	return (bk_base_name(g->file->path));
}

/* Compare the names without the suffixes of compressors. An original precedes its
 * copies. */
static int
by_name(const void *left, const void *right)
{
	char a[NAME_MAX + 1], b[NAME_MAX + 1];
	const char *x = name_of(left), *y = name_of(right);
	int order;

	(void)snprintf(a, sizeof(a), "%.*s", (int)names_plain_length(x), x);
	(void)snprintf(b, sizeof(b), "%.*s", (int)names_plain_length(y), y);
	return ((order = strverscmp(a, b)) != 0 ? order : strcmp(x, y));
}

static int
by_name_descending(const void *a, const void *b)
{
	return (by_name(b, a));
}

static int
by_time(const void *left, const void *right)
{
	const struct generation *a = left, *b = right;

	if (a->file->info.mtime != b->file->info.mtime)
		return (a->file->info.mtime < b->file->info.mtime ? -1 : 1);
	return (by_name(a, b));
}

/* Return whether the name continues after its common start with `base` as a date does that
 * begins with the year and the month. */
static bool
has_sortable_date(const char *name, const char *base)
{
	const char *at = name + MIN(strlen(name), names_stem_length(base));

	at += strcspn(at, DIGITS);
	if (strncmp(at, "20", 2) != 0 || strspn(at, DIGITS) < 4)
		return (false);
	at += 4 + names_is_separator(at[4]);
	return (*at == '0' || *at == '1');
}

/* Return whether `b`, which has a higher number than `a`, seems to have been written
 * later. */
static bool
counts_upwards(const struct content *a, const struct content *b)
{
	return (b->info.mtime - BK_SECOND >= a->info.mtime &&
	    (content_is_compressed(a) || !content_is_compressed(b)));
}

/* Return the name that the rotator knows. For a link, that is usually its target's. */
static const char *
rotated_name(const struct history *h)
{
	const char *own = bk_base_name(h->s->path);
	const char *target =
	    h->s->target != NULL ? bk_base_name(h->s->target) : own;

	return (h->n > 0 &&
		    names_relation(name_of(h->files), target) >
			names_relation(name_of(h->files), own) ?
		target :
		own);
}

/* Order the files, which are sorted by name, from the oldest to the newest. Dates in all names
 * decide first. If all names have a number, the highest is the oldest, unless the modification
 * times rise with the numbers. In all other cases, those times decide. */
static void
put_in_order(struct history *h)
{
	const char *base = rotated_name(h);
	const char *const bases[2] = {base, base};
	bool numbered = true, dated = true, upwards = true;

	for (size_t i = 0; i < h->n; i++) {
		const char *name = name_of(&h->files[i]);

		numbered &= names_counter(name, base) >= 0;
		dated &= has_sortable_date(name, base) &&
		    names_shape(name, bases) ==
			names_shape(name_of(h->files), bases);
		upwards &= i == 0 ||
		    counts_upwards(h->files[i - 1].file, h->files[i].file);
	}
	if (!dated && numbered && upwards && h->n > 1 &&
	    is_first_time(&h->has_warned_of_order))
		bk_log(BK_LOG_WARNING,
		    "%s: storing the lowest number first, because the modification times of the older files rise with their numbers",
		    h->s->path);
	if (!dated)
		qsort(h->files, h->n, sizeof(*h->files),
		    numbered && !upwards ? by_name_descending : by_time);
}

/* The functions below leave out the files that have nothing to store. */

/* Return whether `c` is a compressed form of `original`, which may still be incomplete. */
static bool
is_compressed_form(struct content *c, struct content *original)
{
	const char *a = bk_base_name(c->path),
		   *b = bk_base_name(original->path);
	size_t len = names_plain_length(a);
	bool result;

	if (a[len] == '\0' || len != names_plain_length(b) ||
	    strncmp(a, b, len) != 0)
		return (false);
	if (content_is_undecodable(c))
		return (b[len] == '\0');
	result = !mark_differs(c, original, SAMPLE_MAX) &&
	    mark_is_prefix(c, content_size(c), original);
	content_drop_decoder(original);
	content_close_if_scarce(original);
	return (result);
}

/* Return whether a common prefix is enough evidence that `g` is a copy of `own`. */
static bool
may_be_copy(const struct generation *g, const struct generation *own)
{
	struct content *c = g->file;
	bool has_same_time =
	    content_is_compressed(c) && has_time(&c->info, own->p.mtime);
	bool is_kept_original = has_same_time &&
	    own->p.birth <= c->info.birth &&
	    names_is_compressed(name_of(g), name_of(own));
	/* A truncation after the copy would have modified the live file. */
	bool is_newer = c->info.mtime > own->p.mtime;

	if (own->live ? is_newer || is_kept_original : has_same_time)
		return (true);
	return (g->p.last.len > 0 &&
	    g->p.last.end - progress_start(&g->p) >= SAMPLE_MAX &&
	    !mark_is_repeated(&g->p.head, c, g->p.last.end));
}

static bool
is_copy_of_generation(const struct source *s, struct generation *g)
{
	for (size_t i = 0; i < s->n; i++) {
		struct generation *own = s->generations[i];
		bool is_copy;

		if (own->file == NULL || progress_heads_differ(&own->p, &g->p))
			continue;
		is_copy = may_be_copy(g, own) &&
		    !mark_differs(g->file, own->file, SAMPLE_MAX) &&
		    mark_is_prefix(g->file, content_size(g->file), own->file);
		files_release_buffers(own);
		if (is_copy)
			return (true);
	}
	return (false);
}

static bool
reject(struct history *h, const struct content *c, const char *why)
{
	if (!match_is_stored(h, &c->info))
		omissions_add(h, c, why);
	return (false);
}

/* `previous` is the last file that was accepted, or NULL. */
static bool
accept_file(struct history *h, struct generation *g, struct content *previous)
{
	struct content *c = g->file;
	uint8_t byte;

	if (content_read(c, &byte, 1, 0) == -1 && errno != EBADMSG)
		return (reject(h, c, bk_access_error(c->path, errno)));
	if (previous != NULL && is_compressed_form(c, previous))
		return (false);
	if (c->encoding == ENCODING_UNSUPPORTED)
		return (reject(h, c,
		    "it is compressed in a format other than gzip, zstd, xz or bzip2"));
	files_examine(h, g);
	if (g->undecodable)
		return (reject(h, c,
		    "it is corrupt or incomplete, or needs too much memory"));
	return (g->p.head.len > 0 && !is_copy_of_generation(h->s, g));
}

static void
select_files(struct history *h)
{
	size_t n = 0;

	qsort(h->files, h->n, sizeof(*h->files), by_name);
	for (size_t i = 0; i < h->n; i++) {
		struct generation g = h->files[i];

		if (accept_file(h, &g, n > 0 ? h->files[n - 1].file : NULL)) {
			files_release_buffers(&g);
			h->files[n++] = g;
		} else {
			content_free(g.file);
		}
	}
	h->n = n;
	put_in_order(h);
}

bool
files_list(struct history *h)
{
	struct collection all = {.h = h};
	bool is_imported = h->s->horizon.past.is_imported, is_incomplete;
	enum listing listing;

	files_clear(h);
	listing = versions_each_older(h->s, collect, &all);
	if (all.must_repeat)
		listing = LISTING_CHANGED;
	is_incomplete =
	    listing != LISTING_COMPLETE && (h->n > 0 || !is_imported);
	all.must_repeat = is_incomplete && listing == LISTING_CHANGED &&
	    ++h->listings < LISTINGS_MAX;
	if (!all.must_repeat && all.doubtful != NULL && !is_imported &&
	    is_first_time(&h->has_warned_of_doubtful)) {
		h->s->modified = true;
		bk_log(BK_LOG_WARNING,
		    "%s: leaving out %zu older file%s that may belong to another program, such as %s; to store one, run 'bk-ship LOG FILE'",
		    h->s->path, all.ndoubtful, all.ndoubtful == 1 ? "" : "s",
		    all.doubtful);
	}
	free(all.doubtful);
	if (all.must_repeat)
		return (false);
	if (all.ndoubtful > 0 || listing == LISTING_COMPLETE || !is_imported)
		versions_note_left_out(h->s, all.ndoubtful > 0);
	h->listings = 0;
	h->has_gap = listing != LISTING_COMPLETE;
	h->omissions.has_any = false;
	h->omissions.may_be_transient = listing == LISTING_CHANGED;
	if (is_incomplete)
		omissions_note(h, NULL, "could not list all older files");
	if (is_incomplete && is_first_time(&h->has_warned_of_listing))
		loss_warn("%s: cannot list all older files; trying again later",
		    h->s->path);
	if (h->n > 0)
		select_files(h);
	return (true);
}
