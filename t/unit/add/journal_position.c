/*
 * journal_position.c - tests that bk-journal records only the position of acknowledged
 * entries, and trusts no position that is stale or that other filters have reached.
 *
 * The test includes the sources, because it calls static functions and replaces the input.
 */
#include "bk-add/bk-journal/journal_impl.h"
#include "t/lib/tap.h"

#include <err.h>

static struct bk_pending_items *queue;

#define bk_ingest_pending(feed) ((void)(feed), queue)
#define bk_timer_set(timer, delay) (void)0

#include "bk-add/bk-journal/cursor.c"
#include "bk-add/bk-journal/journal.c"
#include "bk-add/bk-journal/round.c"

#define BOOT "0123456789abcdef0123456789abcdef"
#define CURSOR(n) "s=" BOOT ";i=" #n ";b=" BOOT ";m=" #n ";t=" #n ";x=" #n
#define ENTRY(n) "{\"__CURSOR\":\"" CURSOR(n) "\"}"

static struct journal_options input;
static struct options options = {.journal = &input,
    .feed.input.framing.max = 1000};
static struct journal subject;

static void
begin(void)
{
	bk_pending_free(queue);
	if ((queue = bk_pending_new(true)) == NULL)
		err(1, "queue");
	memset(&subject, 0, sizeof(subject));
	subject.o = &options;
}

static void
send_entry(const char *text, bool is_last_part)
{
	const struct bk_input_item item = {
	    .cut = {.payload = bk_text_bytes(text), .ended = is_last_part}};

	if (bk_pending_push(queue, &item, 0, 0) == -1)
		err(1, "queue");
}

static void
acknowledge(size_t n)
{
	stored(&subject, n);
	(void)bk_pending_pop(queue, n);
}

static void
test_acknowledgements(void)
{
	const struct bk_journal_position *at = &subject.progress.at;
	struct bk_bytes line = bk_text_bytes(ENTRY(3));
	struct stamp last;

	tap_case("the position passes only acknowledged journal entries");
	begin();
	send_entry(ENTRY(1), true);
	send_entry(ENTRY(2), true);
	acknowledge(1);
	is_str(at->stored, CURSOR(1), "it is at the acknowledged entry");

	tap_case(
	    "the position does not leave a boot with unacknowledged entries");
	if (!stamp_parse(&last, CURSOR(9)))
		errx(1, "cannot parse a cursor");
	subject.boots.all = &last;
	subject.state = MUST_END;
	subject.stopping = true;
	(void)end_boot(&subject);
	is_str(at->stored, CURSOR(1), "it stays at the acknowledged entry");

	tap_case(
	    "the position passes an oversized entry only with its last part");
	begin();
	(void)strlcpy(subject.progress.at.split, CURSOR(2), BK_CURSOR_SIZE);
	send_entry(ENTRY(2), false);
	send_entry("rest", true);
	acknowledge(1);
	is_str(at->stored, "", "the entry is not stored yet");
	is_int(at->parts, 1, "the part is counted");

	tap_case("a ledger of parts is left only when they are acknowledged");
	is_int(choose_ledger(&subject, &line), BK_INPUT_WAIT,
	    "the next entry waits");
	acknowledge(1);
	is_str(at->stored, CURSOR(2), "the oversized entry is stored");
	is_int(choose_ledger(&subject, &line), BK_INPUT_ITEM,
	    "the next entry then follows");
	ok(subject.needs_ledger, "it starts a ledger");
}

static void
check_search(struct last_ledger seen, const struct bk_ledger_meta *last,
    enum bk_status expected, const char *what)
{
	struct bk_ledger_meta next;

	begin();
	subject.last = seen;
	bk_ledger_meta_init(&next);
	is_int(describe(&subject, last, &next), expected, "%s", what);
	bk_ledger_meta_fini(&next);
}

static void
test_stale_search(void)
{
	const struct bk_ledger_meta last = {.ctime_ms = 7, .last_entry = 4};

	tap_case("a ledger is added only if the log is as the search saw it");
	check_search((struct last_ledger){true, false, 7, 4}, &last, BK_OK,
	    "an unchanged log is continued");
	check_search((struct last_ledger){true, true, 7, 4}, &last, BK_EVERSION,
	    "an open ledger is searched again");
	check_search((struct last_ledger){true, false, 6, 4}, &last,
	    BK_EVERSION, "a later ledger is noticed");
	check_search((struct last_ledger){true, false, 7, 3}, &last,
	    BK_EVERSION, "a later entry is noticed");
	check_search((struct last_ledger){true, false, 7, 4}, NULL, BK_EVERSION,
	    "a new log is noticed");
}

static bool
skips_searched(const struct bk_ledger_meta *m)
{
	begin();
	read_searched(m, &options, &subject.progress);
	return (strcmp(subject.progress.at.stored, CURSOR(9)) == 0);
}

static void
test_searched(void)
{
	static const struct journal_progress searched = {.has_moved = true,
	    .at = {.stored = CURSOR(9), .has_boots = true},
	    .shipped = {.stored = CURSOR(1)}};
	static char match[] = "PRIORITY=3";
	char *matches[] = {match};
	const struct bk_custom *c;
	struct bk_ledger_meta m;

	tap_case("omitted entries are skipped only by the same filters");
	bk_ledger_meta_init(&m);
	m.last_entry = -1;
	if (cursor_record(&m, &options, &searched) != BK_OK)
		err(1, "metadata");
	c = bk_ledger_meta_custom(&m, BK_JOURNAL_KEY);
	ok(c != NULL && memmem(c->value, c->len, CURSOR(1), strlen(CURSOR(1))),
	    "the main position is that of the last stored entry");
	ok(skips_searched(&m), "the same filters skip them");
	m.last_entry = 0;
	ok(!skips_searched(&m), "a stored entry supersedes the search");
	m.last_entry = -1;
	input.operands.matches.all = (void *)matches;
	input.operands.matches.n = 1;
	ok(!skips_searched(&m), "other filters search them again");
	bk_ledger_meta_fini(&m);
}

int
main(void)
{
	test_acknowledgements();
	test_stale_search();
	test_searched();
	bk_pending_free(queue);
	return (tap_done());
}
