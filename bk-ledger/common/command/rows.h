/*
 * rows.h - prints a command's result as rows on standard output. A terminal
 * gets aligned columns with a header and sizes with units, and other outputs
 * get tab-separated values. The option -J selects one JSON object per row
 * instead, and -o selects a format string.
 */
#ifndef LEDGER_ROWS_H
#define LEDGER_ROWS_H

#include "config/opt/opt.h"

#include <stddef.h>
#include <stdint.h>

#define ROWS_COLUMNS_MAX 16

/*
 * One column of the output. A hidden column is printed only in JSON, or if the
 * -o format contains "%" followed by the column's letter.
 */
struct rows_column {
	char letter;
	const char *name;
	bool size; /* The value is a byte count, which --human abbreviates. */
	bool hidden;
};

/* The output style, which ROWS_OPTS fills from the options. */
struct rows_style {
	bool json;
	bool human;
	const char *format;
	/* The letters of the columns to omit, in this order, until a table fits the terminal.
	 * They must not include the first column. This may be NULL. */
	const char *dispensable;
};

/* clang-format off */
#define ROWS_OPTS(style) \
	{'J', "json", BK_OPT_FLAG, .value = &(style).json, \
	    .help = "print one JSON object per line"}, \
	{'o', "format", BK_OPT_TEXT, .value = &(style).format, \
	    .arg = "FORMAT", .help = "print each row in this format"}, \
	{0, "human", BK_OPT_FLAG, .value = &(style).human, \
	    .help = "print sizes with units, such as 71G"}
/* clang-format on */

/* Return whether rows will be printed as an aligned table on a terminal. */
bool rows_is_table(const struct rows_style *style);

/* rows_time() formats milliseconds since the epoch as
 * "2009-02-13T23:31:30Z". */
#define ROWS_TIME 32
void rows_time(int64_t ms, char text[ROWS_TIME]);

struct rows;

/* Start printing rows. The `columns` array is not copied. If the format string
 * is invalid, the program exits with EX_USAGE. */
struct rows *rows_open(const struct rows_column *columns, size_t n,
    const struct rows_style *style);
/* Return whether the output includes the column with this letter. */
bool rows_prints(const struct rows *o, char letter);
/* Set a cell of the current row by its column letter. Text is copied. An unset
 * cell is empty, or null in JSON. */
void rows_int(struct rows *o, char letter, int64_t value);
void rows_text(struct rows *o, char letter, const char *text);
/* Output the current row and start a new one. */
void rows_emit(struct rows *o);
/* Print the buffered rows, close standard output and free o. Returns the
 * argument `status`, or EX_IOERR if standard output could not be written. */
int rows_close(struct rows *o, int status);

#endif
