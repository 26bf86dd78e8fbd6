/* env_list.c - tests the reader of systemd's lists, and the choice of the state directory. */
#include "base/os/env_list.h"

#include "t/lib/tap.h"

#include <stdlib.h>

static const char *
item_of(const char *list, size_t index)
{
	static char item[4];

	(void)setenv("LIST", list, 1);
	return (bk_env_item("LIST", index, item, sizeof(item)) ? item : "none");
}

static const char *
gate_dir(const char *list)
{
	static char dir[PATH_MAX];

	(void)setenv("STATE_DIRECTORY", list, 1);
	return (bk_state_dir("bk-gate", dir) != NULL ? dir : "none");
}

int
main(void)
{
	char dir[PATH_MAX];

	tap_case("each item keeps its position");
	is_str(item_of("abc::long:d", 0), "abc", "the first just fits");
	is_str(item_of("abc::long:d", 1), "", "an empty item");
	is_str(item_of("abc::long:d", 2), "", "a long item is not truncated");
	is_str(item_of("abc::long:d", 3), "d", "the last");
	is_str(item_of("abc::long:d", 4), "none", "the end");
	is_str(item_of("a", 9), "none", "far beyond the end");

	tap_case("a service keeps its own state directory");
	is_str(gate_dir("/s/bk-gate:/s/z"), "/s/bk-gate", "before another");
	is_str(gate_dir("/s/a:/s/bk-gate"), "/s/bk-gate", "after another");
	is_str(gate_dir("/s/a-bk-gate:/s/bk-gate:/s/bk-gate2"), "/s/bk-gate",
	    "among similar names");

	tap_case("another unit's first directory is used");
	is_str(gate_dir("/s/a"), "/s/a", "one directory");
	is_str(gate_dir("/s/a:/s/b"), "/s/a", "two directories");

	tap_case("only an absolute path is a state directory");
	is_str(gate_dir(""), "none", "an empty variable");
	is_str(gate_dir("bk-gate"), "none", "a relative path");
	(void)unsetenv("STATE_DIRECTORY");
	ok(bk_state_dir("bk-gate", dir) == NULL, "no variable");
	return (tap_done());
}
