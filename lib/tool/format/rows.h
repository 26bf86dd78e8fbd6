/*
 * rows.h - rows of a command's result on standard output: aligned columns with
 * a header on a terminal, tabs elsewhere, one JSON object a row with -J, or
 * what -o says (cli.md 1.4, 3.3).
 */
#ifndef BK_ROWS_H
#define BK_ROWS_H

#include "tool/opt/opt.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define BK_ROWS_COLUMNS_MAX 16

/* One column. A hidden one shows only in JSON and by its letter in -o. */
struct bk_rows_column {
	char letter;
	const char *name;
	bool size; /* bytes: --human applies */
	bool hidden;
};

/* How rows are shown, filled by the options below. */
struct bk_rows_style {
	bool json;
	bool human;
	const char *format;
};

/* clang-format off */
#define BK_ROWS_OPTS(style) \
	{'J', "json", BK_OPT_FLAG, .value = &(style).json, \
	    .help = "print one JSON object per line"}, \
	{'o', "format", BK_OPT_TEXT, .value = &(style).format, \
	    .arg = "FORMAT", .help = "print each row in this format"}, \
	{0, "human", BK_OPT_FLAG, .value = &(style).human, \
	    .help = "print sizes with units, such as 71G"}
/* clang-format on */

/* Whether people look: rows become a table on a terminal. */
bool bk_rows_is_table(const struct bk_rows_style *style);

/* Milliseconds since 1970 for people: "2009-02-13T23:31:30Z". */
#define BK_ROWS_TIME 32
void bk_rows_time(int64_t ms, char text[BK_ROWS_TIME]);

struct bk_rows;

/* NULL only when out of memory; a bad format ends the program (64). columns is
 * kept by reference. */
struct bk_rows *bk_rows_open(const struct bk_rows_column *columns, size_t n,
    const struct bk_rows_style *style);
/* Fill the columns of the row in progress, by letter. Texts are copied. What
 * is not filled is empty, and null in JSON. */
void bk_rows_int(struct bk_rows *o, char letter, int64_t value);
void bk_rows_text(struct bk_rows *o, char letter, const char *text);
/* The row is complete. */
void bk_rows_emit(struct bk_rows *o);
/* Print what is left, close standard output with a check, free. Returns
 * status, or EX_IOERR when standard output cannot be written. */
int bk_rows_close(struct bk_rows *o, int status);

#endif
