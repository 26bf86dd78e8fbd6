/* stamp.c - parses and compares journal cursors, which are lists of "LETTER=HEX;". */
#include "bk-add/bk-journal/stamp.h"

#include "bk-add/writer/rules/line_rules.h"

#include <bsd/string.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool
stamp_parse(struct stamp *stamp, const char *cursor)
{
	*stamp = (struct stamp){0};
	for (const char *at = cursor; *at != '\0' && at[1] == '=';) {
		size_t len = strcspn(at + 2, ";");
		uint64_t value = strtoull(at + 2, NULL, 16);

		if ((*at == 'b' || *at == 's') && len == ID_SIZE - 1)
			memcpy(*at == 'b' ? stamp->boot : stamp->sequence,
			    at + 2, len);
		else if (*at == 'i')
			stamp->number = value;
		else if (*at == 'm')
			stamp->monotonic = value;
		else if (*at == 't')
			stamp->realtime = value;
		else if (*at == 'x')
			stamp->hash = value;
		else if (*at == 'a')
			stamp->kind =
			    value == 1 ? STAMP_START_AT : STAMP_START_AFTER;
		at += 2 + len + (at[2 + len] == ';');
	}
	return (*stamp->boot != '\0');
}

bool
stamp_of_entry(struct stamp *stamp, struct bk_bytes entry)
{
	char cursor[BK_CURSOR_SIZE];

	return (bk_journal_cursor(entry, cursor) && stamp_parse(stamp, cursor));
}

bool
stamp_precedes(const struct stamp *a, const struct stamp *b)
{
	return (a->monotonic == b->monotonic || stamp_same_sequence(a, b) ?
		a->number < b->number :
		stamp_is_older(a, b));
}

bool
stamp_is_older(const struct stamp *a, const struct stamp *b)
{
	return (a->monotonic < b->monotonic);
}

bool
stamp_same_boot(const struct stamp *a, const struct stamp *b)
{
	return (strcmp(a->boot, b->boot) == 0);
}

bool
stamp_same_sequence(const struct stamp *a, const struct stamp *b)
{
	return (strcmp(a->sequence, b->sequence) == 0);
}

static bool
hashes_match(const struct stamp *a, const struct stamp *b)
{
	return (a->hash == b->hash || a->hash == HIDDEN_HASH ||
	    b->hash == HIDDEN_HASH);
}

bool
stamp_same_content(const struct stamp *a, const struct stamp *b)
{
	return (hashes_match(a, b) && a->monotonic == b->monotonic &&
	    a->realtime == b->realtime && stamp_same_boot(a, b));
}

bool
stamp_same_entry(const struct stamp *a, const struct stamp *b)
{
	return (stamp_same_content(a, b) && a->number == b->number);
}

void
stamp_format(const struct stamp *entry, char cursor[BK_CURSOR_SIZE])
{
	(void)snprintf(cursor, BK_CURSOR_SIZE,
	    "s=%s;i=%" PRIx64 ";b=%s;m=%" PRIx64 ";t=%" PRIx64 ";x=%" PRIx64,
	    entry->sequence, entry->number, entry->boot, entry->monotonic,
	    entry->realtime, rules_have_mask() ? HIDDEN_HASH : entry->hash);
}

void
stamp_format_seek(const struct stamp *entry, char *option, size_t size)
{
	(void)snprintf(option, size, "--cursor=b=%s;m=%" PRIx64 ";t=%" PRIx64,
	    entry->boot, entry->monotonic, entry->realtime);
}

void
stamp_start_at(const struct stamp *entry, struct bk_journal_position *p)
{
	stamp_format(entry, p->stored);
	(void)strlcat(p->stored, START_AT, sizeof(p->stored));
	p->rank = 0;
}

const char *
stamp_running_boot(void)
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
	return (running);
}

uint64_t
text_hash(const char *text)
{
	static const uint8_t key[crypto_shorthash_KEYBYTES];
	uint8_t hash[crypto_shorthash_BYTES];

	(void)crypto_shorthash(hash, (const uint8_t *)text, strlen(text), key);
	return (bk_be64_get(hash));
}

void
skipper_init(struct skipper *k, const struct bk_journal_position *p)
{
	k->active = stamp_parse(&k->position, p->stored);
	k->found = !k->active || k->position.kind != STAMP_STORED;
	k->left = p->rank;
}

/* Handle an entry that has the position's boot and time. */
static bool
skips_simultaneous(struct skipper *k, const struct stamp *entry)
{
	const struct stamp *p = &k->position;
	bool comparable = stamp_same_sequence(entry, p);

	k->left -= k->left > 0;
	if (comparable && entry->number < p->number)
		return (true);
	if (p->kind != STAMP_STORED)
		return (p->kind == STAMP_START_AFTER &&
		    (!comparable || entry->number == p->number));
	/* After a flush, only its rank tells the entry from identical ones. */
	k->found = hashes_match(entry, p) &&
	    (k->left == 0 || (comparable && entry->number == p->number));
	k->active = !k->found;
	return (true);
}

bool
skipper_skips(struct skipper *k, const struct stamp *entry)
{
	const struct stamp *p = &k->position;

	if (k->active && stamp_same_boot(entry, p) &&
	    !(stamp_same_sequence(entry, p) && entry->number > p->number) &&
	    (entry->monotonic < p->monotonic ||
		(entry->monotonic == p->monotonic &&
		    skips_simultaneous(k, entry))))
		return (true);
	return (k->active = false);
}

bool
skipper_needs_rank(const struct skipper *k, const struct stamp *entry)
{
	const struct stamp *p = &k->position;

	return (k->active && stamp_same_boot(entry, p) &&
	    entry->monotonic == p->monotonic && !stamp_same_sequence(entry, p));
}
