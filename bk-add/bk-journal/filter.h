/*
 * filter.h - applies the matches among the operands without the indexes of the journal.
 *
 * journalctl translates options such as --unit into an expression of fields, which
 * depends on its version, and prints that as a debug message.
 */
#ifndef ADD_JOURNAL_FILTER_H
#define ADD_JOURNAL_FILTER_H

#include "bk-add/bk-journal/read/journalctl.h"

struct filter {
	const struct words *matches;
	struct words texts; /* The expressions, which are alternatives. */
	size_t translated;  /* The number of messages with an expression. */
	bool is_unknown, lacks_message;
	char *value; /* Space for the value of one field. */
	size_t value_size;
};

/* Get the expression, and let journalctl refuse bad operands. This blocks. */
enum bk_status filter_load(struct filter *f, struct journalctl *c);
bool filter_matches(struct filter *f, struct bk_bytes entry);
void filter_fini(struct filter *f);

#endif
