/* boots.c - lists and orders the boots of the journal, and finds the first entry. */
#include "bk-add/journal/boots.h"

#include "base/array.h"

#include <bsd/string.h>
#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sysexits.h>

/* A position keeps this many boots that the journal does not have at present, in case
 * a part of the journal is only unavailable. */
#define ABSENT_MAX 16
/* With this option, journalctl prints little besides the cursors. */
#define BRIEF "--output-fields=_BOOT_ID"

/* The functions below query journalctl. */

struct listing {
	struct boots *b;
	size_t machines;
	bool failed;
};

static bool
on_boot(void *arg, struct bk_bytes line)
{
	struct listing *l = arg;
	struct boots *b = l->b;

	if (line.len != ID_SIZE - 1 ||
	    (l->failed = BK_ARRAY_GROW(b->all, b->n) == -1))
		return (!l->failed);
	b->all[b->n] = (struct stamp){0};
	memcpy(b->all[b->n++].boot, line.data, line.len);
	return (true);
}

static bool
on_machine(void *arg, struct bk_bytes line)
{
	struct listing *l = arg;

	(void)line;
	return (++l->machines < 2);
}

static enum bk_status
list_boots(struct boots *b, struct journalctl *c)
{
	struct listing l = {.b = b};
	enum bk_status status = BK_OK;

	b->n = b->unread = 0;
	if (c->operands->names_files || c->operands->merges)
		status = journalctl_query(c, 0,
		    (const char *[]){"--field=_MACHINE_ID", NULL}, on_machine,
		    &l);
	if (status == BK_OK && !c->operands->merges && l.machines < 2)
		status = journalctl_query(c, 0,
		    (const char *[]){"--field=_BOOT_ID", NULL}, on_boot, &l);
	b->has_several_machines = l.machines > 1;
	b->one_stream = c->operands->merges || l.machines > 1 ||
	    (c->operands->names_files && b->n == 0);
	if (!l.failed)
		return (status);
	(void)journalctl_fail(c, EX_OSERR, strerror(ENOMEM));
	return (BK_ESYS);
}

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

/* Complete the stamp of a boot with its last entry, at which its clock was most likely
 * correct. */
static enum bk_status
stamp_boot(struct journalctl *c, struct stamp *boot)
{
	char option[ID_SIZE + 8], cursor[BK_CURSOR_SIZE] = "";
	struct stamp last;
	enum bk_status status;

	(void)snprintf(option, sizeof(option), "--boot=%s", boot->boot);
	status = journalctl_query(c, 0,
	    (const char *[]){option, "--lines=1", BRIEF, NULL}, keep_last,
	    cursor);
	if (stamp_parse(&last, cursor) && strcmp(last.boot, boot->boot) == 0)
		*boot = last;
	return (status);
}

/* Return whether this machine is running the boot `id`. */
static bool
is_running(const char *id)
{
	static char running[ID_SIZE];
	FILE *file = *running == '\0' ?
	    fopen("/proc/sys/kernel/random/boot_id", "re") :
	    NULL;

	for (int c, n = 0;
	     file != NULL && n < ID_SIZE - 1 && (c = getc(file)) != EOF;)
		if (c != '-')
			running[n++] = (char)c;
	if (file != NULL)
		(void)fclose(file);
	return (*id != '\0' && strcmp(id, running) == 0);
}

/* The functions below keep the list of finished boots. */

/* Return the hash by which a position records a boot. Boot ids need not be random. */
static uint64_t
short_id(const char *id)
{
	static const uint8_t key[crypto_shorthash_KEYBYTES];
	uint8_t hash[crypto_shorthash_BYTES];

	(void)crypto_shorthash(hash, (const uint8_t *)id, strlen(id), key);
	return (bk_be64_get(hash));
}

bool
boots_is_finished(const struct bk_journal_position *p, const char *id)
{
	uint64_t wanted = short_id(id);

	for (size_t i = 0; i < p->nboots; i++)
		if (p->boots[i] == wanted)
			return (true);
	return (false);
}

