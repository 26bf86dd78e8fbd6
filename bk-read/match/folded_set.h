/* folded_set.h - searches for many non-ASCII texts in one pass, and ignores case as
 * words_fold() does. */
#ifndef READ_FOLDED_SET_H
#define READ_FOLDED_SET_H

#include "base/buf.h"

/* Several threads may use a set at once. */
struct folded_set;

/* Each text must satisfy bk_regex_is_unicode(). Returns NULL when out of memory. */
struct folded_set *folded_set_new(const struct bk_bytes *texts, size_t n);
void folded_set_free(struct folded_set *s); /* Accepts NULL. */
/* Returns 1 if the payload has any of the texts as whole words, or 0 if not. `space` is the
 * calling thread's scratch buffer. */
int folded_set_test(const struct folded_set *s, struct bk_bytes payload,
    struct bk_buf *space);
/* Sets marks[i] for each byte i of the payload that is part of a match. */
void folded_set_mark(const struct folded_set *s, struct bk_bytes payload,
    bool *marks);

#endif
