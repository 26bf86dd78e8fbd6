/*
 * follow_ahead.c - applies the rules to several entries in advance, so that the writer can
 * take them in one call.
 *
 * The writer cannot take them from the splitter, which splits the surplus again. That is
 * impossible once the bytes are masked. The entries still lie in the splitter's buffer, so
 * nothing may be read until all of them are returned.
 */
#include "bk-add/bk-ship/follow/follow_impl.h"

#include "base/xalloc.h"

#include <stdlib.h>
#include <string.h>

static size_t
copy_entries(void *arg, struct bk_split_entry *cuts, size_t n)
{
	struct reader *r = arg;

	memcpy(r->ahead, cuts, n * sizeof(*cuts));
	return (r->nahead = n);
}

static void
split_plain_lines(struct reader *r)
{
	struct bk_bytes lines[BK_OFFER_MAX];
	size_t bytes = 0;

	r->nahead = bk_splitter_peek(r->splitter, lines, BK_OFFER_MAX);
	for (size_t i = 0; i < r->nahead; i++) {
		r->ahead[i] =
		    (struct bk_split_entry){.payload = lines[i], .ended = true};
		bytes += lines[i].len;
	}
	bk_splitter_skip(r->splitter, r->nahead, bytes);
}

static void
read_ahead(struct follow *f)
{
	struct reader *r = f->reader;
	size_t kept = 0;

	if (r->ahead == nullptr)
		r->ahead = xmalloc(BK_OFFER_MAX * sizeof(*r->ahead));
	if (bk_splitter_dater(r->splitter) != nullptr)
		bk_splitter_offer(r->splitter, copy_entries, r);
	else
		split_plain_lines(r);
	for (size_t i = 0; i < r->nahead; i++) {
		if (kept < i)
			r->ahead[kept] = r->ahead[i];
		kept += follow_apply_rules(f, &r->ahead[kept]);
	}
	r->first_ahead = 0;
	r->nahead = kept;
}

void
follow_offer(struct follow *f,
    size_t (*take)(void *arg, struct bk_split_entry *cuts, size_t n), void *arg)
{
	struct reader *r = f->reader;
	struct bk_split_entry *cuts;
	size_t n = 0;

	/* The splitter keeps the decoded text only of its latest entry. */
	if (r == nullptr || f->unterminated || f->source.framing->container)
		return;
	if (r->nahead == 0 && !f->stopping)
		read_ahead(f);
	if (r->nahead == 0)
		return;
	cuts = r->ahead + r->first_ahead;
	/* Only the addition of a single entry can record the gap of omitted lines. */
	for (int64_t end = r->returned_end;
	     n < r->nahead && cuts[n].file_offset == end; n++)
		end = follow_end_of(f, &cuts[n]);
	if (n == 0 || (n = take(arg, cuts, n)) == 0)
		return;
	r->first_ahead += n;
	r->nahead -= n;
}

bool
follow_take_ahead(struct follow *f, struct bk_split_entry *cut)
{
	struct reader *r = f->reader;

	if (r == nullptr || r->nahead == 0)
		return (false);
	*cut = r->ahead[r->first_ahead++];
	r->nahead--;
	return (true);
}
