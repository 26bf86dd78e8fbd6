/*
 * journal_entry_rules.c - tests how bk-journal applies --omit and --mask to cut lines and cursors.
 *
 * The test includes the sources, because it replaces the queries of journalctl.
 */
#include "bk-add/bk-journal/journal_impl.h"
#include "t/lib/tap.h"

#include <err.h>

#define BOOT "0123456789abcdef0123456789abcdef"
#define HASH ";x=5ec2e7"
#define CURSOR(n) "s=" BOOT ";i=" #n ";b=" BOOT ";m=" #n ";t=" #n HASH
#define ENTRY(n, stream, message, more) \
	"{\"__CURSOR\":\"" CURSOR(n) "\",\"_STREAM_ID\":\"" stream \
				     "\",\"MESSAGE\":\"" message "\"" more "}"
#define CUT ",\"_LINE_BREAK\":\"line-max\""

/* The journal up to the position, newest entry first. Only the stream "a" is inside a
 * line. */
static const char *const past[] = {ENTRY(4, "c", "whole", ""),
    ENTRY(3, "b", "end", ""), ENTRY(2, "b", "start", CUT),
    ENTRY(1, "a", "start", CUT)};

static const char *const *journal = past;
static size_t njournal = sizeof(past) / sizeof(*past), nqueries, nprinted;

/* Return whether a query selects an entry. This applies only the matches of streams. */
static bool
selects(const char *const *more, const char *entry)
{
	bool has_streams = false;

	for (; *more != nullptr; more++) {
		char id[16], member[32];

		if (sscanf(*more, "_STREAM_ID=%15s", id) != 1)
			continue;
		(void)snprintf(member, sizeof(member), "_ID\":\"%s\"", id);
		if (strstr(entry, member) != nullptr)
			return (true);
		has_streams = true;
	}
	return (!has_streams && strstr(entry, CUT) != nullptr);
}

static enum bk_status
print_past(const char *const *more,
    bool (*each)(void *arg, struct bk_bytes line), void *arg)
{
	nqueries++;
	for (size_t i = 0; i < njournal; i++) {
		if (!selects(more, journal[i]))
			continue;
		nprinted++;
		if (!each(arg, bk_text_bytes(journal[i])))
			break;
	}
	return (BK_OK);
}

#define journalctl_query(c, with, more, each, arg) print_past(more, each, arg)

#include "bk-add/bk-journal/cut_streams.c"
#include "bk-add/bk-journal/entry_rules.c"

static struct journal subject;

static void
restart(void)
{
	subject.cuts_state = CUTS_UNKNOWN;
	strcpy(subject.progress.at.stored, CURSOR(4));
	is_int(entry_rules_recall(&subject), BK_OK, "the journal is searched");
}

static struct stamp
stamp_of(const char *text)
{
	struct stamp entry;

	if (!stamp_of_entry(&entry, bk_text_bytes(text)))
		errx(1, "cannot parse a cursor");
	return (entry);
}

static bool
is_omitted(const char *text)
{
	struct stamp entry = stamp_of(text);

	return (entry_rules_omit(&subject, &entry, bk_text_bytes(text)));
}

/* Return whether the entry is stored with the text `wanted`. */
static bool
is_stored_with(const char *text, const char *wanted)
{
	struct stamp entry = stamp_of(text);
	struct journalctl source = {};
	struct bk_bytes line;
	bool is_found;

	if (bk_buf_printf(&source.output, "%s\n", text) == -1)
		err(1, "buffer");
	source.complete = bk_buf_len(&source.output);
	entry_rules_mask(&subject, &entry, &source);
	is_found = journalctl_peek(&source, &line) == BK_INPUT_ITEM &&
	    bk_contains(line, wanted);
	journalctl_stop(&source);
	return (is_found);
}

