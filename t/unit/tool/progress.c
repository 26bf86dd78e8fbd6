/* progress.c - tests the progress line on a pseudo-terminal. */
#include "tool/progress.h"

#include "base/log/log.h"
#include "config/opt/common.h"
#include "t/lib/tap.h"

#include <err.h>
#include <fcntl.h>
#include <pty.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#define TIMEOUT (20 * BK_SECOND)

static int terminal; /* The master side of the pseudo-terminal. */
static struct bk_loop *loop;

/* Simulate work that starts half done and advances by 2% at each call. */
static void
work_on(void *arg, struct bk_progress_state *now)
{
	int *looks = arg;

	++*looks;
	now->n = 500 + (uint64_t)*looks * 20;
	now->total = 1000;
	now->bytes = now->n * 2048;
}

static void
resize(unsigned short width)
{
	struct winsize size = {.ws_row = 25, .ws_col = width};
	char old;

	while (read(terminal, &old, 1) == 1)
		continue; /* Discard output drawn at the old width. */
	if (ioctl(terminal, TIOCSWINSZ, &size) == -1)
		err(1, "window size");
}

/* Return the terminal's output up to, but excluding, end. Returns "" on
 * timeout. */
static const char *
screen(const char *end)
{
	static char text[4096];
	int64_t due = bk_clock_now() + TIMEOUT;
	bool never = false;
	size_t len = 0;

	while (bk_clock_now() < due) {
		/* Read single bytes, to leave later output for the next
		 * call. */
		while (len < sizeof(text) - 1 &&
		    read(terminal, text + len, 1) == 1) {
			text[++len] = '\0';
			if (len >= strlen(end) &&
			    strcmp(text + len - strlen(end), end) == 0) {
				text[len - strlen(end)] = '\0';
				return (text);
			}
		}
		(void)bk_loop_run_until(loop, &never,
		    bk_clock_now() + 20 * BK_MS);
	}
	return ("");
}

static bool
ends_in(const char *text, const char *end)
{
	return (strlen(text) >= strlen(end) &&
	    strcmp(text + strlen(text) - strlen(end), end) == 0);
}

static void
test_widths(void)
{
	const char *line = screen("\033[K");

	tap_case("the progress line adapts to the width of the terminal");
	ok(strncmp(line, "\rnumbers: ", 10) == 0 &&
		strstr(line, " of 1000 entries, ") != NULL &&
		strstr(line, "K/s, ") != NULL && ends_in(line, " left"),
	    "a wide terminal shows all fields: %s", line + 1);
	ok(strstr(line, ", 0:0") == NULL,
	    "the initial burst does not affect the time estimate");
	resize(30);
	line = screen("\033[K");
	ok(strlen(line + 1) < 30 && strstr(line, "%, ") != NULL &&
		ends_in(line, " left"),
	    "a narrow terminal shows the percentage and time left: %s",
	    line + 1);
	resize(6);
	line = screen("\033[K");
	ok(strlen(line + 1) < 6 && ends_in(line, "%"),
	    "6 columns show only the percentage: %s", line + 1);
	resize(80);
}

static void
test_other_lines(struct bk_progress *p)
{
	const char *line;

	tap_case("log messages and SIGUSR1 output replace the progress line");
	(void)screen("\033[K");
	bk_log(BK_LOG_ERROR, "bookie b2 lost");
	is_str(screen("\n"), "\r\033[Kprog: bookie b2 lost\r",
	    "a log message replaces the progress line");
	ok(strncmp(screen("\033[K"), "\rnumbers: ", 10) == 0,
	    "the progress line is redrawn below it");
	(void)raise(SIGUSR1);
	line = screen("\n");
	ok(strstr(line, "\r\033[Kprog: numbers: ") != NULL &&
		ends_in(line, " left\r"),
	    "SIGUSR1 prints the progress as a permanent line");
	(void)screen("\033[K");
	bk_progress_hide(p);
	is_str(screen("\033[K"), "\r", "bk_progress_hide() erases the line");
}

static void
toggle_echo(void)
{
	struct termios mode;

	if (tcgetattr(STDERR_FILENO, &mode) == -1)
		err(1, "terminal mode");
	mode.c_lflag ^= ECHO;
	if (tcsetattr(STDERR_FILENO, TCSANOW, &mode) == -1)
		err(1, "terminal mode");
}

static void
test_password(const int *looks)
{
	bool never = false;

	tap_case("the progress line leaves a password prompt alone");
	(void)screen("\033[K");
	toggle_echo();
	(void)fputs("Password:", stderr);
	for (int before = *looks; *looks == before;)
		(void)bk_loop_run_until(loop, &never,
		    bk_clock_now() + 20 * BK_MS);
	(void)fputs("answered", stderr);
	toggle_echo();
	ok(ends_in(screen("answered"), "Password:"), "the prompt is intact");
	ok(strncmp(screen("\033[K"), "\rnumbers: ", 10) == 0,
	    "the line returns afterwards");
}

static void
test_silence(const struct bk_progress_work *work)
{
	struct bk_progress *p;

	tap_case("no progress line is drawn on a dumb terminal or with -q");
	(void)setenv("TERM", "dumb", 1);
	p = bk_progress_new(loop, work);
	ok(!bk_progress_is_visible(p), "a dumb terminal gets no progress line");
	(void)raise(SIGUSR1);
	ok(strncmp(screen("\n"), "prog: numbers: ", 15) == 0,
	    "SIGUSR1 still prints the progress");
	bk_progress_free(p);
	(void)setenv("TERM", "xterm", 1);
	bk_common.quiet = true;
	p = bk_progress_new(loop, work);
	ok(!bk_progress_is_visible(p), "-q suppresses the progress line");
	bk_progress_free(p);
	bk_common.quiet = false;
}

static void
work_on_one_item(void *arg, struct bk_progress_state *now)
{
	int *looks = arg;

	now->total = 1;
	now->part = (*looks)++ > 0 ? 1 : 0;
}

static void
test_zeros(void)
{
	int looks = 0;
	const struct bk_progress_work work = {
	    .target = "big",
	    .what = "ledgers",
	    .look = work_on_one_item,
	    .arg = &looks,
	};
	struct bk_progress *p = bk_progress_new(loop, &work);

	tap_case("a rate or remaining time that would read as zero is omitted");
	(void)raise(SIGUSR1);
	ok(ends_in(screen("\n"), "big: 0 of 1 ledgers\r"),
	    "only the count is shown");
	bk_progress_free(p);
}

int
main(void)
{
	int other, looks = 0;
	const struct bk_progress_work work = {
	    .target = "numbers",
	    .what = "entries",
	    .look = work_on,
	    .arg = &looks,
	};
	struct bk_progress *p;

	if (openpty(&terminal, &other, NULL, NULL, NULL) == -1 ||
	    dup2(other, STDERR_FILENO) == -1 ||
	    fcntl(terminal, F_SETFL, O_NONBLOCK) == -1)
		err(1, "terminal");
	(void)setenv("TERM", "xterm", 1);
	bk_log_init("prog", BK_LOG_WARNING, false);
	loop = bk_loop_new();
	resize(80);
	p = bk_progress_new(loop, &work);
	test_widths();
	test_other_lines(p);
	test_password(&looks);
	bk_progress_free(p);
	(void)screen("\r\033[K");
	test_silence(&work);
	test_zeros();
	bk_loop_free(loop);
	return (tap_done());
}
