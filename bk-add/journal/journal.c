/*
 * journal.c - runs journalctl and cuts its output into entries.
 *
 * journalctl starts at the last stored entry, not after it. If its first entry
 * is another one, the journal has dropped the stored entry, and perhaps unstored
 * ones too. (With --after-cursor, journalctl would skip that first entry.) Each
 * attempt to open the log discards the unstored input and starts over.
 */
#include "bk-add/journal/journal.h"

#include "base/array.h"
#include "base/log.h"
#include "bk-add/journal/cursor.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

#define READ_SIZE 65536

struct journal {
	const struct options *o;
	struct bk_runtime *s;
	struct bk_ingest *feed;
	struct bk_timer
	    *drained;            /* Resumes reading after an acknowledgement. */
	struct last_ledger last; /* What the latest search saw. */

	pid_t child; /* 0 unless journalctl has been started. */
	int fd;
	struct bk_fd *watch;
	struct bk_buf output;
	size_t returned; /* Bytes of `output` that are in the last item. */
	size_t scanned;  /* Bytes of `output` known to have no newline. */

	struct bk_journal_position at;
	/* True until the first entry of journalctl has been checked. */
	bool expects_stored;
	/* True once a ledger was described since the search. */
	bool has_ledger;
	bool in_parts; /* True until the last part has been returned. */
	bool draining, needs_ledger, stopping, complete, lost;
	int exit;
};

static enum bk_input_result
fail(struct journal *j, int status, const char *why)
{
	bk_log(BK_LOG_ERROR, "journalctl: cannot read the journal: %s", why);
	j->exit = status;
	return (BK_INPUT_BAD);
}

/* Wait for journalctl, which has ended or is killed. Return its wait status. */
static int
reap(struct journal *j, bool kill_it)
{
	int status = 0;

	if (j->child == 0)
		return (0);
	if (kill_it)
		(void)kill(j->child, SIGKILL);
	while (waitpid(j->child, &status, 0) == -1 && errno == EINTR)
		continue;
	bk_fd_free(j->watch);
	(void)close(j->fd);
	j->child = 0;
	return (status);
}

static void
on_readable(void *arg, int fd, int what)
{
	struct journal *j = arg;

	(void)fd;
	(void)what;
	bk_fd_want(j->watch, 0);
	bk_ingest_resume(j->feed);
}

/* Return the command line of journalctl, from malloc(), or NULL. */
static const char **
command(const struct journal *j)
{
	static const char *const fixed[] = {"journalctl", "--output=json",
	    "--all", "--no-tail", "--no-pager", "--boot=all"};
	const struct bk_input_spec *in = &j->o->feed.input;
	size_t n = sizeof(fixed) / sizeof(*fixed);
	const char **argv = calloc(n + in->nfiles + 4, sizeof(*argv));

	if (argv == NULL)
		return (NULL);
	memcpy(argv, fixed, sizeof(fixed));
	if (j->o->follow)
		argv[n++] = "--follow";
	if (*j->at.stored != '\0') {
		argv[n++] = "--cursor";
		argv[n++] = j->at.stored;
	}
	memcpy(argv + n, in->files, in->nfiles * sizeof(*argv));
	return (argv);
}

/* Start journalctl with its output going to `fd`. Return 0 or an errno. */
static int
spawn(struct journal *j, int fd)
{
	const char **argv = command(j);
	posix_spawn_file_actions_t actions;
	int error =
	    argv == NULL ? ENOMEM : posix_spawn_file_actions_init(&actions);

	if (error == 0) {
		error = posix_spawn_file_actions_adddup2(&actions, fd,
		    STDOUT_FILENO);
		if (error == 0)
			error = posix_spawnp(&j->child, argv[0], &actions, NULL,
			    (char *const *)argv, environ);
		(void)posix_spawn_file_actions_destroy(&actions);
	}
	free(argv);
	return (error);
}

/* Return 0 or an errno. */
static int
start(struct journal *j)
{
	int ends[2], error;

	if (pipe2(ends, O_CLOEXEC) == -1)
		return (errno);
	error = spawn(j, ends[1]);
	(void)close(ends[1]);
	if (error != 0) {
		(void)close(ends[0]);
		j->child = 0;
		return (error);
	}
	j->fd = ends[0];
	j->expects_stored = *j->at.stored != '\0';
	j->watch = bk_fd_new(j->s->loop, j->fd, 0, on_readable, j);
	return (j->watch == NULL || fcntl(j->fd, F_SETFL, O_NONBLOCK) == -1 ?
		errno :
		0);
}

