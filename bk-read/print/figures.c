/* figures.c - formats figures in full for programs, and shortened for a terminal. */
#include "bk-read/print/figures.h"

#include "base/xalloc.h"
#include "format/print/table.h"

#include <float.h>
#include <sys/param.h>

#define ABSENT "-"
/* A terminal shows every digit of a whole number up to this length. */
#define WHOLE_DIGITS 20

static const char *const names[FIGURES] = {"sum", "min", "mean", "p50", "p90",
    "p99", "max"};

/* Returns a figure in `text`, or `absent` if the summary lacks it. */
static const char *
format(const struct summary *s, enum figure figure, int ndigits,
    const char *absent, char text[DECIMAL_TEXT])
{
	struct decimal d;

	if (!summary_figure(s, figure, &d))
		return (absent);
	if (d.exponent <= WHOLE_DIGITS)
		ndigits = MAX(ndigits, d.exponent);
	decimal_round(&d, ndigits);
	decimal_print(&d, text);
	return (text);
}

void
figures_put_json(struct bk_json *j, const struct summary *s)
{
	char text[DECIMAL_TEXT];

	for (enum figure i = 0; i < FIGURES; i++)
		bk_json_literal(j, names[i],
		    format(s, i, DECIMAL_DIGITS, "null", text));
}

void
figures_put_tabs(struct bk_buf *line, const struct summary *s)
{
	char text[DECIMAL_TEXT];

	for (enum figure i = 0; i < FIGURES; i++) {
		const char *figure = format(s, i, DECIMAL_DIGITS, ABSENT, text);

		xbuf_put_u8(line, '\t');
		xbuf_put(line, figure, strlen(figure));
	}
}

/* Only a positive p99 has a bar. */
static bool
get_bar(const struct summary *s, struct decimal *p99)
{
	return (summary_figure(s, FIGURE_P99, p99) && p99->sign > 0);
}

void
figures_measure(struct figure_columns *c, const struct summary *s)
{
	struct number highest = decimal_number(&c->highest), own;
	char text[DECIMAL_TEXT];
	struct decimal p99;

	for (enum figure i = 0; i < FIGURES; i++) {
		int width = (int)strlen(format(s, i, c->ndigits, ABSENT, text));

		c->widths[i] = MAX(c->widths[i], width);
	}
	if (!get_bar(s, &p99))
		return;
	own = decimal_number(&p99);
	if (number_compare(&own, &highest) > 0)
		decimal_set(&c->highest, &own);
}

static int
column_width(const struct figure_columns *c, enum figure figure)
{
	return (
	    BK_TABLE_GAP + MAX(c->widths[figure], (int)strlen(names[figure])));
}

int
figures_width(const struct figure_columns *c)
{
	int width = 0;

	for (enum figure i = 0; i < FIGURES; i++)
		width += column_width(c, i);
	return (width);
}

void
figures_put_columns(struct bk_buf *line, const struct figure_columns *c,
    const struct summary *s)
{
	char text[DECIMAL_TEXT];

	for (enum figure i = 0; i < FIGURES; i++)
		xbuf_printf(line, "%*s", column_width(c, i),
		    s != NULL ? format(s, i, c->ndigits, ABSENT, text) :
				names[i]);
}

double
figures_share(const struct figure_columns *c, const struct summary *s)
{
	struct decimal p99;

	if (!get_bar(s, &p99))
		return (0);
	return (MAX(decimal_share(&p99, &c->highest), DBL_MIN));
}
