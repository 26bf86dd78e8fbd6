/*
 * filter.h - applies the matches among the operands without the indexes of the journal.
 *
 * journalctl translates options such as --unit into an expression of fields, which
 * depends on its version, and prints that as a debug message.
 */
#ifndef ADD_JOURNAL_FILTER_H
#define ADD_JOURNAL_FILTER_H

#include "bk-add/journal/journalctl.h"

struct filter {
	const struct journal_operands *operands;
	/* The expression in postfix order. It is empty if it is unknown. */
	struct term *terms;
	size_t n;
	bool is_unknown;
	struct words texts; /* The messages, into which the terms point. */
	char *value;        /* Space for the value of one field. */
	size_t value_size;
	bool has_pattern;
};

/* Get the expression, and let journalctl refuse bad operands. This blocks. */
enum bk_status filter_load(struct filter *f, struct journalctl *c);
/* Return whether journalctl should apply the matches to a file. */
bool filter_uses_indexes(const struct filter *f, bool is_archived);
bool filter_matches(struct filter *f, struct bk_bytes entry);
void filter_fini(struct filter *f);

#endif
