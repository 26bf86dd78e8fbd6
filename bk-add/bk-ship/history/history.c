/* history.c - hands out the files of an import in turn, and completes it. */
#include "bk-add/bk-ship/history/history_impl.h"

#include "base/xalloc.h"
#include "bk-add/bk-ship/content/holes.h"
#include "bk-add/bk-ship/content/preview.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

struct history *
history_new(struct source *s, bool (*excludes)(void *arg, const char *path),
    void *arg)
{
	struct history *h = xmalloc(sizeof(*h));

	*h = (struct history){.s = s, .excludes = excludes, .arg = arg};
	return (h);
}

static void
release_files(struct history *h)
{
	files_clear(h);
	free(h->known);
	h->known = NULL;
	h->nknown = 0;
	free(h->omissions.error);
	h->omissions.error = NULL;
}

void
history_free(struct history *h)
{
	if (h == NULL)
		return;
	release_files(h);
	free(h->records);
	free(h->imported);
	free(h->omissions.warned);
	free(h);
}

void
history_reset(struct history *h)
{
	release_files(h);
	free(h->records);
	*h = (struct history){.s = h->s,
	    .excludes = h->excludes,
	    .arg = h->arg,
	    .imported = h->imported,
	    .nimported = h->nimported,
	    .omissions = {.warned = h->omissions.warned,
		.nwarned = h->omissions.nwarned},
	    .state = h->s->single ? FINISHED : SEARCHING,
	    .first_page = 1,
	    .npages = 1};
	position_key(h->s->path, h->key);
}

/* Let the source track an uncompressed file, which may still be written or be
 * compressed. */
static void
hand_over(struct history *h, struct generation *imported)
{
	struct source *s = h->s;
	struct generation *g;

	if (content_is_compressed(imported->file) || s->n >= TRACKED_MAX)
		return;
	if ((content_stat(imported->file) == -1 ||
		imported->file->info.nlinks == 0) &&
	    match_in_source(h, &imported->p))
		return;
	for (size_t i = 0; i < s->n; i++)
		if (s->generations[i]->p.id == imported->p.id ||
		    file_info_is(&imported->file->info,
			s->generations[i]->p.inode, s->generations[i]->p.birth))
			return;
	g = generation_insert(s, 0);
	*g = *imported;
	imported->file = NULL;
	g->copied = false;
	g->started = true;
	source_request_scan(s);
}

static void
complete(struct history *h)
{
	struct past *past = &h->s->horizon.past;

	if (!past->is_imported) {
		past->oldest = past->first_run;
		for (size_t i = h->n; i-- > 0;) {
			copies_remember(h, &h->files[i].p);
			hand_over(h, &h->files[i]);
		}
	}
	past->is_imported = true;
	for (size_t i = 0; i < h->n; i++)
		past->oldest = MIN(past->oldest, h->files[i].p.mtime);
	record_completion(h);
	h->s->modified |= h->n > 0;
}

/* Keep the progress of the files for a later listing. */
static void
remember_files(struct history *h)
{
	for (size_t i = 0; i <= h->current && i < h->n; i++)
		match_add_known(h,
		    &(struct known){.p = h->files[i].p,
			.is_own = true,
			.is_imported = true});
}

void
history_relist(struct history *h)
{
	remember_files(h);
	h->state = LISTING;
}

void
history_retry(struct history *h)
{
	const struct source *s = h->s;

	assert(h->state == FINISHED && h->omissions.is_retry_due);
	h->omissions.is_retry_due = false;
	for (size_t i = 0; i < s->n; i++) {
		assert(!s->generations[i]->busy);
		match_add_known(h,
		    &(struct known){.p = s->generations[i]->p, .is_own = true});
	}
	h->state = LISTING;
}

/* End the import, but keep its progress if a retry may follow. */
static void
finish(struct history *h)
{
	if (!h->has_gap)
		complete(h);
	if (!h->omissions.has_any)
		release_files(h);
	else {
		remember_files(h);
		files_clear(h);
	}
	h->state = FINISHED;
}

bool
history_current(struct history *h, struct generation **g)
{
	struct generation *file;

	*g = NULL;
	if (h->state == LISTING && files_list(h)) {
		match_files(h);
		h->state = READING;
	}
	if (h->state != READING)
		return (h->state == FINISHED);
	if (h->current == h->n) {
		finish(h);
		return (true);
	}
	file = &h->files[h->current];
	/* A file that had to be closed may have been renamed. */
	if (!file->busy && progress_left(&file->p) > 0 &&
	    (content_open(file->file) == -1 || !source_verify(h->s, file))) {
		history_relist(h);
		return (false);
	}
	*g = file;
	return (true);
}

void
history_advance(struct history *h)
{
	struct generation *g = &h->files[h->current++];

	if (progress_left(&g->p) > 0) {
		omissions_note(h, g->file->path,
		    h->s->warned != 0 ? strerror(h->s->warned) :
					"it cannot be read");
		h->omissions.may_be_transient = true;
	}
	if (h->nrecords > 0 && h->records[h->nrecords - 1].id == g->p.id)
		record_progress(h, &g->p);
	if (h->current < h->n)
		content_close(g->file);
}

bool
history_is_finished(const struct history *h)
{
	return (h->state == FINISHED);
}

int64_t
history_unstored(struct history *h, bool exact)
{
	int64_t total = 0;

	for (size_t i = h->current; i < h->n && h->state == READING; i++) {
		struct generation *g = &h->files[i];
		struct progress p = g->p;

		if (!exact) {
			total += p.seen.end == SIZE_UNKNOWN ?
			    g->file->info.size :
			    MAX(0, progress_left(&p));
			continue;
		}
		if (p.seen.end == SIZE_UNKNOWN)
			p.seen.end = content_size(g->file);
		if (progress_left(&p) > 0)
			time_preview_file(h->s->framing, g->file, p.offset);
		total += MAX(0,
		    progress_left(&p) -
			content_hole_bytes(g->file, p.offset, p.seen.end));
		files_release_buffers(g);
	}
	return (total);
}
