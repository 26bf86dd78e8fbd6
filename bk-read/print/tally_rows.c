/* tally_rows.c - formats rows with tabs, as JSON, or as a bar chart for a terminal. */
#include "bk-read/print/tally_rows.h"

#include "base/text/printable.h"
#include "format/json.h"
#include "format/print/table.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <unistd.h>

#define DEFAULT_COLUMNS 80
#define TAB_WIDTH 8
#define ELLIPSIS "..."
/* Values are shortened to leave the bars this share of the free columns, but they keep
 * VALUE_MIN columns even on a narrow terminal. */
#define BAR_DIVISOR 4
#define VALUE_MIN 8

struct rows {
	struct run *run;
	struct output *out;
	bool has_times, has_values;
	struct bk_buf line, value;
	char time[BK_LOCAL_TIME];
	/* The layout of a chart. */
	int64_t highest;
	int time_width, count_width, value_width, bar_width;
	bool (*format)(struct rows *r, const struct tally_row *row);
};

/* format_json(), format_tabs() and format_chart() append a row to r->line, and return false
 * when out of memory. */

static bool
format_json(struct rows *r, const struct tally_row *row)
{
	struct bk_json j = bk_json_begin(&r->value);
	bool ok;

	if (r->has_times) {
		bk_json_int(&j, "ts", row->start);
		bk_json_text(&j, "time", r->time);
	}
	bk_json_int(&j, "count", row->count);
	if (r->has_values && row->count > 0)
		bk_json_exact(&j, "value", row->value);
	ok = bk_json_end(&j) == 0;
	/* JSON allows DEL and U+0080 to U+009F in a string, but a terminal may obey them. */
	for (size_t i = 0; ok && i < r->value.end; i++) {
		const uint8_t *p = r->value.data + i;
		size_t n = *p < 0x7f ?
		    0 :
		    bk_control_length((struct bk_bytes){p, r->value.end - i});

		if (n == 0)
			ok = bk_buf_put_u8(&r->line, *p) != -1;
		else
			ok = bk_buf_printf(&r->line, "\\u%04x", p[n - 1]) != -1;
		i += n == 2;
	}
	r->value.end = 0;
	return (ok);
}

static bool
format_tabs(struct rows *r, const struct tally_row *row)
{
	return (bk_buf_printf(&r->line, "%s%s%" PRId64 "%s", r->time,
		    r->has_times ? "\t" : "", row->count,
		    r->has_values ? "\t" : "") != -1 &&
	    bk_buf_put(&r->line, row->value.data, row->value.len) != -1 &&
	    bk_buf_put_u8(&r->line, '\n') != -1);
}

/* Copies a value to r->value, with blanks for its tabs, whose width would depend on the
 * other columns. Returns false when out of memory. */
static bool
expand_tabs(struct rows *r, struct bk_bytes value)
{
	size_t column = 0;

	r->value.end = 0;
	for (const uint8_t *p = value.data, *end = p + value.len, *tab; p < end;
	     p = tab + 1) {
		struct bk_bytes cell = {p, (size_t)(end - p)};
		size_t blanks;

		if ((tab = memchr(p, '\t', cell.len)) == NULL)
			return (bk_buf_put(&r->value, p, cell.len) != -1);
		cell.len = (size_t)(tab - p);
		if (bk_buf_put(&r->value, p, cell.len) == -1)
			return (false);
		column += bk_screen_fit(&cell, UINT16_MAX);
		blanks = TAB_WIDTH - column % TAB_WIDTH;
		column += blanks;
		if (bk_buf_printf(&r->value, "%*s", (int)blanks, "") == -1)
			return (false);
	}
	return (true);
}