/* Read more output. Return BK_INPUT_ITEM if there was any. */
static enum bk_input_result
read_more(struct journal *j)
{
	uint8_t *to = bk_buf_reserve(&j->output, READ_SIZE);
	int error = to == NULL ? ENOMEM : j->child == 0 ? start(j) : 0;
	ssize_t n;

	if (error != 0)
		return (fail(j, error == ENOENT ? EX_NOINPUT : EX_OSERR,
		    strerror(error)));
	if ((n = read(j->fd, to, READ_SIZE)) > 0) {
		bk_buf_commit(&j->output, (size_t)n);
		return (BK_INPUT_ITEM);
	}
	if (n == -1 && errno != EAGAIN && errno != EINTR)
		return (fail(j, EX_IOERR, strerror(errno)));
	if (n == -1) {
		bk_fd_want(j->watch, BK_READABLE);
		return (BK_INPUT_WAIT);
	}
	if (reap(j, false) != 0 || j->o->follow || bk_buf_len(&j->output) > 0)
		return (fail(j, EX_IOERR, "the command has ended early"));
	j->complete = true;
	return (BK_INPUT_END);
}

/* Find the complete line at the start of the output. */
static enum bk_input_result
next_line(struct journal *j, struct bk_bytes *line)
{
	enum bk_input_result result = BK_INPUT_ITEM;
	const uint8_t *end = NULL;

	while (result == BK_INPUT_ITEM) {
		*line = bk_buf_content(&j->output);
		if (line->len > j->scanned)
			end = memchr(line->data + j->scanned, '\n',
			    line->len - j->scanned);
		if (end != NULL) {
			line->len = (size_t)(end - line->data);
			break;
		}
		j->scanned = line->len;
		result = read_more(j);
	}
	return (result);
}

/* Return whether `line` is the stored entry at which journalctl started. */
static bool
is_stored(struct journal *j, struct bk_bytes line)
{
	char cursor[BK_CURSOR_SIZE];

	if (!j->expects_stored)
		return (false);
	j->expects_stored = false;
	if (bk_journal_cursor(line, cursor) &&
	    strcmp(cursor, j->at.stored) == 0)
		return (true);
	j->lost = true;
	bk_log(BK_LOG_WARNING,
	    "%s: journal entries may be missing: the journal no longer has the "
	    "last stored entry; continuing with the next one that it has",
	    j->o->target);
	return (false);
}

/* Return whether all entries are stored. If not, resume when they are. */
static bool
is_drained(struct journal *j)
{
	j->draining = bk_pending_first(bk_ingest_pending(j->feed)) != NULL;
	return (!j->draining);
}

static int
compare_members(const void *left, const void *right)
{
	const struct bk_bytes *a = left, *b = right;

	return (memcmp(a->data, b->data, MIN(a->len, b->len)));
}

/* Sort the members of a JSON object, because journalctl prints them in another
 * order each time. Return false if out of memory. */
static bool
sort_members(uint8_t *object, size_t len)
{
	uint8_t *copy = malloc(len), *to = object + 1;
	struct bk_bytes *members = NULL;
	size_t n = 0, start = 1, depth = 0;
	bool quoted = false, failed = false;

	if (copy == NULL)
		return (false);
	memcpy(copy, object, len);
	for (size_t i = 1; i < len; i++) {
		if (quoted && copy[i] == '\\') {
			i++;
		} else if ((quoted ^= copy[i] == '"')) {
			continue;
		} else if (i + 1 < len && (copy[i] != ',' || depth > 0)) {
			depth += (size_t)((copy[i] == '[') - (copy[i] == ']'));
		} else if (!(failed |= BK_ARRAY_GROW(members, n) == -1)) {
			members[n++] =
			    (struct bk_bytes){copy + start, i - start};
			start = i + 1;
		}
	}
	if (n > 0 && start == len)
		qsort(members, n, sizeof(*members), compare_members);
	for (size_t i = 0; i < n && start == len; i++) {
		to = mempcpy(to, members[i].data, members[i].len);
		*to++ = i + 1 < n ? ',' : '}';
	}
	free(members);
	free(copy);
	return (!failed);
}

/* Prepare to store the oversized `line`, and remove the parts that are stored. */
static void
start_parts(struct journal *j, struct bk_bytes *line)
{
	size_t max = j->o->feed.input.framing.max, stored;
	char cursor[BK_CURSOR_SIZE] = "";

	(void)bk_journal_cursor(*line, cursor);
	if (strcmp(cursor, j->at.split) != 0 || j->at.parts > line->len / max)
		j->at.parts = 0;
	memcpy(j->at.split, cursor, BK_CURSOR_SIZE);
	bk_log(BK_LOG_WARNING,
	    "%s: storing the journal entry %s in parts, because it exceeds %zu "
	    "bytes; bk-read --raw joins them",
	    j->o->target, cursor, max);
	stored = j->at.parts * max;
	bk_buf_consume(&j->output, stored);
	*line = (struct bk_bytes){bk_buf_head(&j->output), line->len - stored};
}