static void
test_cuts(void)
{
	tap_case(
	    "a run masks the rest of a line that an earlier run has begun");
	restart();
	ok(is_stored_with(ENTRY(5, "b", "next", ""), "\"next\""),
	    "a finished line hides nothing");
	ok(is_stored_with(ENTRY(6, "a", "rest", ""), "\"****\""),
	    "the rest is masked");
	ok(is_stored_with(ENTRY(7, "a", "next", ""), "\"next\""),
	    "the next line is not");

	tap_case("no part of a line is omitted");
	restart();
	ok(is_omitted(ENTRY(5, "b", "noise", "")), "a whole line is omitted");
	ok(!is_omitted(ENTRY(6, "b", "noise", CUT)), "a first part is kept");
	ok(!is_omitted(ENTRY(7, "a", "noise", "")), "a last part is kept");
}

static void
test_hashes(void)
{
	struct stamp entry = stamp_of(ENTRY(7, "c", "noise token=1", ""));
	char cursor[BK_CURSOR_SIZE];

	tap_case("no stored cursor has the hash of a secret");
	ok(is_stored_with(ENTRY(5, "c", "plain", ""), HASH),
	    "an unchanged entry keeps its hash");
	ok(is_stored_with(ENTRY(6, "c", "token=1", ""), ";x=0\""),
	    "a masked entry has no hash");
	stamp_format(&entry, cursor);
	is_str(strstr(cursor, ";x="), ";x=0",
	    "the position at an unstored entry has no hash");
}

static void
test_sizes(void)
{
	struct stamp first = stamp_of(ENTRY(5, "c", "noise", ""));
	struct stamp second = stamp_of(ENTRY(6, "c", "noise", ""));

	tap_case("the size of an omitted entry counts once");
	for (int round = 0; round < 2; round++) {
		entry_rules_count(&subject, &first, 100);
		entry_rules_count(&subject, &second, 10);
	}
	is_int(subject.progress.omitted, 110, "a second round adds nothing");
}

static void
test_many_streams(void)
{
	constexpr int JOBS = 200;
	constexpr int CHATTER = 3000;
	static char texts[JOBS][2][256];
	static const char *entries[CHATTER + 1 + 2 * JOBS];
	int wrong = 0;

	tap_case("few queries recall many streams, also behind a busy one");
	journal = entries;
	for (njournal = 0; njournal < CHATTER; njournal++)
		entries[njournal] = ENTRY(3, "busy", "whole", "");
	/* Every third job has left its line unfinished. */
	for (int i = 0; i < JOBS; i++) {
		(void)snprintf(texts[i][0], sizeof(texts[i][0]),
		    ENTRY(2, "%d", "end", ""), i);
		(void)snprintf(texts[i][1], sizeof(texts[i][1]),
		    ENTRY(1, "%d", "start", CUT), i);
		if (i % 3 != 0)
			entries[njournal++] = texts[i][0];
		entries[njournal++] = texts[i][1];
	}
	entries[njournal++] = ENTRY(1, "busy", "start", CUT);
	nqueries = nprinted = 0;
	restart();
	for (int i = 0; i < JOBS; i++)
		wrong +=
		    cut_streams_find(&subject.cuts, bk_text_bytes(texts[i][0]))
			.before != (i % 3 == 0);
	is_int(wrong, 0, "exactly the unfinished lines are known");
	ok(nqueries < 10, "the streams share their queries");
	ok(nprinted < CHATTER, "the busy stream is not read to its start");
}

int
main(void)
{
	const char *omit[] = {"^noise"}, *mask[] = {"token=\\K.*"};
	static const struct bk_framing_spec framing;

	rules_configure(&(struct bk_opt_list){.values = omit, .n = 1},
	    &(struct bk_opt_list){.values = mask, .n = 1}, &framing);
	test_cuts();
	test_hashes();
	test_sizes();
	test_many_streams();
	cut_streams_fini(&subject.cuts);
	bk_buf_fini(&subject.unmasked);
	return (tap_done());
}
