/* progress.c - computes progress and rates, and draws the progress line. */
#include "tool/progress.h"

#include "base/buf.h"
#include "base/log/log.h"
#include "base/text/printable.h"
#include "config/opt/common.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <termios.h>
#include <unistd.h>

#define PERIOD (500 * BK_MS)
#define FIRST_DRAW BK_SECOND /* Delay before the first line is drawn. */
/* The rate calculation ignores this much time at the start of an operation,
 * because work often begins with a burst. */
#define WARM_UP (FIRST_DRAW / 2)
/* Interval between rate samples. A displayed rate is the average over the last
 * one to two intervals. */
#define RATE_PERIOD (5 * BK_SECOND)
#define TARGET_MAX 255 /* A longer name is shortened. */
#define COLUMNS 80     /* Used if the terminal width is unknown. */
/* An estimated remaining time of this many seconds or more is not shown. */
#define LEFT_MAX 8640000
/* A lower rate of items per second is not shown, because it would read 0.0. */
#define RATE_MIN 0.1

/* The progress at one point in time. */
struct mark {
	int64_t at; /* Monotonic time in nanoseconds. */
	uint64_t n, bytes;
	double fraction;
};

struct bk_progress {
	struct bk_progress_work work;
	struct bk_signal *sigusr1;
	struct bk_timer *timer; /* NULL if no progress line is drawn. */
	/* Two past samples of the progress. Rates are measured from `older` to
	 * the present. Every RATE_PERIOD, `newer` is copied to `older` and a
	 * new sample is taken. */
	struct mark older, newer;
	bool began;
	bool drawn;
};

/* Flags for the fields of a progress line. shapes[] lists the combinations of
 * fields from widest to narrowest, and the first one that fits the terminal is
 * drawn. */
enum { TARGET = 1, COUNT = 2, SIZE = 4, PERCENT = 8, RATE = 16, LEFT = 32 };
static const unsigned shapes[] = {
    TARGET | COUNT | SIZE | RATE | LEFT,
    COUNT | SIZE | RATE | LEFT,
    PERCENT | RATE | LEFT,
    PERCENT | LEFT,
    PERCENT,
};

/* The values that a progress line displays. */
struct view {
	const struct bk_progress_work *work;
	struct bk_progress_state now;
	double fraction;        /* Fraction done, from 0 to 1; 0 if unknown. */
	double rate, byte_rate; /* Items and bytes per second. */
	int64_t left;           /* Estimated seconds left, or -1 if unknown. */
};

static double
fraction_done(const struct bk_progress_state *now)
{
	double fraction = 0;

	if (now->all_bytes > 0)
		fraction = (double)now->bytes / (double)now->all_bytes;
	else if (now->total > 0)
		fraction = ((double)now->n + now->part) / (double)now->total;
	return (fraction < 1 ? fraction : 1);
}

static void
compute_rates(struct view *v, const struct mark *then, const struct mark *now)
{
	double seconds = (double)(now->at - then->at) / (double)BK_SECOND, left;

	v->left = -1;
	if (seconds <= 0)
		return;
	v->rate = ((double)now->n - (double)then->n) / seconds;
	v->byte_rate = ((double)now->bytes - (double)then->bytes) / seconds;
	if (now->fraction <= then->fraction)
		return;
	left = (1 - now->fraction) * seconds / (now->fraction - then->fraction);
	if (left < LEFT_MAX)
		v->left = (int64_t)left;
}

static struct mark
mark(const struct view *v)
{
	return (
	    (struct mark){bk_clock_now(), v->now.n, v->now.bytes, v->fraction});
}

static struct view
look(struct bk_progress *p)
{
	struct view v = {.work = &p->work};
	struct mark now;

	p->work.look(p->work.arg, &v.now);
	v.fraction = fraction_done(&v.now);
	now = mark(&v);
	if (now.at - p->newer.at >= RATE_PERIOD) {
		p->older = p->newer;
		p->newer = now;
	}
	compute_rates(&v, &p->older, &now);
	return (v);
}

