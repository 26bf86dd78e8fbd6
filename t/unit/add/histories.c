/*
 * histories.c - runs bk-ship through every short history of a log file,
 * in memory; see t/sim/histories/history.h.
 *
 * Without arguments, it plays only a sample. "histories all" plays everything, and
 * $HISTORY_LENGTH then sets the number of steps. "histories SETTING STEPS" explains one
 * history, as a failure does. "histories races SEED N" plays N longer random histories,
 * in which the shipper races with the steps, and explains the history if N is 1.
 * "histories nights SEED N" does the same for a shipper that runs after each rotation.
 *
 * The default length is 3, and the suite long uses 5. The sample and "all" both add
 * seeded races. Seeds from 2147483648 on add dormant files and a full disk. "nights"
 * rotates a quiet file every night, and allows no warning.
 */
#include "t/lib/stride.h"
#include "t/lib/tap.h"
#include "t/sim/histories/history.h"
#include "t/sim/histories/world.h"

#include <bsd/string.h>
#include <stdlib.h>

#define SETTINGS (8 * NROTATORS)
/* The number of failures that are printed per setting. */
#define EXPLAINED_MAX 2
#define RACES 1000
#define RACE_STEPS 40
#define NIGHTLY_SEEDS 600
#define NIGHTS 10
#define SAMPLE_LENGTH 1
#define SAMPLE_STRIDE 12
/* The races from this seed on also have long pauses and a full disk. */
#define LONG_LIVED (UINT64_C(1) << 31)
/* This bit of a seed adds --multiline. */
#define WITH_RECORDS (UINT64_C(1) << 40)

struct search {
	int number;
	struct setting setting;
	size_t length;
	char steps[HISTORY_MAX + 1];
	long verdicts[VERDICT_BROKEN + 1];
};

static struct setting
setting_of(int number)
{
	return ((struct setting){.rotator = (enum rotator)(number / 8),
	    .follows = (number & 4) != 0,
	    .matches = (number & 2) != 0,
	    .starts_empty = (number & 1) != 0});
}

/* Play the history of the first `n` steps, and unless it fails, all that continue it. */
static void
explore(struct search *s, size_t n)
{
	enum verdict verdict;

	s->steps[n] = '\0';
	s->verdicts[verdict = history_play(&s->setting, s->steps, false)]++;
	if (verdict == VERDICT_BROKEN &&
	    s->verdicts[verdict] <= EXPLAINED_MAX) {
		printf("# histories %d '%s'\n", s->number, s->steps);
		(void)history_play(&s->setting, s->steps, true);
	}
	if (verdict == VERDICT_IMPOSSIBLE || verdict == VERDICT_BROKEN ||
	    n == s->length)
		return;
	for (const char *step = HISTORY_STEPS; *step != '\0'; step++) {
		s->steps[n] = *step;
		explore(s, n + 1);
	}
}

static void
test_setting(int number, size_t length)
{
	static const char *const rotators[NROTATORS] = {"renamed",
	    "copied and truncated", "continued under a higher number",
	    "moved out of sight"};
	struct search s = {number, setting_of(number), length, "", {0}};

	/* Only a pattern can select the files of a logger that counts. */
	if (s.setting.rotator == BY_COUNTING && !s.setting.matches)
		return;
	tap_case("%s%s accounts for each line of %s file that is %s",
	    s.setting.follows ? "-F" : "a run",
	    s.setting.matches ? " with a pattern" : "",
	    s.setting.starts_empty ? "an initially empty" : "a",
	    rotators[s.setting.rotator]);
	explore(&s, 0);
	*s.steps = 'I';
	if (length > 0)
		explore(&s, 1);
	printf(
	    "# %ld histories of up to %zu steps; %ld warn although they lose nothing\n",
	    s.verdicts[VERDICT_QUIET] + s.verdicts[VERDICT_CAUTIOUS] +
		s.verdicts[VERDICT_BROKEN],
	    length, s.verdicts[VERDICT_CAUTIOUS]);
	is_int(s.verdicts[VERDICT_BROKEN], 0, "histories that break a rule");
}

static bool
is_one_in(unsigned n)
{
	return (race_below(n) == 0);
}

