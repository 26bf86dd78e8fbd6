/* input.c - feeds standard input to the decoder of exports. */
#include "bk-ledger/transfer/input.h"

#include "base/log/log.h"
#include "base/os/clock.h"
#include "base/xalloc.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <sysexits.h>
#include <unistd.h>

#define READ_SIZE (256 * 1024)

static void
on_readable(void *arg, int fd, int what)
{
	struct input *in = arg;

	(void)fd;
	(void)what;
	bk_fd_want(in->watch, 0);
	bk_event_signal(&in->readable);
}

void
input_init(struct input *in, struct bk_loop *loop, const char *name,
    const char *what)
{
	const struct bk_progress_work work = {name, what, bk_progress_copy,
	    &in->state, false};

	/* Until input arrives, its producer may be showing a prompt. */
	*in = (struct input){.loop = loop, .state.resting = true};
	in->watch = bk_fd_new(loop, STDIN_FILENO, 0, on_readable, in);
	in->progress = xnonnull(bk_progress_new(loop, &work));
}

static bool
is_readable(const struct input *in)
{
	struct pollfd ready = {STDIN_FILENO, POLLIN, 0};

	return (in->watch == NULL || poll(&ready, 1, 0) == 1);
}

/* Let the event loop run at least once, so that the entries decoded so far are
 * sent, and until there is input. */
static void
await_input(struct input *in)
{
	struct bk_env *env = bk_loop_env(in->loop);

	if (is_readable(in)) {
		(void)bk_sleep(env, 0);
		return;
	}
	bk_fd_want(in->watch, BK_READABLE);
	(void)bk_event_wait(env, &in->readable, BK_FOREVER);
}

/* Append input to the decoder's buffer. Return false at the end of the input,
 * and after reporting an error. */
static bool
fill(struct input *in)
{
	uint8_t *to = xbuf_reserve(&in->d.input, READ_SIZE);
	ssize_t n = -1;

	for (;;) {
		await_input(in);
		n = read(STDIN_FILENO, to, READ_SIZE);
		if (n >= 0 || (errno != EINTR && errno != EAGAIN))
			break;
	}
	if (n > 0) {
		bk_buf_commit(&in->d.input, (size_t)n);
		in->state.resting = false;
	} else if (n == -1) {
		bk_log(BK_LOG_ERROR, "standard input: %s", strerror(errno));
		in->code = EX_IOERR;
	}
	return (n > 0);
}

/* Report why the input ends with the item `item`, and return the exit status. */
static int
check_end(struct input *in, enum export_item item)
{
	struct export_decoder *d = &in->d;

	if (item == EXPORT_END && export_unread(d) == 0 && !fill(in))
		return (in->code);
	if (item == EXPORT_NEWER) {
		bk_log(BK_LOG_ERROR,
		    "standard input: the export has a newer format; upgrade "
		    "bk-ledger");
		return (EX_CONFIG);
	}
	if (item == EXPORT_NO_MEMORY) {
		bk_log(BK_LOG_ERROR, "out of memory");
		return (EX_OSERR);
	}
	if (item == EXPORT_END)
		bk_log(BK_LOG_ERROR,
		    "standard input: other data follows the end of the export");
	else if (item == EXPORT_MORE)
		bk_log(BK_LOG_ERROR,
		    "standard input: the export is truncated after %" PRId64
		    " bytes",
		    d->offset + (int64_t)bk_buf_len(&d->input));
	else
		bk_log(BK_LOG_ERROR,
		    "standard input: invalid export at byte %" PRId64 ": %s",
		    d->offset, d->why);
	return (EX_DATAERR);
}

/* Retention dates imported entries by the creation of the next ledger, and does not cut
 * a byte stream. Return the exit status for the ledger that begins here. */
static int
check_age(const struct input *in)
{
	const struct bk_ledger_meta *m = &in->d.meta;

	if (in->max_age_ms == 0 || in->state.n == 0 || !m->has_ctime ||
	    bk_wall_ms() - m->ctime_ms <= in->max_age_ms ||
	    bk_ledger_meta_custom(m, BK_STREAM_KEY) != NULL)
		return (EX_OK);
	bk_log(BK_LOG_ERROR,
	    "the export has entries that are now older than the log's --keep-time; add '--age-limits keep' to let them expire, or '--age-limits drop' to remove the limit");
	return (EX_USAGE);
}

static enum export_item
next_item(struct input *in, bool waits)
{
	enum export_item item;

	while ((item = export_decode(&in->d)) == EXPORT_MORE) {
		if (!waits && !is_readable(in))
			return (in->item = EXPORT_MORE);
		if (!fill(in))
			break;
	}
	if (in->code == EX_OK && (item == EXPORT_MORE || item >= EXPORT_END))
		in->code = check_end(in, item);
	if (in->code == EX_OK && item == EXPORT_LEDGER)
		in->code = check_age(in);
	if (item == EXPORT_RUN)
		in->state.n += in->d.npayloads;
	in->state.total = (uint64_t)in->d.entries;
	return (in->item = in->code == EX_OK ? item : EXPORT_INVALID);
}

enum export_item
input_next(struct input *in)
{
	return (next_item(in, true));
}

enum export_item
input_try_next(struct input *in)
{
	return (next_item(in, false));
}

void
input_fini(struct input *in)
{
	bk_progress_free(in->progress);
	bk_fd_free(in->watch);
	export_decoder_fini(&in->d);
}
