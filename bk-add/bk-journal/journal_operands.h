/*
 * journal_operands.h - sorts the operands of bk-journal by their effect on journalctl(1).
 *
 * The shipper alone decides where the journal is read, and in which format. The operands
 * may select a journal, filter its entries, and choose where the first run starts.
 */
#ifndef ADD_JOURNAL_OPERANDS_H
#define ADD_JOURNAL_OPERANDS_H

#include <stddef.h>

/* Arguments for journalctl. NULL follows the last one. */
struct words {
	char **all;
	size_t n;
};

/* Append a word. */
void words_add(struct words *w, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
void words_fini(struct words *w);

struct journal_operands {
	struct words source, start;
	/* The filters for which journalctl uses its indexes, and the other ones. */
	struct words matches, filter;
	/* These words accompany `matches`, so that they also work on single files. */
	struct words context;
	struct words fields; /* The values of --output-fields. */
	bool has_end;        /* True with --until. */
	/* True with --machine or --image, whose files only journalctl can reach. */
	bool has_other_root;
	/* True if the start is a number of entries before the end. */
	bool counts_back;
	bool greps;  /* True if journalctl exits 1 when no entry matches. */
	bool merges; /* True with --merge. */
	/* True with --directory or --file, whose journal may be that of several
	 * machines. */
	bool names_files;
};

/* The options of bk-journal that the writer does not see. */
struct journal_options {
	struct journal_operands operands;
};

/* Exit with a usage error if an operand cannot work. */
void journal_operands_parse(struct journal_operands *j,
    const char *const *operands, bool follow);
void journal_operands_fini(struct journal_operands *j);

/* The functions below examine a word of `matches`. */
bool journal_match_is_unit(const char *match);
bool journal_match_is_pattern(const char *match);
/* Return its value if that is a pattern or arbitrary text, and otherwise NULL. */
const char *journal_match_text(const char *match);

#endif
