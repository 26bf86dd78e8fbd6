/* spelling.h - refuses a condition in the syntax of another tool, and corrects it. */
#ifndef READ_SPELLING_H
#define READ_SPELLING_H

#include "base/buf.h"

/* Exits with a usage error if the value of an option cannot mean what was typed. Its first
 * operator is at the offset `at`. */
void spelling_check(const char *option, const char *text, size_t at);
/* Replaces the content of a buffer with the same text as a word for the shell, and returns
 * that string. */
const char *spelling_quote(struct bk_buf *b);

#endif
