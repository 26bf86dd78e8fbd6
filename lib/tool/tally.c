/* tally.c - counts and validates the input without storing it. */
#include "tool/tally.h"

#include "base/log/log.h"

#include <inttypes.h>
#include <stdio.h>
#include <sysexits.h>

struct tally {
	struct bk_input *input;
	bk_tally_fn *check;
	void *arg;
	uint64_t nitems, nbytes, largest;
	bool bad, done;
};

static void
count(void *arg)
{
	struct tally *t = arg;
	struct bk_input_item item;
	enum bk_input_result r;
	const char *why;

	while ((r = bk_input_next(t->input, &item)) == BK_INPUT_ITEM) {
		if (t->check != NULL && t->check(t->arg, &item, &why) == -1) {
			bk_log(BK_LOG_ERROR, "%s: %s",
			    bk_input_position(t->input, item.source,
				item.cut.number),
			    why);
			t->bad = true;
			break;
		}
		t->nitems++;
		t->nbytes += item.cut.payload.len;
		if (t->largest < item.cut.payload.len)
			t->largest = item.cut.payload.len;
	}
	t->done = r != BK_INPUT_WAIT;
}

static int
read_all(const struct bk_input_spec *spec, struct tally *t)
{
	struct bk_loop *loop = bk_loop_new();
	int status = EX_OSERR;

	t->input = bk_input_new(spec);
	if (loop != NULL && t->input != NULL &&
	    bk_input_start(t->input, loop, count, t) == 0) {
		count(t);
		(void)bk_loop_run_until(loop, &t->done, BK_FOREVER);
		status = t->bad ? EX_DATAERR : bk_input_exit(t->input);
	}
	bk_input_free(t->input);
	bk_loop_free(loop);
	return (status);
}

int
bk_tally(const struct bk_input_spec *spec, const char *what, bk_tally_fn *check,
    void *arg)
{
	struct tally t = {.check = check, .arg = arg};
	int status = read_all(spec, &t);

	if (status == EX_OK)
		printf("%s %" PRIu64 "\nbytes %" PRIu64 "\nlargest %" PRIu64
		       "\n",
		    what, t.nitems, t.nbytes, t.largest);
	return (status);
}
