/* journalctl.h - runs journalctl(1), and cuts its output into lines. */
#ifndef ADD_JOURNALCTL_H
#define ADD_JOURNALCTL_H

#include "bk-add/bk-journal/journal_operands.h"
#include "bk-add/bk-journal/stamp.h"
#include "bk-add/writer/conf/options.h"
#include "connect/runtime.h"
#include "env/fiber.h"

#include <sys/types.h>

enum {
	/* By default, a command gets only the operands that select the journal. */
	WITH_FILTER = 1,
	WITH_START = 2,
	/* Entries with equal times are sorted by their numbers. Across sequences,
	 * journalctl orders them by their hashes. */
	WITH_SORTING = 4,
	/* The output includes the debug messages, and the exit status is ignored. */
	WITH_DEBUG = 8,
	WITH_MATCHES = 16,
	WITH_FILE = 32, /* `file`, as standard input, replaces the journal. */
	/* A failure only sets `has_failed`, and no diagnostics are logged. */
	MAY_FAIL = 64,
	WITH_LARGE_PIPE = 128, /* The process can run far ahead. */
};

/* A sequence of journalctl processes, of which at most one runs at a time. */
struct journalctl {
	/* The caller sets these members. readable(arg) runs once after each result
	 * of BK_INPUT_WAIT. */
	struct bk_runtime *s;
	const struct journal_operands *operands;
	void (*readable)(void *arg);
	void *arg;
	int file;

	/* The exit status for a failure, which has been logged, or 0. */
	int exit;
	pid_t child;     /* The running process, or 0. */
	bool has_failed; /* True if the last process has failed. */
	/* The unread output. The caller may change the line at its start. */
	struct bk_buf output;
	uint64_t reads; /* How often `output` has grown. */

	/* The remaining members are private. */
	int fd;     /* The pipe of its output. */
	int errors; /* The file that collects its diagnostics. */
	struct bk_fd *watch;
	/* The lengths of the complete lines in `output`, of those that are ready for the
	 * caller, and of those that are sorted. */
	size_t complete, ready, sorted;
	int with;
	char notes[1024]; /* The diagnostics of the last process. */
	bool has_shown_notes;
	/* True while journalctl_query() waits for `has_output`. */
	bool querying;
	struct bk_event has_output;
};

/* Start journalctl with JSON output. `more` is a NULL-terminated list of further
 * arguments. Return false after a failure. */
bool journalctl_start(struct journalctl *c, int with, const char *const *more);
/* Kill the process if there is one, and discard its output. */
void journalctl_stop(struct journalctl *c);
/* Get the next line, without consuming it. BK_INPUT_END means that the process has
 * succeeded. */
enum bk_input_result journalctl_peek(struct journalctl *c,
    struct bk_bytes *line);
/* Like journalctl_peek(), but fail unless the line is an entry. */
enum bk_input_result journalctl_peek_entry(struct journalctl *c,
    struct bk_bytes *line, struct stamp *entry);
void journalctl_consume(struct journalctl *c, size_t len);
/* Return whether the process has printed all that it has found, and is idle. */
bool journalctl_is_waiting(const struct journalctl *c);
/* Run journalctl, and pass its lines to each() until that returns false. This blocks.
 * `each` may be NULL. The result is BK_ESYS after a failure. */
enum bk_status journalctl_query(struct journalctl *c, int with,
    const char *const *more, bool (*each)(void *arg, struct bk_bytes line),
    void *arg);
/* Log a failure and set c->exit. Return BK_INPUT_BAD. */
enum bk_input_result journalctl_fail(struct journalctl *c, int status,
    const char *why);
/* Call journalctl_fail() for the last process, after logging its diagnostics. */
enum bk_input_result journalctl_report(struct journalctl *c);
/* Call journalctl_fail() for a lack of memory. Return BK_ESYS. */
enum bk_status journalctl_out_of_memory(struct journalctl *c);

#endif
