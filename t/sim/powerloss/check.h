/*
 * check.h - checks the files that remain after a power failure. Each check runs
 * in a child process, so that a crash fails only that check.
 */
#ifndef T_POWERLOSS_CHECK_H
#define T_POWERLOSS_CHECK_H

#include "t/sim/powerloss/ack.h"

/* Run fn(arg) in a child process. Return "" on success, or else a static string
 * with the check_failed() message or the child's wait status. */
const char *check_in_child(void (*fn)(void *arg), void *arg);
/* Report a failure from the function that check_in_child() runs, and exit. */
void check_failed(const char *fmt, ...)
    __attribute__((format(printf, 1, 2), noreturn));
/* Fail if there was a warning or an error since alarms_begin(). */
void check_no_alarm(void);

/* Where a bookie's files are. */
struct bookie_dirs {
	/*
	 * The "current" subdirectories of the bookie's journal directory and
	 * ledger directory.
	 */
	const char *journal, *ledgers;
};

/* Open the ledger storage in this process, check it, and exit. The storage must
 * have everything that was acknowledged before the recording exceeded `size`
 * bytes, and must return no wrong data. It must also accept new entries, and
 * still have all entries after it is reopened. */
void check_store(const struct bookie_dirs *dirs, const struct acks *p,
    size_t size);
/* Open the ledger storage in this process and recompress it. Return an exit status. */
int recompress_store(const struct bookie_dirs *dirs);
/* Check the acknowledged entries and fences through a bookie's Unix socket. */
void check_served(const char *socket, const struct acks *p, size_t size);

#endif