static bool
has_boot(const struct boots *b, uint64_t id)
{
	for (size_t i = 0; i < b->n; i++)
		if (short_id(b->all[i].boot) == id)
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

/* Add a boot to the list, and return whether it is new. A list that overflows is no
 * longer recorded, so the finished boots are then inferred from their times. */
static bool
add_finished(struct bk_journal_position *p, const char *id)
{
	if (boots_is_finished(p, id))
		return (false);
	if ((p->has_boots &= p->nboots < BK_JOURNAL_BOOTS))
		p->boots[p->nboots++] = short_id(id);
	return (true);
}

bool
boots_finish(const struct boots *b, size_t n, struct bk_journal_position *p)
{
	struct stamp at;
	bool changed = false;

	forget_absent(b, p);
	for (size_t i = 0; i < n; i++)
		changed |= add_finished(p, b->all[i].boot);
	/* The position's own boot is not in the plan if the journal has lost it. */
	if (stamp_parse(&at, p->stored) && strcmp(at.boot, b->all[n].boot) != 0)
		changed |= add_finished(p, at.boot);
	return (changed);
}

/* The functions below make the plan. */

/* Return whether `a` must be read before `b`, given the position `at`. */
static bool
precedes(const struct stamp *a, const struct stamp *b, const struct stamp *at)
{
	if (strcmp(a->boot, at->boot) == 0 || strcmp(b->boot, at->boot) == 0)
		return (strcmp(a->boot, at->boot) == 0);
	if (is_running(a->boot) || is_running(b->boot))
		return (is_running(b->boot));
	return (stamp_is_before(a, b));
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

enum bk_status
boots_plan(struct boots *b, struct journalctl *c,
    const struct bk_journal_position *p)
{
	enum bk_status status = list_boots(b, c);
	struct stamp at;
	/* journald deletes the oldest entries first, so no boot precedes one that is gone. */
	bool infers = stamp_parse(&at, p->stored) && !p->has_boots &&
	    has_boot(b, short_id(at.boot));

	for (size_t i = 0; i < b->n && status == BK_OK; i++) {
		struct stamp *boot = &b->all[i];

		if (p->has_boots && boots_is_finished(p, boot->boot))
			continue;
		if (strcmp(boot->boot, at.boot) != 0 &&
		    !is_running(boot->boot) &&
		    (is_running(at.boot) ||
			(status = stamp_boot(c, boot)) != BK_OK ||
			(infers && stamp_is_before(boot, &at))))
			continue;
		insert_unread(b, i, &at);
	}
	return (status);
}

/* Set the position to the start that the operands select. If no entry has come since
 * that start, it is the end of the journal. */
static enum bk_status
find_start(struct journalctl *c, struct bk_journal_position *p)
{
	bool back = c->operands->counts_back;
	char first[BK_CURSOR_SIZE] = "";
	enum bk_status status = journalctl_query(c, 0,
	    (const char *[]){"--lines=1", BRIEF, NULL}, keep_last, p->stored);

	if (status == BK_OK)
		status = journalctl_query(c, WITH_FILTER | WITH_START,
		    (const char *[]){BRIEF, back ? "--reverse" : NULL, NULL},
		    back ? keep_last : keep_first, first);
	if (*first != '\0')
		memcpy(p->stored, first, sizeof(first));
	if (*p->stored != '\0')
		(void)strlcat(p->stored,
		    *first != '\0' ? START_AT : START_AFTER, BK_CURSOR_SIZE);
	return (status);
}

enum bk_status
boots_locate(struct journalctl *c, struct bk_journal_position *p)
{
	struct boots b = {0};
	/* Let journalctl refuse its operands before the log is opened. */
	enum bk_status status = journalctl_query(c, WITH_FILTER,
	    (const char *[]){"--lines=0", NULL}, keep_last,
	    (char[BK_CURSOR_SIZE]){0});

	if (status != BK_OK || p->has_boots)
		return (status);
	if (*p->stored == '\0' && c->operands->start.n > 0)
		status = find_start(c, p);
	if (status == BK_OK && *p->stored != '\0')
		status = boots_plan(&b, c, p);
	p->has_boots = true;
	for (size_t i = b.unread; i < b.n; i++)
		(void)add_finished(p, b.all[i].boot);
	boots_fini(&b);
	return (status);
}

void
boots_fini(struct boots *b)
{
	free(b->all);
}