/* Choose a setting and the steps of a day on a busy machine. */
static void
draw_race(uint64_t seed, struct setting *setting, char steps[HISTORY_MAX + 1])
{
	static const char *const choices[] = {"l", "l", "l", "r", "r", "r", "z",
	    "d", "L", "s", "o", "R", "S", "S", "K", "KS", "U"};
	char rotation[8] = "r";
	size_t length;
	bool has_records = (seed & WITH_RECORDS) != 0;

	seed &= ~WITH_RECORDS;
	race_reset(seed);
	*setting = setting_of((int)race_below(8 * BY_MOVING));
	setting->matches |= setting->rotator == BY_COUNTING;
	setting->starts_empty = false;
	setting->starts_with_header = is_one_in(2);
	setting->long_header = is_one_in(3);
	setting->renews_time = is_one_in(2);
	setting->has_records = has_records;
	setting->seed = seed;
	for (const char *step = "zdhl"; *step != '\0'; step++)
		if (*step == 'h' ? setting->starts_with_header : is_one_in(2))
			rotation[strlen(rotation)] = *step;
	length = 3 + race_below(RACE_STEPS - 7);
	for (*steps = '\0'; strlen(steps) < length;) {
		const char *choice =
		    choices[race_below(sizeof(choices) / sizeof(*choices))];

		if (seed >= LONG_LIVED && is_one_in(6))
			choice = is_one_in(4) ? "FU" : "I";
		(void)strlcat(steps, *choice == 'r' ? rotation : choice,
		    RACE_STEPS + 1);
	}
}

static enum verdict
play_race(uint64_t seed, bool explain)
{
	char steps[HISTORY_MAX + 1];
	struct setting s;

	draw_race(seed, &s, steps);
	if (explain)
		printf("# rotator %d%s%s%s%s, steps %s\n", s.rotator,
		    s.follows ? ", -F" : "", s.matches ? ", pattern" : "",
		    s.long_header ? ", long header" : "",
		    s.renews_time ? ", new times" : "", steps);
	return (history_play(&s, steps, explain));
}

static void
check_race(uint64_t seed, bool explain)
{
	ok(play_race(seed, explain) != VERDICT_BROKEN,
	    "histories races %" PRIu64 " 1", seed);
}

static void
test_races(uint64_t first, uint64_t n)
{
	tap_case("the rules hold while the shipper races with the rotator%s%s",
	    (first & ~WITH_RECORDS) >= LONG_LIVED ?
		", with dormant files and a full disk" :
		"",
	    (first & WITH_RECORDS) != 0 ? ", with records" : "");
	for (uint64_t seed = first; seed < first + n; seed++)
		check_race(seed, n == 1);
}

static void
test_failed_races(void)
{
	static const uint64_t seeds[] = {5883, 14070, 5012259, 5041147, 5044187,
	    5060034, 5149199, 5195636, 5215744, 5233142, 5315580, 5440359,
	    5523552, 5683341, 5872354, 76309610, 464746615, 500029930,
	    500039759, 629622543, 700033864, 700037188, 709537227, 800002097,
	    800007514, 820008568, 910025763, 920011159, 930051944, 1007304326,
	    1212612889, 1473759836, 1754182792, 1869599945, 1912169865,
	    1991250525};

	tap_case("the rules hold in the races that once broke them");
	for (size_t i = 0; i < sizeof(seeds) / sizeof(*seeds); i++)
		check_race(seeds[i], false);
}

/* Choose a rotator's options, and the nights of an application that is often quiet. */
static void
draw_nights(uint64_t seed, struct setting *s, char steps[HISTORY_MAX + 1])
{
	int kept, plain, rotated = 0;
	bool exists = true;

	race_reset(seed);
	*s = setting_of((int)race_below(8 * BY_COUNTING));
	s->creates_nothing = s->rotator == BY_RENAMING && is_one_in(2);
	kept = 2 + (int)race_below(3);
	plain = is_one_in(3) ? NIGHTS : (int)race_below(2);
	/* An empty file that is compressed later and gets a new time looks like a further one. */
	s->renews_time = plain == 0 && is_one_in(3);
	for (int night = 0; night < NIGHTS; night++) {
		if (is_one_in(3))
			exists = (*steps++ = 'l');
		if (is_one_in(3))
			*steps++ = "RIW"[race_below(3)];
		if (s->follows && is_one_in(4))
			*steps++ = 'K';
		if (exists) {
			*steps++ = 'r';
			if (++rotated > plain)
				*steps++ = 'z';
			if (rotated > kept)
				*steps++ = 'd';
			exists = !s->creates_nothing;
		}
		if (is_one_in(5))
			exists = (*steps++ = 'l');
		*steps++ = 'R';
	}
	*steps = '\0';
}

