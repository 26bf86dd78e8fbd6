/*
 * resume.c - tests that bk-ship neither ignores a position that it cannot read, nor
 * continues from one that another shipper has replaced.
 *
 * The test includes the sources, because it calls static functions.
 */
#include "bk-add/bk-ship/files/resume.h"

/* The test has no file. */
#define follow_position(f, p) (*(p) = (struct position){.n = 1})

#include "bk-add/bk-ship/files/resume_describe.c"
#include "bk-add/bk-ship/files/resume_ledgers.c"
#include "t/lib/tap.h"

#include <err.h>

#define KEY BK_FILE_KEY_PREFIX "source"

static const struct position stored = {.id = 7,
    .n = 1,
    .generations = {{.before_delim = true, .delim_len = 1, .key_id = -1}}};

static void
no_random(struct bk_env *env, void *data, size_t len)
{
	(void)env;
	memset(data, 0, len);
}

int
main(void)
{
	static const struct bk_env_ops ops = {.random = no_random};
	static struct bk_env env = {.ops = &ops};
	static struct bk_runtime runtime = {.env = &env};
	static const struct ship_options input;
	static const struct options o = {.ship = &input};
	static struct resume r = {.s = &runtime,
	    .o = &o,
	    .key = KEY,
	    .valid = true};
	static struct search search = {.r = &r};
	struct bk_ledger_meta m, next;

	bk_ledger_meta_init(&m);
	bk_ledger_meta_init(&next);
	m.state = BK_LEDGER_CLOSED;
	m.last_entry = -1;
	if (position_set_source(&m, KEY, "", &stored) != BK_OK)
		err(1, "metadata");

	tap_case("no ledger follows a position that appeared after the search");
	r.started = true;
	is_int(resume_describe(&r, &m, &next), BK_EVERSION,
	    "the search must be repeated");
	is_int(next.ncustom, 0, "no position is recorded");

	tap_case("a position is stale once another run has stored more lines");
	r.base_id = stored.id;
	ok(is_current(&r, &m), "the unchanged position is current");
	r.base_offset++;
	ok(!is_current(&r, &m), "another offset is noticed");
	r.base_id = 0;
	r.base_offset = 0;

	tap_case("the search is repeated if the last ledger was open");
	m.state = BK_LEDGER_OPEN;
	search.walk.is_last = true;
	is_int(examine(&search, &m), BK_OK, "the ledger is examined");
	ok(!is_current(&r, NULL), "the result is not used");
	m.state = BK_LEDGER_CLOSED;
	r.valid = true;
	search.done = false;

	tap_case("the lines of another run do not identify the file");
	(void)strlcpy(r.found_key, KEY, sizeof(r.found_key));
	search.found = stored;
	search.found.id++;
	is_int(examine(&search, &m), BK_OK, "the ledger is examined");
	ok(search.done, "the search ends without reading it");

	tap_case("a position of a newer format is not taken for an absent one");
	*r.found_key = '\0';
	search.aliases_checked = true; /* That check needs a file. */
	if (bk_ledger_meta_set_custom(&m, KEY, "99", 2) != 0)
		err(1, "metadata");
	is_int(examine(&search, &m), BK_ENEWER, "the search fails");
	bk_ledger_meta_fini(&m);
	bk_ledger_meta_fini(&next);
	return (tap_done());
}
