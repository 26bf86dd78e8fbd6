/*
 * history.h - plays a short history of a log file, and judges what the shipper has
 * stored and reported.
 *
 * These rules must hold at the end of every history:
 *
 * 1. No line is stored twice without a warning that lines may be repeated. Each
 *    further copy of consecutive lines needs its own warning.
 * 2. Every complete line in a file that the shipper can see is stored within a
 *    minute, without a restart.
 * 3. A warning says that lines may be missing if a line is gone without being
 *    stored, unless its loss has left no trace on the disk or in an event. Each
 *    gap between stored lines needs its own warning.
 * 4. Ordinary rotation causes no warning, unless the warning has a witness. That is
 *    another history that leaves the same files, with the same inodes and times, but
 *    loses a line that rule 3 covers. One witness excuses one warning of a loss.
 * 5. The numbers of ledgers and of disk accesses are proportional to that of steps:
 *    each step may cost one ledger and 2,000 accesses.
 * 6. With a pattern, a dormant file keeps its descriptor, and has no open log.
 */
#ifndef T_HISTORIES_HISTORY_H
#define T_HISTORIES_HISTORY_H

#include <stddef.h>
#include <stdint.h>

enum rotator {
	BY_RENAMING, /* app.log becomes app.log.1, which becomes app.log.2. */
	BY_COPYING,  /* The same with a copy and a truncation. */
	BY_COUNTING, /* The application continues in app.log.1, then in app.log.2. */
	BY_MOVING, /* Like BY_RENAMING, into a directory that is out of sight. */
	NROTATORS
};

struct setting {
	enum rotator rotator;
	bool follows;      /* -F instead of single runs. */
	bool matches;      /* The pattern 'app*' instead of the file's path. */
	bool starts_empty; /* The first run sees an empty file. */
	bool has_records;  /* --multiline joins up to four lines. */
	bool starts_with_header;
	bool long_header; /* The header is longer than the shipper's marks. */
	/* A compressed file has the time of its compression. */
	bool renews_time;
	bool creates_nothing; /* A rename leaves no new file at the path. */
	/* The judge gets only the first warning. This tests the judge itself. */
	bool drops_warnings;
	/* Unless this is 0, it determines how the shipper races with the steps. An
	 * impossible step is then left out. */
	uint64_t seed;
};

/* Each step of a history is one of these letters; see `steps` in steps.c. "S", "U",
 * "I", "W" and "F" are further steps for races, "M" is one for restarts, and "<", ">", "!"
 * and "?" test the judge. */
#define HISTORY_STEPS "lhpLrzdDesoRKN"
#define HISTORY_MAX 100

enum verdict {
	VERDICT_IMPOSSIBLE, /* The last step cannot happen, or changes nothing. */
	VERDICT_QUIET,      /* The rules hold. */
	VERDICT_CAUTIOUS, /* They hold, with a warning although nothing was lost. */
	VERDICT_BROKEN,
};

/* Play the steps after a first run, and then let the shipper catch up. With `explain`,
 * print the steps, the messages and the stored lines as TAP comments. */
enum verdict history_play(const struct setting *setting, const char *steps,
    bool explain);

#endif