static void
test_nights(uint64_t first, uint64_t n)
{
	char steps[HISTORY_MAX + 1];
	struct setting s;

	tap_case("a shipper that runs after every rotation raises no alarm");
	for (uint64_t seed = first; seed < first + n; seed++) {
		draw_nights(seed, &s, steps);
		ok(history_play(&s, steps, n == 1) == VERDICT_QUIET,
		    "histories nights %" PRIu64 " 1: rotator %d%s%s, steps %s",
		    seed, s.rotator, s.follows ? ", -F" : "",
		    s.matches ? ", pattern" : "", steps);
	}
}

/* Rotate the file five times while -F watches, kill -F, and then perform `downtime`. In those
 * steps, "r" includes the compression and the deletion of the oldest file. */
static enum verdict
play_restart(const struct setting *s, bool compresses, int kept,
    const char *downtime)
{
	char plan[HISTORY_MAX + 1] = "rMrMrMrMrMK", steps[HISTORY_MAX + 1];
	char *end = steps;
	int rotated = 0;

	(void)strlcat(plan, downtime, sizeof(plan));
	for (const char *step = plan; *step != '\0'; step++) {
		*end++ = *step;
		if (*step == 'r' && compresses)
			*end++ = 'z';
		if (*step == 'r' && ++rotated > kept)
			*end++ = 'd';
	}
	*end = '\0';
	return (history_play(s, steps, false));
}

static void
check_restarts(int n, bool compresses, int kept)
{
	/* The last two lose lines. After a truncation, that may leave no trace. */
	static const char *const downtimes[] = {"", "r", "lrl", "rr",
	    "lrlrlrlrl", "rlrrrr"};
	const struct setting s = setting_of(n);
	size_t count = s.rotator == BY_COPYING ?
	    3 :
	    sizeof(downtimes) / sizeof(*downtimes);

	for (size_t i = 0; i < count; i++)
		is_int(play_restart(&s, compresses, kept, downtimes[i]),
		    VERDICT_QUIET, "setting %d, %d %s files, steps '%s'", n,
		    kept, compresses ? "compressed" : "plain", downtimes[i]);
}

static void
test_restarts(void)
{
	tap_case(
	    "after -F has watched an empty file rotate, a restart reports only real losses");
	for (int n = 0; n < 8 * BY_COUNTING; n++)
		for (int kept = 2; kept <= 3 && setting_of(n).follows; kept++) {
			check_restarts(n, false, kept);
			check_restarts(n, true, kept);
		}
	is_int(play_restart(&(struct setting){.follows = true,
				.renews_time = true},
		   true, 3, "r"),
	    VERDICT_QUIET, "a compressor that renews the time");
}

static void
test_alarms(void)
{
	tap_case(
	    "the reuse of a file is silent only if the file was known to be idle");
	for (int i = 0; i < 8; i += 2) {
		struct setting s = setting_of(i);

		is_int(history_play(&s, "IelIeRlIel", false),
		    s.follows ? VERDICT_QUIET : VERDICT_CAUTIOUS,
		    "setting %d: a file that was idle for hours", i);
		is_int(history_play(&s, "WelWeRlWel", false), VERDICT_QUIET,
		    "setting %d: a file that was idle for days", i);
		is_int(history_play(&s, "IlRel", false), VERDICT_CAUTIOUS,
		    "setting %d: a file that is active again", i);
		is_int(history_play(&s, "IlD", false), VERDICT_QUIET,
		    "setting %d: a last line before a deletion", i);
	}
}

static void
test_counting_from_empty(void)
{
	const struct setting s = {.rotator = BY_COUNTING,
	    .matches = true,
	    .starts_empty = true};

	tap_case(
	    "the second file of a logger that counts is not taken for a first rotation");
	is_int(history_play(&s, "lrlrzzd", false), VERDICT_QUIET,
	    "the loss is reported");
}

static void
test_late_compression(void)
{
	const struct setting s = {.rotator = BY_COPYING,
	    .follows = true,
	    .starts_empty = true};

	tap_case("a copy that is compressed late still shows a truncation");
	is_int(history_play(&s, "hRrhz", false), VERDICT_QUIET,
	    "the identical first line of the next file is stored");
}

