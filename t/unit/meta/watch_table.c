/* watch_table.c - tests the removal of one callback's watches among many. */
#include "meta/store/watch_table.h"
#include "t/lib/tap.h"

#define OWNERS 100

static int calls[OWNERS];

static void
count(void *arg, enum bk_watch_event event, const char *path)
{
	(void)event;
	(void)path;
	++*(int *)arg;
}

static void
add(struct bk_watches *t, const char *path, int owner)
{
	(void)bk_watches_add(t, path, BK_WATCH_NODE,
	    (struct bk_watch){count, &calls[owner]},
	    &(struct bk_watch_seen){0});
}

/* `left` is the number of watches that still count after half of them are removed. */
static void
test_removal(void (*unwatch)(struct bk_watches *, bk_watch_cb *, void *),
    int left)
{
	struct bk_watches t;

	bk_watches_init(&t);
	for (int i = 0; i < OWNERS; i++) {
		calls[i] = 0;
		add(&t, "/fired", i);
		add(&t, "/set", i);
		add(&t, "/set", i);
	}
	bk_watches_fire(&t, "/fired", BK_WATCH_CHANGED);
	for (int i = 0; i < OWNERS; i += 2)
		unwatch(&t, count, &calls[i]);
	add(&t, "/set", 2);
	unwatch(&t, count, &calls[2]);
	is_int(t.n, left, "the number of watches");
	bk_watches_fire_all(&t, BK_WATCH_SESSION);
	while (bk_watches_deliver(&t))
		continue;
	for (int i = 0; i < OWNERS; i++)
		is_int(calls[i], i % 2 == 0 ? 0 : 2, "the calls of owner %d",
		    i);
	ok(RB_EMPTY(&t.callbacks) && t.paths == NULL, "nothing remains");
	bk_watches_fini(&t);
}

int
main(void)
{
	tap_case("dropping removes only one callback's watches, set or fired");
	test_removal(bk_watches_drop, OWNERS / 2);
	tap_case(
	    "a retired watch still counts, and can be reused and retired again");
	test_removal(bk_watches_retire, OWNERS);
	return (tap_done());
}
