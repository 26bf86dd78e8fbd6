/* sorted_texts.h - finds which of many texts, of any lengths, begin at one place. */
#ifndef READ_SORTED_TEXTS_H
#define READ_SORTED_TEXTS_H

#include "base/buf.h"

/* A zeroed struct is empty. Several threads may search a finished one at once. */
struct sorted_texts {
	struct sorted_text *texts;
	size_t n;
	bool ignore_case; /* This applies only to ASCII letters. */
};

/* The bytes are not copied. */
void sorted_texts_add(struct sorted_texts *s, struct bk_bytes text);
/* Prepares for searching. Nothing may be added later. */
void sorted_texts_finish(struct sorted_texts *s);
/* Returns whether a text occurs at the offset `at`, and ends where words_may_end()
 * allows. */
bool sorted_texts_match_at(const struct sorted_texts *s,
    struct bk_bytes payload, size_t at);
void sorted_texts_fini(struct sorted_texts *s);

#endif
