/* boots.c - orders the boots of the journal, and finds the first entry. */
#include "bk-add/bk-journal/boots.h"

#include "base/xalloc.h"

#include <bsd/string.h>
#include <stdio.h>

/* A position keeps this many boots that the journal does not have at present, in case
 * a part of the journal is only unavailable. */
#define ABSENT_MAX 16
#define MARK_SIZE (ID_SIZE + 1)
/* With this option, journalctl prints little besides the cursors. */
#define BRIEF "--output-fields=_BOOT_ID"

static bool
is_running(const char *id)
{
	return (*id != '\0' && strcmp(id, stamp_running_boot()) == 0);
}

/* The functions below keep the list of finished boots. */

bool
boots_is_finished(const struct bk_journal_position *p, const char *id)
{
	uint64_t wanted = text_hash(id);

	for (size_t i = 0; i < p->nboots; i++)
		if (p->boots[i] == wanted)
			return (true);
	return (false);
}

static bool
has_boot(const struct boots *b, uint64_t id)
{
	for (size_t i = 0; i < b->n; i++)
		if (text_hash(b->all[i].boot) == id)
			return (true);
	return (false);
}

/* Forget the oldest boots that the journal no longer has. */
static void
forget_absent(const struct boots *b, struct bk_journal_position *p)
{
	size_t first = p->nboots, absent = 0;

	if (p->nboots <= b->n + ABSENT_MAX && p->nboots < BK_JOURNAL_BOOTS)
		return;
	for (size_t i = p->nboots; i-- > 0;)
		if (has_boot(b, p->boots[i]) || absent++ < ABSENT_MAX)
			p->boots[--first] = p->boots[i];
	p->nboots -= first;
	memmove(p->boots, p->boots + first, p->nboots * sizeof(*p->boots));
}

/* A list that overflows is no longer recorded, so the finished boots are then inferred
 * from their times. */
static void
add_finished(struct bk_journal_position *p, const char *id)
{
	if (!boots_is_finished(p, id) &&
	    (p->has_boots &= p->nboots < BK_JOURNAL_BOOTS))
		p->boots[p->nboots++] = text_hash(id);
}

void
boots_finish(const struct boots *b, size_t n, struct bk_journal_position *p)
{
	forget_absent(b, p);
	for (size_t i = 0; i < n; i++)
		add_finished(p, b->all[i].boot);
}

void
boots_finish_absent(const struct boots *b, const char *cursor,
    struct bk_journal_position *p)
{
	struct stamp at;

	if (stamp_parse(&at, cursor) && !has_boot(b, text_hash(at.boot)))
		add_finished(p, at.boot);
}

void
boots_reopen(struct bk_journal_position *p, const char *id)
{
	uint64_t hash = text_hash(id);
	size_t kept = 0;

	for (size_t i = 0; i < p->nboots; i++)
		if (p->boots[i] != hash)
			p->boots[kept++] = p->boots[i];
	p->nboots = kept;
}

/* A stored list may lack the boots that were shipped after it was written, so it also has a
 * mark of the boot for which it is complete. */
static void
make_mark(const char *id, char mark[MARK_SIZE])
{
	(void)snprintf(mark, MARK_SIZE, "+%s", id);
}

void
boots_mark(struct bk_journal_position *p,
    const struct journal_operands *operands, const char *id)
{
	char mark[MARK_SIZE];

	make_mark(id, mark);
	if (operands->merges)
		add_finished(p, mark);
}

void
boots_validate(struct bk_journal_position *p,
    const struct journal_operands *operands)
{
	char mark[MARK_SIZE];
	struct stamp at;

	if (!operands->merges || !stamp_parse(&at, p->stored))
		return;
	make_mark(at.boot, mark);
	p->has_boots &= boots_is_finished(p, mark);
}

/* The functions below make the plan. */

/* Return whether `a` seems to have been written before `b`, in another boot. */
static bool
is_before(const struct stamp *a, const struct stamp *b)
{
	return (stamp_same_sequence(a, b) ? a->number < b->number :
					    a->realtime < b->realtime);
}

/* Return whether `a` must be read before `b`, given the position `at`. */
static bool
precedes(const struct stamp *a, const struct stamp *b, const struct stamp *at)
{
	if (strcmp(a->boot, at->boot) == 0 || strcmp(b->boot, at->boot) == 0)
		return (strcmp(a->boot, at->boot) == 0);
	if (is_running(a->boot) || is_running(b->boot))
		return (is_running(b->boot));
	return (is_before(a, b));
}

/* Move the boot `i` to its place among the unread ones. The order need not be
 * transitive, which rules out qsort(3). */
