/*
 * framing.h - the options that say where items of a stream end, the same for
 * all programs that read or write one (cli.md 1.1).
 */
#ifndef BK_FRAMING_H
#define BK_FRAMING_H

#include "tool/format/stdio_frame.h"

/* The options' values; each program's table has those it takes. */
struct bk_framing_opts {
	const char *delim; /* -d, or NULL */
	const char *raw;   /* --raw[=SIZE], or NULL */
	bool null, framed, whole, split, skip_empty;
};

/* What they come to, for items of at most max bytes. Usage errors end the
 * program. */
void bk_framing_take(const struct bk_framing_opts *given, size_t max,
    struct bk_framing_spec *f);

/* --window N[,BYTES]; what is not given stays. Usage errors end the program. */
void bk_window_take(const char *text, size_t *items, size_t *bytes);
/* Parses the same value, and returns why it is invalid, or NULL. */
const char *bk_window_parse(const char *text, size_t *items, size_t *bytes);

#endif
