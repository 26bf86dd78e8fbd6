/*
 * replay.h - replay captured traffic from t/lib/data/peer against a running bookie,
 * and compare its responses with the captured ones.
 *
 * A step is a line "> HEX" (send), "< HEX" (expect), "< closed (RST)" or "<
 * nothing in N s, connection stays". The prefix "bXcY" selects bookie X and
 * connection Y. A case runs from one "# TITLE" line to the next, and a "##
 * TITLE" line starts a section.
 */
#ifndef T_REPLAY_H
#define T_REPLAY_H

#include "t/lib/bookie_process.h"

#include <stddef.h>

#define REPLAY_BOOKIES 4
#define REPLAY_CONNS 8

struct replay {
	/* The bookies that the capture calls b1, b2 and so on. */
	const struct bookie_process *bookies;
	/*
	 * Full copies of the frames that the capture truncated. Each line has
	 * the truncated hex, a space and the full hex.
	 */
	char **whole;
	int conns[REPLAY_BOOKIES][REPLAY_CONNS]; /* -1 if not connected */
};

void replay_init(struct replay *r, const struct bookie_process *bookies,
    char **whole);
void replay_close_all(struct replay *r);

/*
 * Run the steps of one test case, up to the next "#" line or the end of
 * `lines`, and return a pointer to that line.
 *
 * *verdict, which the caller frees, has one word for each "<" step. The word is
 * "=" if the bookie behaved as in the capture. Otherwise it says what happened
 * instead: "closed", "open" (nothing arrived), or the received frame in hex.
 * LAC timestamps and disk space are ignored in the comparison.
 */
char **replay_case(struct replay *r, char **lines, char **verdict);

#endif
