/*
 * rows.c - prints rows as a table, as tab-separated values, as JSON or with a
 * format string.
 */
#include "bk-ledger/common/command/rows.h"

#include "base/buf.h"
#include "base/log/log.h"
#include "base/text/printable.h"
#include "base/xalloc.h"
#include "format/format.h"
#include "format/json.h"
#include "format/print/table.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sysexits.h>
#include <time.h>
#include <unistd.h>

#define FLUSH_BYTES 65536
#define DEFAULT_TERMINAL_WIDTH 80

struct cell {
	enum { EMPTY, INTEGER, TEXT } kind;
	int64_t number;
	char *text;
};

struct rows {
	const struct rows_column *columns;
	size_t ncolumns;
	struct rows_style style;
	struct bk_format *format;
	bool table; /* All rows stay in `buf`, to align the columns. */
	struct cell row[ROWS_COLUMNS_MAX];
	/* The width of each column with its gap, or 0 if it is not printed. */
	size_t widths[ROWS_COLUMNS_MAX];
	struct bk_buf buf;
};

static struct bk_format *
parse_format(const struct rows_column *columns, size_t n, const char *text)
{
	char letters[ROWS_COLUMNS_MAX + 1];
	size_t i;

	for (i = 0; i < n; i++)
		letters[i] = columns[i].letter;
	letters[n] = '\0';
	return (bk_format_option(text, letters));
}

bool
rows_is_table(const struct rows_style *style)
{
	return (!style->json && style->format == NULL && isatty(STDOUT_FILENO));
}

/* The results of gmtime_r() and strftime() need no check, because struct tm can
 * represent the year of any 64-bit millisecond value. */
void
rows_time(int64_t ms, char text[ROWS_TIME])
{
	time_t t = (time_t)(ms / 1000);
	struct tm tm;

	(void)strftime(text, ROWS_TIME, "%Y-%m-%dT%H:%M:%SZ",
	    gmtime_r(&t, &tm));
}

struct rows *
rows_open(const struct rows_column *columns, size_t n,
    const struct rows_style *style)
{
	struct rows *o = xcalloc(1, sizeof(*o));

	o->columns = columns;
	o->ncolumns = n;
	o->style = *style;
	if (style->json && style->format != NULL)
		bk_opt_warn_ignored((const char *[]){"format", NULL},
		    "with -J");
	if (style->format != NULL)
		o->format = parse_format(columns, n, style->format);
	o->table = rows_is_table(style);
	return (o);
}

bool
rows_prints(const struct rows *o, char letter)
{
	if (o->format != NULL && !o->style.json)
		return (bk_format_uses(o->format, letter));
	for (size_t i = 0; i < o->ncolumns; i++)
		if (o->columns[i].letter == letter)
			return (o->style.json || !o->columns[i].hidden);
	return (false);
}

static struct cell *
cell(struct rows *o, char letter)
{
	size_t i;

	for (i = 0; i < o->ncolumns; i++)
		if (o->columns[i].letter == letter)
			break;
	/* An unknown column letter is a programming error. */
	if (i == o->ncolumns)
		abort();
	free(o->row[i].text);
	o->row[i].text = NULL;
	return (&o->row[i]);
}

void
rows_int(struct rows *o, char letter, int64_t value)
{
	struct cell *c = cell(o, letter);

	c->kind = INTEGER;
	c->number = value;
}

void
rows_text(struct rows *o, char letter, const char *text)
{
	struct cell *c = cell(o, letter);

	c->kind = TEXT;
	c->text = xstrdup(text);
}

/* Return a cell as text. An integer is formatted into the caller's buffer,
 * `number`. */
static const char *
cell_text(const struct rows *o, size_t column, const struct cell *c,
    char number[24])
{
	switch (c->kind) {
	case TEXT:
		return (c->text);
	case INTEGER:
		if ((o->style.human || o->table) && o->columns[column].size)
			bk_human_size(c->number, number);
		else
			(void)snprintf(number, 24, "%" PRId64, c->number);
		return (number);
	case EMPTY:
		break;
	}
	return ("");
}

static void
put(struct rows *o, const char *text)
{
	xbuf_put(&o->buf, text, strlen(text));
}

