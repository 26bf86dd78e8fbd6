/*
 * rows.h - prints a command's result as rows on standard output. A terminal
 * gets aligned columns with a header and sizes with units, and other outputs
 * get tab-separated values. The option -J selects one JSON object per row
 * instead, and -o selects a format string. These functions exit the program
 * when out of memory.
 */
#ifndef BK_ROWS_H
#define BK_ROWS_H

#include "tool/opt/opt.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define BK_ROWS_COLUMNS_MAX 16

/*
 * One column of the output. A hidden column is printed only in JSON, or if the
 * -o format contains "%" followed by the column's letter.
 */
struct bk_rows_column {
	char letter;
	const char *name;
	bool size; /* The value is a byte count, which --human abbreviates. */
	bool hidden;
};

/* The output style, which BK_ROWS_OPTS fills from the options. */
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

/* Return whether rows will be printed as an aligned table on a terminal. */
bool bk_rows_is_table(const struct bk_rows_style *style);

/* bk_rows_time() formats milliseconds since the epoch as
 * "2009-02-13T23:31:30Z". */
#define BK_ROWS_TIME 32
void bk_rows_time(int64_t ms, char text[BK_ROWS_TIME]);

struct bk_rows;

/* Start printing rows. The `columns` array is not copied. If the format string
 * is invalid, the program exits with EX_USAGE. */
struct bk_rows *bk_rows_open(const struct bk_rows_column *columns, size_t n,
    const struct bk_rows_style *style);
/* Set a cell of the current row by its column letter. Text is copied. An unset
 * cell is empty, or null in JSON. */
void bk_rows_int(struct bk_rows *o, char letter, int64_t value);
void bk_rows_text(struct bk_rows *o, char letter, const char *text);
/* Output the current row and start a new one. */
void bk_rows_emit(struct bk_rows *o);
/* Print the buffered rows, close standard output and free o. Returns the
 * argument `status`, or EX_IOERR if standard output could not be written. */
int bk_rows_close(struct bk_rows *o, int status);

#endif
