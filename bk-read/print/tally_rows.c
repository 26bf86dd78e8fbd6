/* tally_rows.c - formats rows with tabs, as JSON, or as a bar chart for a terminal. */
#include "bk-read/print/tally_rows.h"

#include "base/text/printable.h"
#include "base/xalloc.h"
#include "bk-read/print/figures.h"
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
/* The figures of --stats are shortened if they leave values and bars fewer columns. */
#define ROOM_MIN 16
#define LONG_FIGURES 6
#define SHORT_FIGURES 3
#define MINUTE_MS 60000
#define COUNT_TITLE "count"

struct rows {
	struct run *run;
	struct output *out;
	bool has_times, has_values, has_figures;
	struct bk_buf line, value;
	char time[BK_LOCAL_TIME];
	/* The layout of a chart. */
	int64_t highest;
	int time_width, count_width, value_width, bar_width;
	struct figure_columns figures;
	/* If all rows with figures have one date, the titles show it instead. `date_len`
	 * includes its "T". */
	char first_time[BK_LOCAL_TIME];
	size_t date_len;
	void (*format)(struct rows *r, const struct tally_row *row);
};

/* format_json(), format_tabs() and format_chart() append a row to r->line. */

static void
format_json(struct rows *r, const struct tally_row *row)
{
	struct bk_json j = bk_json_begin(&r->value);

	if (r->has_times) {
		bk_json_int(&j, "ts", row->start);
		bk_json_text(&j, "time", r->time);
	}
	bk_json_int(&j, "count", row->count);
	if (r->has_figures)
		figures_put_json(&j, row->summary);
	if (r->has_values && row->count > 0)
		bk_json_exact(&j, "value", row->value);
	xcheck(bk_json_end(&j));
	/* JSON allows DEL and U+0080 to U+009F in a string, but a terminal may obey them. */
	for (size_t i = 0; i < r->value.end; i++) {
		const uint8_t *p = r->value.data + i;
		size_t n = *p < 0x7f ?
		    0 :
		    bk_control_length((struct bk_bytes){p, r->value.end - i});

		if (n == 0) {
			xbuf_put_u8(&r->line, *p);
		} else {
			xbuf_printf(&r->line, "\\u%04x", p[n - 1]);
		}
		i += n == 2;
	}
	r->value.end = 0;
}

static void
format_tabs(struct rows *r, const struct tally_row *row)
{
	xbuf_printf(&r->line, "%s%s%" PRId64, r->time, r->has_times ? "\t" : "",
	    row->count);
	if (r->has_figures)
		figures_put_tabs(&r->line, row->summary);
	if (r->has_values)
		xbuf_put_u8(&r->line, '\t');
	xbuf_put(&r->line, row->value.data, row->value.len);
	xbuf_put_u8(&r->line, '\n');
}

/* Copies a value to r->value, with blanks for its tabs, whose width would depend on
 * the other columns. */
static void
expand_tabs(struct rows *r, struct bk_bytes value)
{
	size_t column = 0;

	r->value.end = 0;
	for (const uint8_t *p = value.data, *end = p + value.len, *tab; p < end;
	     p = tab + 1) {
		struct bk_bytes cell = {p, (size_t)(end - p)};
		size_t blanks;

		if ((tab = memchr(p, '\t', cell.len)) == NULL) {
			xbuf_put(&r->value, p, cell.len);
			return;
		}
		cell.len = (size_t)(tab - p);
		xbuf_put(&r->value, p, cell.len);
		column += bk_screen_fit(&cell, UINT16_MAX);
		blanks = TAB_WIDTH - column % TAB_WIDTH;
		column += blanks;
		xbuf_printf(&r->value, "%*s", (int)blanks, "");
	}
}

/* Shortens the value into r->value, and returns its width. */
static int
fit_value(struct rows *r, struct bk_bytes value, int columns)
{
	struct bk_bytes text;
	size_t width;

	expand_tabs(r, value);
	text = bk_buf_content(&r->value);
	width = bk_screen_fit(&text, (size_t)columns);
	if (text.len == r->value.end)
		return ((int)width);
	width = bk_screen_fit(&text, (size_t)columns - strlen(ELLIPSIS));
	r->value.end = text.len;
	xbuf_printf(&r->value, ELLIPSIS);
	return ((int)(width + strlen(ELLIPSIS)));
}

static void
format_chart(struct rows *r, const struct tally_row *row)
{
	double share = r->has_figures ?
	    figures_share(&r->figures, row->summary) :
	    (double)row->count / (double)r->highest;
	int width = fit_value(r, row->value, MAX(r->value_width, VALUE_MIN));
	/* Every positive share has a bar. */
	int bar = MIN(MAX((int)(share * r->bar_width + 0.5), share > 0),
	    r->bar_width);
	int gap = BK_TABLE_GAP + r->value_width - width +
	    (width == 0 && r->value_width > 0 ? BK_TABLE_GAP : 0);

	xbuf_printf(&r->line, "%-*s%*" PRId64, r->time_width,
	    r->time + r->date_len, r->count_width, row->count);
	if (r->has_figures)
		figures_put_columns(&r->line, &r->figures, row->summary);
	xbuf_printf(&r->line, "%*s", width > 0 ? BK_TABLE_GAP : 0, "");
	xbuf_put(&r->line, r->value.data, r->value.end);
	for (int i = 0; bar > 0 && i < gap + bar; i++)
		xbuf_put_u8(&r->line, i < gap ? ' ' : '#');
	xbuf_put_u8(&r->line, '\n');
}

