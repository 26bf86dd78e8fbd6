/*
 * speed_test.h - finds out whether an idle bookie is still faster than a slow one.
 *
 * An idle bookie keeps its last speed, even if the client's own link has since become slow.
 * The test sends it padding, which it returns. The padding starts small and doubles, and the
 * first late response ends the test, so that it costs a narrow link little.
 */
#ifndef BK_SPEED_TEST_H
#define BK_SPEED_TEST_H

#include "env/env.h"

/* A zeroed struct is ready for use. */
struct bk_speed_test {
	struct bk_env *env;
	struct bk_peer *rival;
	uint64_t ticket; /* The pending request, or 0. */
	/* The padding of the pending request, and that of the test's final request. */
	size_t padding, padding_max;
	int64_t delay_max; /* How long a padding may take. */
	int64_t sent_at, ended_at;
	bool has_passed; /* The result of the test that ended at `ended_at`. */
};

/* Test whether `rival` is much faster than `speed` bytes per second, unless a test is under
 * way or has just ended. */
void bk_speed_test_start(struct bk_speed_test *t, struct bk_env *env,
    struct bk_peer *rival, double speed);
/* Return whether a recent test found the rival much faster. */
bool bk_speed_test_has_passed(const struct bk_speed_test *t);
void bk_speed_test_cancel(struct bk_speed_test *t);

#endif