/* Functions that format a progress line. */

/* Append a label with its first word in the singular, so that "entries stored"
 * becomes "entry stored". */
static void
put_singular(struct bk_buf *line, const char *what)
{
	int len = (int)strcspn(what, " ");

	if (strncmp(what, "entries", (size_t)len) == 0)
		(void)bk_buf_printf(line, " entry%s", what + len);
	else
		(void)bk_buf_printf(line, " %.*s%s",
		    len - (what[len - 1] == 's'), what, what + len);
}

static void
put_count(struct bk_buf *line, const struct view *v, bool with_target)
{
	if (with_target) {
		const char *target = v->work->target;

		(void)bk_put_printable(line,
		    (struct bk_bytes){(const uint8_t *)target,
			strnlen(target, TARGET_MAX)});
		(void)bk_buf_printf(line, ": ");
	}
	(void)bk_buf_printf(line, "%" PRIu64, v->now.n);
	if (v->now.total > 0)
		(void)bk_buf_printf(line, " of %" PRIu64, v->now.total);
	if (v->now.total == 0 && v->now.n == 1)
		put_singular(line, v->work->what);
	else
		(void)bk_buf_printf(line, " %s", v->work->what);
}

static void
put_percent(struct bk_buf *line, const struct view *v)
{
	if (v->now.total + v->now.all_bytes > 0)
		(void)bk_buf_printf(line, "%d%%", (int)(100 * v->fraction));
	else
		(void)bk_buf_printf(line, "%" PRIu64, v->now.n);
}

static void
put_size(struct bk_buf *line, const struct view *v)
{
	char done[16], all[16];

	if (v->now.bytes == 0 && v->now.all_bytes == 0)
		return;
	bk_human_size((int64_t)v->now.bytes, done);
	bk_human_size((int64_t)v->now.all_bytes, all);
	(void)bk_buf_printf(line, ", %s%s%s", done,
	    v->now.all_bytes > 0 ? " of " : "",
	    v->now.all_bytes > 0 ? all : "");
}

static void
put_rate(struct bk_buf *line, const struct view *v)
{
	char bytes[16];

	bk_human_size((int64_t)v->byte_rate, bytes);
	if (v->now.bytes > 0)
		(void)bk_buf_printf(line, ", %s/s", bytes);
	else if (v->rate >= RATE_MIN)
		(void)bk_buf_printf(line,
		    v->rate < 10 ? ", %.1f/s" : ", %.0f/s", v->rate);
}

static void
put_left(struct bk_buf *line, const struct view *v)
{
	int hours = (int)(v->left / 3600), minutes = (int)(v->left / 60 % 60),
	    seconds = (int)(v->left % 60);

	if (v->left <= 0)
		return;
	if (hours > 0)
		(void)bk_buf_printf(line, ", %d:%02d:%02d left", hours, minutes,
		    seconds);
	else
		(void)bk_buf_printf(line, ", %d:%02d left", minutes, seconds);
}

static void
put_line(struct bk_buf *line, const struct view *v, unsigned shape)
{
	line->start = line->end = 0;
	if ((shape & COUNT) != 0)
		put_count(line, v, (shape & TARGET) != 0);
	if ((shape & PERCENT) != 0)
		put_percent(line, v);
	if ((shape & SIZE) != 0)
		put_size(line, v);
	if ((shape & RATE) != 0)
		put_rate(line, v);
	if ((shape & LEFT) != 0)
		put_left(line, v);
}

/* Functions that draw on the terminal. */

/* Return the current width of the terminal, which the user may resize. */
static size_t
columns(void)
{
	struct winsize size;

	if (ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == -1 || size.ws_col == 0)
		return (COLUMNS);
	return (size.ws_col);
}

/* Return whether another process owns the terminal's current line: another job is in
 * the foreground, or a line is being read without echo, as for a password. Both can
 * change at any time. */