static void
format_time(struct rows *r, const struct tally_row *row)
{
	int64_t every = r->run->o->every;

	if (!r->has_times)
		return;
	bk_local_time(row->start, every % 1000 != 0, r->time);
	/* To leave space for the figures, omit the UTC offset, and seconds that are always 0. */
	if (r->has_figures && r->format == format_chart)
		r->time[strlen(r->time) -
		    strlen(every % MINUTE_MS == 0 ? ":00+00:00" : "+00:00")] =
		    '\0';
}

static void
measure_time(struct rows *r)
{
	r->time_width = MAX(r->time_width, (int)strlen(r->time) + BK_TABLE_GAP);
	if (r->has_figures && *r->first_time == '\0') {
		memcpy(r->first_time, r->time, sizeof(r->time));
		r->date_len = strcspn(r->time, "T") + 1;
	} else if (memcmp(r->first_time, r->time, r->date_len) != 0) {
		r->date_len = 0;
	}
}

static bool
measure_row(void *arg, const struct tally_row *row)
{
	struct rows *r = arg;
	int width = fit_value(r, row->value, UINT16_MAX);

	format_time(r, row);
	if (r->has_times)
		measure_time(r);
	if (r->has_figures)
		figures_measure(&r->figures, row->summary);
	r->highest = MAX(r->highest, row->count);
	r->value_width = MAX(r->value_width, width);
	return (true);
}

/* Measures all rows, and returns how many columns are left for values and bars. The last
 * column stays free, because some terminals would wrap there. */
static int
measure(struct rows *r, const struct tally *t, int figure_digits)
{
	struct winsize size;
	int columns =
	    ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ?
	    size.ws_col :
	    DEFAULT_COLUMNS;

	r->highest = 1;
	r->figures = (struct figure_columns){.ndigits = figure_digits};
	(void)tally_visit(t, measure_row, r);
	r->count_width = snprintf(NULL, 0, "%" PRId64, r->highest);
	if (r->date_len > 0)
		r->time_width = MAX(r->time_width - (int)r->date_len,
		    (int)r->date_len - 1 + BK_TABLE_GAP);
	if (r->has_figures) {
		r->count_width = MAX(r->count_width, (int)strlen(COUNT_TITLE));
		columns -= figures_width(&r->figures);
	}
	return (columns - r->time_width - r->count_width - BK_TABLE_GAP - 1);
}

/* Divides the terminal's columns. */
static void
lay_out(struct rows *r, const struct tally *t)
{
	bool has_bars = r->has_times || r->has_values;
	int left = measure(r, t, LONG_FIGURES);

	if (r->has_figures && has_bars && left < ROOM_MIN + r->value_width)
		left = measure(r, t, SHORT_FIGURES);
	if (r->value_width > 0) {
		left -= BK_TABLE_GAP;
		r->value_width = MIN(r->value_width,
		    MAX(left - left / BAR_DIVISOR, VALUE_MIN));
	}
	r->bar_width = has_bars ? MAX(left - r->value_width, 0) : 0;
}
static bool
print_line(struct rows *r)
{
	return (output_write(r->out, r->run->s->env, bk_buf_content(&r->line)));
}

static bool
print_titles(struct rows *r)
{
	xbuf_printf(&r->line, "%-*.*s%*s", r->time_width,
	    MAX((int)r->date_len - 1, 0), r->first_time, r->count_width,
	    COUNT_TITLE);
	figures_put_columns(&r->line, &r->figures, NULL);
	xbuf_put_u8(&r->line, '\n');
	return (print_line(r));
}

static bool
print_row(void *arg, const struct tally_row *row)
{
	struct rows *r = arg;

	r->line.end = 0;
	format_time(r, row);
	r->format(r, row);
	return (print_line(r));
}

bool
tally_print(const struct tally *t, struct output *out)
{
	const struct options *o = t->run->o;
	struct rows r = {t->run, out, .has_times = o->every > 0,
	    .has_values = o->printer.format != NULL,
	    .has_figures = o->stats != NULL, .format = format_tabs};
	bool has_columns = r.has_times || r.has_values || r.has_figures;
	bool ok = true;

	if (o->tally_json) {
		r.format = format_json;
	} else if (has_columns && isatty(STDOUT_FILENO)) {
		r.format = format_chart;
		lay_out(&r, t);
		ok = !r.has_figures || print_titles(&r);
	}
	ok = ok && tally_visit(t, print_row, &r);
	bk_buf_fini(&r.line);
	bk_buf_fini(&r.value);
	return (ok);
}