static void
insert_unread(struct boots *b, size_t i, const struct stamp *at)
{
	struct stamp boot = b->all[i];

	b->all[i] = b->all[b->unread];
	for (i = b->unread++; i > 0 && precedes(&boot, &b->all[i - 1], at); i--)
		b->all[i] = b->all[i - 1];
	b->all[i] = boot;
}

struct boots
boots_plan(struct outline *o, const struct bk_journal_position *p)
{
	struct boots b = {.all = o->boots, .n = o->nboots};
	struct stamp at;
	/* journald deletes the oldest entries first, so no boot precedes one that is gone. */
	bool infers = stamp_parse(&at, p->stored) && !p->has_boots &&
	    has_boot(&b, text_hash(at.boot));

	for (size_t i = 0; i < b.n; i++) {
		const struct stamp *boot = &b.all[i];

		if (p->has_boots && boots_is_finished(p, boot->boot))
			continue;
		/* Leaving the running boot would finish it. */
		if (stamp_same_boot(boot, &at) || is_running(boot->boot) ||
		    !(is_running(at.boot) || (infers && is_before(boot, &at))))
			insert_unread(&b, i, &at);
	}
	return (b);
}

void
boots_infer(struct outline *o, const struct journal_operands *operands,
    struct bk_journal_position *p)
{
	struct boots b;
	struct stamp at;

	if (p->has_boots)
		return;
	b = boots_plan(o, p);
	p->has_boots = true;
	p->nboots = 0;
	for (size_t i = b.unread; i < b.n; i++)
		add_finished(p, b.all[i].boot);
	if (stamp_parse(&at, p->stored))
		boots_mark(p, operands, at.boot);
}

/* The functions below query journalctl. */

static bool
keep_last(void *cursor, struct bk_bytes line)
{
	(void)bk_journal_cursor(line, cursor);
	return (true);
}

static bool
keep_first(void *cursor, struct bk_bytes line)
{
	return (!bk_journal_cursor(line, cursor));
}

enum bk_status
boots_find_entry(struct journalctl *c, const char *match, bool last,
    struct stamp *entry)
{
	char cursor[BK_CURSOR_SIZE] = "";
	enum bk_status status = journalctl_query(c, 0,
	    (const char *[]){match, BRIEF, last ? "--lines=1" : NULL, NULL},
	    keep_first, cursor);

	(void)stamp_parse(entry, cursor);
	return (status);
}

/* If no entry has come since the start, it is the end of the journal. Only --lines
 * depends on the filters. */
enum bk_status
boots_find_start(struct journalctl *c, struct bk_journal_position *p)
{
	bool back = c->operands->counts_back;
	char first[BK_CURSOR_SIZE] = "";
	struct stamp start;
	enum bk_status status = journalctl_query(c, 0,
	    (const char *[]){"--lines=1", BRIEF, NULL}, keep_last, p->stored);

	if (status == BK_OK)
		status = journalctl_query(c,
		    WITH_START | (back ? WITH_FILTER | WITH_MATCHES : 0),
		    (const char *[]){BRIEF, back ? "--reverse" : NULL, NULL},
		    back ? keep_last : keep_first, first);
	if (stamp_parse(&start, *first != '\0' ? first : p->stored))
		stamp_format(&start, p->stored);
	if (*p->stored != '\0')
		(void)strlcat(p->stored,
		    *first != '\0' ? START_AT : START_AFTER, BK_CURSOR_SIZE);
	return (status);
}

static bool
on_boot(void *arg, struct bk_bytes line)
{
	struct outline *o = arg;

	if (line.len != ID_SIZE - 1)
		return (true);
	XARRAY_GROW(o->boots, o->nboots);
	o->boots[o->nboots] = (struct stamp){0};
	memcpy(o->boots[o->nboots++].boot, line.data, line.len);
	return (true);
}

enum bk_status
boots_query(struct outline *o, struct journalctl *c,
    const struct bk_journal_position *p)
{
	enum bk_status status = journalctl_query(c, 0,
	    (const char *[]){"--field=_BOOT_ID", NULL}, on_boot, o);

	for (size_t i = 0; i < o->nboots && status == BK_OK; i++) {
		char option[ID_SIZE + 8], cursor[BK_CURSOR_SIZE] = "";
		struct stamp last, *boot = &o->boots[i];

		if (is_running(boot->boot) ||
		    (p->has_boots && boots_is_finished(p, boot->boot)))
			continue;
		(void)snprintf(option, sizeof(option), "--boot=%s", boot->boot);
		status = journalctl_query(c, 0,
		    (const char *[]){option, "--lines=1", BRIEF, NULL},
		    keep_last, cursor);
		if (stamp_parse(&last, cursor) && stamp_same_boot(&last, boot))
			*boot = last;
	}
	return (status);
}