static void
put_json(struct rows *o)
{
	struct bk_json j = bk_json_begin(&o->buf);

	for (size_t i = 0; i < o->ncolumns; i++) {
		const struct cell *c = &o->row[i];

		if (c->kind == TEXT)
			bk_json_text(&j, o->columns[i].name, c->text);
		else
			bk_json_int_or_null(&j, o->columns[i].name,
			    c->kind == INTEGER, c->number);
	}
	xcheck(bk_json_end(&j));
}

static void
value_of(void *arg, char letter, struct bk_value *v)
{
	struct rows *o = arg;
	static char number[24];
	size_t i;

	for (i = 0; o->columns[i].letter != letter; i++)
		;
	bk_value_text(v, cell_text(o, i, &o->row[i], number));
}

/* Append a line of tab-separated cells, or the header if `row` is NULL. */
static void
put_tabs(struct rows *o, const struct cell *row)
{
	const char *text;
	char number[24];
	bool first = true;
	size_t i;

	for (i = 0; i < o->ncolumns; i++) {
		if (o->columns[i].hidden)
			continue;
		if (!first)
			put(o, "\t");
		text = row == NULL ? o->columns[i].name :
				     cell_text(o, i, &row[i], number);
		xcheck(bk_put_printable(&o->buf, bk_text_bytes(text)));
		o->widths[i] = MAX(o->widths[i], strlen(text) + BK_TABLE_GAP);
		first = false;
	}
	put(o, "\n");
}

static void
flush(struct rows *o)
{
	if (bk_buf_len(&o->buf) > 0)
		(void)fwrite(bk_buf_head(&o->buf), 1, bk_buf_len(&o->buf),
		    stdout);
	bk_buf_consume(&o->buf, bk_buf_len(&o->buf));
}

void
rows_emit(struct rows *o)
{
	size_t i;

	if (o->table && bk_buf_len(&o->buf) == 0)
		put_tabs(o, NULL);
	if (o->style.json)
		put_json(o);
	else if (o->format == NULL)
		put_tabs(o, o->row);
	else
		xcheck(bk_format_put(o->format, value_of, o, &o->buf));
	for (i = 0; i < o->ncolumns; i++)
		free(o->row[i].text);
	memset(o->row, 0, sizeof(o->row));
	if (!o->table && bk_buf_len(&o->buf) >= FLUSH_BYTES)
		flush(o);
}

static bool
fits_terminal(const struct rows *o)
{
	struct winsize size = {0};
	size_t width = 0;

	if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == -1 || size.ws_col == 0)
		size.ws_col = DEFAULT_TERMINAL_WIDTH;
	for (size_t i = 0; i < o->ncolumns; i++)
		width += o->widths[i];
	return (width <= (size_t)size.ws_col + BK_TABLE_GAP);
}

/* Remove a column from the buffered table. */
static void
omit_column(struct rows *o, size_t column)
{
	struct bk_buf old = o->buf;
	size_t position = 0, at = 0;

	for (size_t i = 0; i < column; i++)
		position += o->widths[i] > 0;
	o->widths[column] = 0;
	o->buf = (struct bk_buf){0};
	for (size_t i = 0; i < bk_buf_len(&old); i++) {
		uint8_t c = bk_buf_head(&old)[i];

		at = c == '\n' ? 0 : at + (c == '\t');
		if (at != position)
			xbuf_put(&o->buf, &c, 1);
	}
	bk_buf_fini(&old);
}

/* Omit columns until the table fits, and name them in a last line. */
static void
fit_table(struct rows *o)
{
	bool has_omitted = false;

	for (const char *p = o->style.dispensable;
	     *p != '\0' && !fits_terminal(o); p++) {
		size_t column = (size_t)(cell(o, *p) - o->row);

		if (o->widths[column] == 0)
			continue;
		omit_column(o, column);
		put(o, has_omitted ? ", " : "(-J adds ");
		put(o, o->columns[column].name);
		has_omitted = true;
	}
	if (has_omitted)
		put(o, ")\n");
}

int
rows_close(struct rows *o, int status)
{
	int closed;

	if (o->table && o->style.dispensable != NULL)
		fit_table(o);
	if (o->table)
		bk_table_print(&o->buf);
	flush(o);
	bk_format_free(o->format);
	bk_buf_fini(&o->buf);
	free(o);
	closed = bk_close_stdout();
	return (closed != 0 ? closed : status);
}