static bool
is_line_taken(void)
{
	pid_t foreground = tcgetpgrp(STDERR_FILENO);
	struct termios mode;

	return ((foreground != -1 && foreground != getpgrp()) ||
	    (tcgetattr(STDERR_FILENO, &mode) == 0 &&
		(mode.c_lflag & (ICANON | ECHO)) == ICANON));
}

void
bk_progress_hide(struct bk_progress *p)
{
	if (p == NULL || !p->drawn)
		return;
	if (!is_line_taken())
		(void)fputs("\r\033[K", stderr);
	p->drawn = false;
}

/* Draw the widest line that fits. The last column stays empty, because many
 * terminals wrap after writing to it. */
static void
draw(struct bk_progress *p, const struct view *v)
{
	size_t width = columns(), i = 0;
	struct bk_buf line;

	bk_buf_init(&line);
	do
		put_line(&line, v, shapes[i++]);
	while (
	    bk_buf_len(&line) >= width && i < sizeof(shapes) / sizeof(*shapes));
	if (bk_buf_len(&line) < width) {
		(void)fprintf(stderr, "\r%.*s\033[K", (int)bk_buf_len(&line),
		    (const char *)bk_buf_head(&line));
		p->drawn = true;
	}
	bk_buf_fini(&line);
}

static void
on_timer(void *arg)
{
	struct bk_progress *p = arg;
	struct view v = look(p);

	if (!p->began) {
		p->began = true;
		p->older = p->newer = mark(&v);
		bk_timer_set(p->timer, FIRST_DRAW - WARM_UP);
		return;
	}
	if (v.now.resting || is_line_taken())
		bk_progress_hide(p);
	else
		draw(p, &v);
	bk_timer_set(p->timer, PERIOD);
}

/* Erase the progress line and print a diagnostic message. The next timer tick
 * redraws the progress line below the message. */
static void
log_above(void *arg, enum bk_severity severity, const char *text)
{
	(void)severity;
	bk_progress_hide(arg);
	(void)fprintf(stderr, "%s: %s\n", bk_log_program(), text);
}

static void
on_sigusr1(void *arg, int signo)
{
	struct view v = look(arg);
	struct bk_buf line;

	(void)signo;
	bk_buf_init(&line);
	put_line(&line, &v, shapes[0]);
	bk_log(BK_LOG_NOTICE, "%.*s", (int)bk_buf_len(&line),
	    (const char *)bk_buf_head(&line));
	bk_buf_fini(&line);
}

/* The functions below create and free a progress display. */

static bool
should_draw(const struct bk_progress_work *work)
{
	const char *term = getenv("TERM");
	struct stat out;

	if (bk_common.quiet || !isatty(STDERR_FILENO) || term == NULL ||
	    strcmp(term, "dumb") == 0)
		return (false);
	return (!work->prints ||
	    (fstat(STDOUT_FILENO, &out) == 0 && S_ISREG(out.st_mode)));
}

void
bk_progress_copy(void *arg, struct bk_progress_state *now)
{
	*now = *(const struct bk_progress_state *)arg;
}

struct bk_progress *
bk_progress_new(struct bk_loop *loop, const struct bk_progress_work *work)
{
	struct bk_progress *p = calloc(1, sizeof(*p));

	if (p == NULL)
		return (NULL);
	p->work = *work;
	p->older.at = p->newer.at = bk_clock_now();
	p->sigusr1 = bk_signal_new(loop, SIGUSR1, on_sigusr1, p);
	if (should_draw(work) &&
	    (p->timer = bk_timer_new(loop, on_timer, p)) != NULL) {
		bk_timer_set(p->timer, WARM_UP);
		bk_log_to(log_above, p);
	}
	return (p);
}

bool
bk_progress_is_visible(const struct bk_progress *p)
{
	return (p != NULL && p->timer != NULL);
}

void
bk_progress_free(struct bk_progress *p)
{
	if (p == NULL)
		return;
	bk_progress_hide(p);
	if (p->timer != NULL) {
		bk_log_to(NULL, NULL);
		bk_timer_free(p->timer);
	}
	bk_signal_free(p->sigusr1);
	free(p);
}