/* Start or end the ledgers that hold the parts of an oversized entry, as `line`
 * requires. Return BK_INPUT_WAIT if the earlier entries must be stored first. */
static enum bk_input_result
choose_ledger(struct journal *j, struct bk_bytes *line)
{
	size_t max = j->o->feed.input.framing.max;

	if (j->in_parts || (line->len <= max && *j->at.split == '\0'))
		return (BK_INPUT_ITEM);
	if (!is_drained(j))
		return (BK_INPUT_WAIT);
	j->needs_ledger = true;
	if (!(j->in_parts = line->len > max))
		*j->at.split = '\0';
	else if (sort_members(bk_buf_head(&j->output), line->len))
		start_parts(j, line);
	else
		return (fail(j, EX_OSERR, strerror(ENOMEM)));
	return (BK_INPUT_ITEM);
}

enum bk_input_result
journal_next(struct journal *j, struct bk_input_item *item)
{
	size_t max = j->o->feed.input.framing.max;
	enum bk_input_result result;
	struct bk_bytes line;

	do {
		if (j->returned > 0)
			j->scanned = 0;
		bk_buf_consume(&j->output, j->returned);
		j->returned = 0;
		if (j->complete || (j->stopping && !j->in_parts))
			return (BK_INPUT_END);
		if ((result = next_line(j, &line)) != BK_INPUT_ITEM)
			return (result);
		if (is_stored(j, line))
			j->returned = line.len + 1;
	} while (j->returned > 0);
	if ((result = choose_ledger(j, &line)) != BK_INPUT_ITEM)
		return (result);
	j->in_parts &= line.len >= max;
	line.len = MIN(line.len, max);
	j->returned = line.len + !j->in_parts;
	*item = (struct bk_input_item){
	    .cut = {.payload = line, .ended = !j->in_parts}};
	return (BK_INPUT_ITEM);
}

/* The functions below implement struct tracker. */

static enum bk_status
search(void *arg)
{
	struct journal *j = arg;
	struct bk_journal_position found;
	enum bk_status status = cursor_search(j->s, j->o, &found, &j->last);

	if (status == BK_OK) {
		(void)reap(j, true);
		bk_ingest_discard(j->feed);
		bk_buf_fini(&j->output);
		j->returned = j->scanned = 0;
		j->has_ledger = j->in_parts = j->complete = false;
		j->at = found;
	}
	return (status);
}

static enum bk_status
describe(void *arg, const struct bk_ledger_meta *previous,
    struct bk_ledger_meta *next)
{
	struct journal *j = arg;

	if (!j->has_ledger && !cursor_search_is_current(&j->last, previous))
		return (BK_EVERSION);
	j->has_ledger = true;
	j->needs_ledger = false;
	return (bk_journal_record(next, &j->at));
}

static bool
needs_ledger(void *arg)
{
	const struct journal *j = arg;

	return (j->needs_ledger);
}

static void
resume(void *arg)
{
	struct journal *j = arg;

	bk_ingest_resume(j->feed);
}

static void
stored(void *arg, size_t n)
{
	struct journal *j = arg;
	const struct bk_pending_items *pending = bk_ingest_pending(j->feed);
	const struct bk_pending_item *last =
	    bk_pending_at(pending, bk_pending_popped(pending) + n - 1);

	if (*j->at.split == '\0')
		(void)bk_journal_cursor(bk_pending_payload_of(pending, last),
		    j->at.stored);
	else if (last->ended)
		memcpy(j->at.stored, j->at.split, BK_CURSOR_SIZE);
	else
		j->at.parts += n;
	if (j->draining)
		bk_timer_set(j->drained, 0);
}

static bool
has_failed(void *arg)
{
	const struct journal *j = arg;

	return (j->exit != 0);
}

const struct tracker journal_tracker = {.search = search,
    .describe = describe,
    .needs_ledger = needs_ledger,
    .stored = stored,
    .has_failed = has_failed};

struct journal *
journal_new(struct bk_runtime *s, const struct options *o,
    struct bk_ingest *feed)
{
	struct journal *j = malloc(sizeof(*j));

	if (j == NULL)
		return (NULL);
	*j = (struct journal){.o = o,
	    .s = s,
	    .feed = feed,
	    .drained = bk_timer_new(s->loop, resume, j)};
	if (j->drained != NULL)
		return (j);
	free(j);
	return (NULL);
}

void
journal_free(struct journal *j)
{
	if (j == NULL)
		return;
	(void)reap(j, true);
	bk_timer_free(j->drained);
	bk_buf_fini(&j->output);
	free(j);
}

void
journal_stop(struct journal *j)
{
	j->stopping = true;
}

bool
journal_is_complete(const struct journal *j)
{
	return (j->complete);
}

int
journal_exit(const struct journal *j)
{
	return (j->exit != 0 ? j->exit : j->lost && !j->o->follow);
}
