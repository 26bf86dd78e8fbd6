/* reader.c - starts journalctl on open files, and selects the entries of its output. */
#include "bk-add/bk-journal/read/reader.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>

enum bk_input_result
reader_end(struct span_reader *r)
{
	journalctl_stop(&r->child);
	for (; r != NULL; r = r->shared) {
		table_close(&r->table);
		r->state = ENDED;
	}
	return (BK_INPUT_ITEM);
}

/* Start journalctl at r->first, or else at the start of the file. It gets descriptors,
 * because a rotation can give a name to another file. */
static enum bk_input_result
spawn(struct span_reader *r, int with, bool seeks)
{
	struct words more = {0};
	bool started;

	for (const struct span_reader *s = r; s != NULL; s = s->shared) {
		if (!stamp_same_sequence(&s->next, &r->first))
			with |= WITH_SORTING;
		if (r->shared == NULL)
			words_add(&more, "--file=-");
		else
			words_add(&more, "--file=/proc/self/fd/%d",
			    s->table.fd);
		(void)fcntl(s->table.fd, F_SETFD, 0);
	}
	/* Across sequences, journalctl would compare other boots by the wall clock. */
	if ((with & WITH_SORTING) != 0)
		words_add(&more, "--boot=%s", r->first.boot);
	/* If the monotonic time finds nothing in a file, the date must not either. */
	if (seeks)
		words_add(&more,
		    "--cursor=s=%s;i=%" PRIx64 ";b=%s;m=%" PRIx64 ";t=%" PRIx64,
		    r->first.sequence, r->first.number, r->first.boot,
		    r->first.monotonic, UINT64_MAX / 2);
	r->child.file = r->table.fd;
	started = journalctl_start(&r->child, with | WITH_FILE | MAY_FAIL,
	    (const char *const *)more.all);
	for (; r != NULL; r = r->shared)
		(void)fcntl(r->table.fd, F_SETFD, FD_CLOEXEC);
	words_fini(&more);
	return (started ? BK_INPUT_ITEM : BK_INPUT_BAD);
}

static enum bk_input_result
start(struct span_reader *r, struct outline *o, const struct filter *f)
{
	for (struct span_reader *s = r; s != NULL; s = s->shared)
		if (s->table.fd == -1 && !outline_open(o, s->span, &s->table))
			return (reader_end(r));
	r->uses_indexes = r->span->file->is_sound || f->is_unknown;
	r->state = r->uses_indexes ? PRINTING : SEEKING;
	return (
	    spawn(r, r->uses_indexes ? WITH_FILTER | WITH_MATCHES : 0, true));
}

static enum bk_input_result
confirm_seek(struct span_reader *r, bool is_exact)
{
	r->state = PRINTING;
	if (is_exact && r->child.operands->filter.n == 0)
		return (BK_INPUT_ITEM);
	return (spawn(r, WITH_FILTER, is_exact));
}

/* journalctl silently omits the rest of a file that a vacuum erases. */
static bool
has_lost_file(struct span_reader *r)
{
	struct stat st;

	r->checked = r->child.reads;
	for (const struct span_reader *s = r; s != NULL; s = s->shared)
		if (fstat(s->table.fd, &st) == 0 &&
		    (st.st_nlink == 0 || st.st_size < s->table.size))
			return (true);
	return (false);
}

static enum bk_input_result
on_exit_of_child(struct span_reader *r, struct outline *o)
{
	if (has_lost_file(r))
		o->is_stale = true;
	else if (r->state == SEEKING)
		return (confirm_seek(r, false));
	else if (r->child.has_failed && r->shared != NULL)
		o->is_stale = o->cannot_share = true;
	else if (r->child.has_failed)
		return (journalctl_report(&r->child));
	return (reader_end(r));
}

enum bk_input_result
reader_step(struct span_reader *r, struct outline *o, struct filter *f)
{
	enum bk_input_result result;
	struct bk_bytes line;
	struct stamp entry;

	if (r->state == UNSTARTED)
		return (start(r, o, f));
	result = journalctl_peek_entry(&r->child, &line, &entry);
	if (result != BK_INPUT_ITEM)
		return (
		    result == BK_INPUT_END ? on_exit_of_child(r, o) : result);
	if (r->state == SEEKING)
		return (confirm_seek(r, entry.number == r->first.number));
	o->is_stale |= r->shared != NULL && r->checked != r->child.reads &&
	    has_lost_file(r);
	if ((stamp_same_boot(&entry, &r->last) ||
		stamp_same_sequence(&entry, &r->last)) &&
	    stamp_precedes(&r->last, &entry))
		return (reader_end(r));
	if (stamp_same_boot(&entry, &r->last) &&
	    !stamp_precedes(&entry, r->shared != NULL ? &r->first : &r->next) &&
	    (r->uses_indexes || filter_matches(f, line))) {
		r->next = entry;
		r->state = HAS_ENTRY;
	} else {
		journalctl_consume(&r->child, line.len + 1);
	}
	return (BK_INPUT_ITEM);
}