/* Shortens the value into r->value, and returns its width, or -1 when out of memory. */
static int
fit_value(struct rows *r, struct bk_bytes value, int columns)
{
	struct bk_bytes text;
	size_t width;

	if (!expand_tabs(r, value))
		return (-1);
	text = bk_buf_content(&r->value);
	width = bk_screen_fit(&text, (size_t)columns);
	if (text.len == r->value.end)
		return ((int)width);
	width = bk_screen_fit(&text, (size_t)columns - strlen(ELLIPSIS));
	r->value.end = text.len;
	return (bk_buf_printf(&r->value, ELLIPSIS) == -1 ?
		-1 :
		(int)(width + strlen(ELLIPSIS)));
}

static bool
format_chart(struct rows *r, const struct tally_row *row)
{
	double share = (double)row->count / (double)r->highest;
	int width = fit_value(r, row->value, MAX(r->value_width, VALUE_MIN));
	/* Only an empty interval has no bar. */
	int bar = MIN(MAX((int)(share * r->bar_width + 0.5), row->count > 0),
	    r->bar_width);
	bool ok = width != -1 &&
	    bk_buf_printf(&r->line, "%-*s%*" PRId64 "%*s", r->time_width,
		r->time, r->count_width, row->count,
		width > 0 ? BK_TABLE_GAP : 0, "") != -1 &&
	    bk_buf_put(&r->line, r->value.data, r->value.end) != -1;
	int gap = BK_TABLE_GAP + r->value_width - width +
	    (width == 0 && r->value_width > 0 ? BK_TABLE_GAP : 0);

	for (int i = 0; ok && bar > 0 && i < gap + bar; i++)
		ok = bk_buf_put_u8(&r->line, i < gap ? ' ' : '#') != -1;
	return (ok && bk_buf_put_u8(&r->line, '\n') != -1);
}

static void
format_time(struct rows *r, const struct tally_row *row)
{
	if (r->has_times)
		bk_local_time(row->start, r->run->o->every % 1000 != 0,
		    r->time);
}

static bool
measure_row(void *arg, const struct tally_row *row)
{
	struct rows *r = arg;
	int width = fit_value(r, row->value, UINT16_MAX);

	format_time(r, row);
	if (r->has_times)
		r->time_width =
		    MAX(r->time_width, (int)strlen(r->time) + BK_TABLE_GAP);
	r->highest = MAX(r->highest, row->count);
	r->value_width = MAX(r->value_width, width);
	return (true);
}

/* Divides the terminal's columns. The last one stays free, because some terminals would
 * wrap there. */
static void
lay_out(struct rows *r, const struct tally *t)
{
	struct winsize size;
	int left =
	    ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ?
	    size.ws_col :
	    DEFAULT_COLUMNS;

	r->highest = 1;
	(void)tally_visit(t, measure_row, r);
	r->count_width = snprintf(NULL, 0, "%" PRId64, r->highest);
	left -= r->time_width + r->count_width + BK_TABLE_GAP + 1;
	if (r->value_width > 0) {
		left -= BK_TABLE_GAP;
		r->value_width = MIN(r->value_width,
		    MAX(left - left / BAR_DIVISOR, VALUE_MIN));
	}
	r->bar_width = MAX(left - r->value_width, 0);
}

static bool
print_row(void *arg, const struct tally_row *row)
{
	struct rows *r = arg;

	r->line.end = 0;
	format_time(r, row);
	if (r->format(r, row))
		return (output_write(r->out, r->run->s->env,
		    bk_buf_content(&r->line)));
	run_record_status(r->run, bk_runtime_fail(BK_ENOMEM, "%s", "--tally"));
	return (false);
}

bool
tally_print(const struct tally *t, struct output *out)
{
	const struct options *o = t->run->o;
	struct rows r = {t->run, out, .has_times = o->every > 0,
	    .has_values = o->printer.format != NULL, .format = format_tabs};
	bool ok;

	if (o->tally_json) {
		r.format = format_json;
	} else if ((r.has_times || r.has_values) && isatty(STDOUT_FILENO)) {
		r.format = format_chart;
		lay_out(&r, t);
	}
	ok = tally_visit(t, print_row, &r);
	bk_buf_fini(&r.line);
	bk_buf_fini(&r.value);
	return (ok);
}
