/*
 * words.h - finds the text of --find as whole words.
 *
 * The index relies on two rules. A match never ends inside an ASCII word, and begins inside
 * one only after an escape; see word_escapes.h. No ASCII character matches a non-ASCII one.
 */
#ifndef READ_WORDS_H
#define READ_WORDS_H

#include "bk-read/match/expression.h"

/* These return whether a match may begin or end at the offset `at`. */
bool words_may_begin(struct bk_bytes text, size_t at);
bool words_may_end(struct bk_bytes text, size_t at);
/* Returns the offset of the first match from `at` on, or text.len. Only the case of ASCII
 * letters can be ignored. */
size_t words_find(struct bk_bytes text, size_t at, struct bk_bytes words,
    bool ignore_case);
/* Sets marks[i] for each byte i of the text that is part of such a match. */
void words_mark(struct bk_bytes text, struct bk_bytes words, bool ignore_case,
    bool *marks);
/* Compiles an expression that finds `words`, which must be valid UTF-8, ignoring case.
 * Returns false when out of memory. */
bool words_fold(struct expression *e, const char *words);

#endif
