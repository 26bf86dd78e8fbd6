/*
 * printable.h - keeps users' text from splitting a line or controlling a terminal.
 *
 * The control characters are the bytes below 0x20, DEL, and U+0080 to U+009F in UTF-8.
 * All other bytes, including backslashes, stay unchanged.
 */
#ifndef BK_PRINTABLE_H
#define BK_PRINTABLE_H

#include "base/buf.h"

#include <stdio.h>

/* Return the length in bytes of the control character that begins `text`, or 0. */
size_t bk_control_length(struct bk_bytes text);
/* Append `text`, with control characters written as \t, \n or \xNN. Return 0, or -1
 * when out of memory. */
int bk_put_printable(struct bk_buf *out, struct bk_bytes text);
/* Print `text` in the same form, and then `end` unchanged. */
void bk_print_printable(FILE *out, const char *text, const char *end);
/* Append `word`, quoted for the shell and on one line. Return 0, or -1 when out of memory. */
int bk_put_shell_word(struct bk_buf *out, const char *word);
/* Do the same for a path, and make it absolute, so that it works in any directory. */
int bk_put_shell_path(struct bk_buf *out, const char *path);
/* Replace each byte of a control character with "?". */
void bk_replace_controls(char *text);

#endif
