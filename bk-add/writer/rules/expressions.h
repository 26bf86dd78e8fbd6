/* expressions.h - matches the expressions of --omit and --mask in a text, and counts the results. */
#ifndef ADD_EXPRESSIONS_H
#define ADD_EXPRESSIONS_H

#include "bk-add/writer/rules/rule_text.h"

void expressions_compile(const char *const *omit, size_t nomit,
    const char *const *mask, size_t nmask);
/* Return whether `text` is one line that matches --omit, and count it if so. */
bool expressions_omit(struct bk_bytes text);

enum screening {
	SCREENING_UNDECIDED, /* The text is not one line, and no rule was tried. */
	SCREENING_OMITTED,
	SCREENING_KEPT, /* A mask may match. */
	SCREENING_UNCHANGED,
};

/* Like expressions_omit(), but also find out cheaply whether expressions_mask() is needed. */
enum screening expressions_screen(struct bk_bytes text);
/* Mask each line of `text`, which is decoded from `t`, and the margins of its cuts. */
void expressions_mask(const struct rule_text *t, struct bk_bytes text,
    bool is_cut_before, bool is_cut_after);
/* End the entry or sample whose texts were masked since the last call. */
void expressions_end_entry(bool counts);

#endif
