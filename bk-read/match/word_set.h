/* word_set.h - searches for many texts in one pass, by the rules of words.h. */
#ifndef READ_WORD_SET_H
#define READ_WORD_SET_H

#include "base/buf.h"

/* Several threads may use a set at once. */
struct word_set;

/* No text may be empty. The texts and their array must outlive the set. Only the case
 * of ASCII letters can be ignored. */
struct word_set *word_set_new(const struct bk_bytes *texts, size_t n,
    bool ignore_case);
void word_set_free(struct word_set *s); /* Accepts NULL. */
/* Returns whether the payload has any of the texts as whole words. */
bool word_set_matches(const struct word_set *s, struct bk_bytes payload);

#endif