static void
test_witnesses(void)
{
	static const struct {
		const char *steps, *name;
		enum verdict verdict;
	} cases[] = {
	    {"hRlrh", "only a header was known", VERDICT_CAUTIOUS},
	    {"hRprh", "the copy ends within a line", VERDICT_CAUTIOUS},
	    {"hRlrhlrdh", "a line is lost", VERDICT_QUIET},
	    {"hRlrh?", "a second warning", VERDICT_BROKEN},
	    {"hlRlrh?", "a line identifies the copy", VERDICT_BROKEN},
	    {"hR?", "the file's time is unchanged", VERDICT_BROKEN},
	    {"lr?", "the first rotation of an empty file", VERDICT_BROKEN},
	};

	tap_case(
	    "ordinary rotation may warn only if a loss would leave the same files");
	for (int n = 1; n < 8; n += 2) {
		struct setting s = setting_of(8 * BY_COPYING + n);

		for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++)
			is_int(history_play(&s, cases[i].steps, false),
			    cases[i].verdict, "setting %d: %s",
			    8 * BY_COPYING + n, cases[i].name);
		s = setting_of(n);
		is_int(history_play(&s, "hRlrh?", false), VERDICT_BROKEN,
		    "setting %d: the inode identifies a renamed file", n);
	}
}

static void
test_two_gaps(void)
{
	struct setting s = {.rotator = BY_RENAMING};

	tap_case("one warning excuses one gap");
	is_int(history_play(&s, "lDlRlD", false), VERDICT_QUIET,
	    "two warnings excuse two gaps");
	s.drops_warnings = true;
	is_int(history_play(&s, "llD", false), VERDICT_QUIET,
	    "one warning excuses one gap");
	is_int(history_play(&s, "lDlRlD", false), VERDICT_BROKEN,
	    "one warning does not excuse two gaps");
}

static void
test_two_repetitions(void)
{
	static const struct {
		const char *steps, *name;
		enum verdict verdict;
	} cases[] = {
	    {"<", "a repetition without a warning", VERDICT_BROKEN},
	    {"lR<>!", "consecutive lines with one warning", VERDICT_CAUTIOUS},
	    {"llR<>!", "separate lines with one warning", VERDICT_BROKEN},
	    {"llR<>!!", "separate lines with two warnings", VERDICT_CAUTIOUS},
	    {"<<!", "three copies with one warning", VERDICT_BROKEN},
	    {"<<!!", "three copies with two warnings", VERDICT_CAUTIOUS},
	};
	const struct setting s = {.rotator = BY_RENAMING};

	tap_case("one warning excuses one repetition");
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++)
		is_int(history_play(&s, cases[i].steps, false),
		    cases[i].verdict, "%s", cases[i].name);
}

int
main(int argc, char **argv)
{
	const char *text = getenv("HISTORY_LENGTH");
	size_t length = text != NULL ? strtoul(text, NULL, 10) : 3;
	unsigned stride = test_stride();

	if (argc == 1) {
		length = SAMPLE_LENGTH;
		stride = SAMPLE_STRIDE;
	}
	if (argc == 4) {
		(strcmp(argv[1], "nights") == 0 ?
			test_nights :
			test_races)(strtoull(argv[2], NULL, 10),
		    strtoull(argv[3], NULL, 10));
		return (tap_done());
	}
	if (argc == 3) {
		struct setting setting =
		    setting_of((int)strtol(argv[1], NULL, 10) % SETTINGS);

		return (
		    history_play(&setting, argv[2], true) == VERDICT_BROKEN);
	}
	for (int i = 0; i < SETTINGS; i++)
		test_setting(i, length < HISTORY_MAX ? length : HISTORY_MAX);
	test_races(1, RACES / stride);
	test_races(LONG_LIVED, RACES / 4 / stride);
	test_races(WITH_RECORDS + 1, RACES / 2 / stride);
	test_races(WITH_RECORDS + LONG_LIVED, RACES / 8 / stride);
	test_nights(1, NIGHTLY_SEEDS / stride);
	test_restarts();
	test_alarms();
	test_failed_races();
	test_counting_from_empty();
	test_late_compression();
	test_witnesses();
	test_two_gaps();
	test_two_repetitions();
	return (tap_done());
}
