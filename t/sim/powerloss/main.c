/*
 * powerloss - checks that acknowledged data survives a power failure.
 *
 * The test records the file operations of a program under load. It then picks
 * points in the recording, rebuilds the files as of each point with unsynced
 * writes dropped, reordered or torn at 512 bytes, and starts the program on
 * them. The program must recover everything that it had acknowledged, without
 * manual repair or a waste of disk space.
 *
 * The bookie's recovery must end within 120 s. A bookie may write six times
 * its data and keep twice that size, plus 16 MB. The metadata store may write
 * 64 kB per change and keep 4 MB. Every seed includes a run without a fault.
 *
 * Usage:
 *	powerloss bookie|meta [STATES [SEED]]  check random disk states
 *	powerloss bookie|meta all              check 4 states at every point
 *	powerloss bookie|meta AT:SEED DIR      recheck one saved failure
 *
 * limit: 1200 s
 */
#include "t/lib/tap.h"
#include "t/sim/powerloss/check.h"
#include "t/sim/powerloss/subject.h"

#include <bsd/stdlib.h>
#include <err.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define STATES 500
#define WAYS 4
/* The files are created in this many first records. Random points rarely fall
 * there, so a part of the states is reserved for them. */
#define CREATION 16

static const struct subject *
subject_named(const char *name)
{
	if (strcmp(name, "bookie") == 0)
		return (&subject_bookie);
	if (strcmp(name, "meta") == 0)
		return (&subject_meta);
	errx(64, "%s: expected bookie or meta", name);
}

struct run {
	const struct subject *subject;
	struct workspace workspace;
	struct recording *recording;
	struct disk_costs limits;
	size_t tried, failed;
};

static void
try_cut(struct run *r, const struct cut *cut)
{
	const char *why;

	rebuild(r->recording, cut, r->workspace.root);
	why = r->subject->check(&r->workspace, r->recording, cut,
	    r->tried++ % r->subject->every == 0);
	if (why[0] == '\0' && workspace_size(&r->workspace) > r->limits.left)
		why = "the recovered files take too much space";
	if (why[0] == '\0')
		return;
	r->failed++;
	ok(false, "disk state %zu:%" PRIu64 ": %s", cut->at, cut->seed, why);
}

static void
try_some(struct run *r, size_t states, uint64_t seed)
{
	size_t n = recording_count(r->recording), i;
	struct sim *rng = sim_new(seed);

	for (i = 0; i < states; i++) {
		struct cut cut = {.at = (size_t)sim_random(rng, n + 1),
		    .seed = i % WAYS < 2 ? i % WAYS : 2 + sim_random(rng, n)};

		if (i % (2 * WAYS) == WAYS - 1)
			cut.at %= CREATION;
		try_cut(r, &cut);
	}
	sim_free(rng);
}

static void
try_all(struct run *r)
{
	size_t n = recording_count(r->recording);
	struct cut cut = {0};

	for (cut.at = 0; cut.at <= n; cut.at++)
		for (cut.seed = 0; cut.seed < WAYS; cut.seed++)
			try_cut(r, &cut);
}

/* Check that the test can fail: ignoring all syncs must lose data. */
static void
try_without_syncs(struct run *r)
{
	struct cut cut = {.at = recording_count(r->recording) / 2,
	    .ignore_syncs = true};
	const char *why;

	tap_case("the check detects data loss if syncs are ignored");
	rebuild(r->recording, &cut, r->workspace.root);
	why = r->subject->check(&r->workspace, r->recording, &cut, false);
	ok(why[0] != '\0', "ignoring syncs must lose acknowledged data");
}

static uint64_t
number(const char *text)
{
	const char *why;
	long long n = strtonum(text, 0, INT64_MAX, &why);

	if (why != NULL)
		errx(64, "%s: %s", text, why);
	return ((uint64_t)n);
}

static void
try_saved(struct run *r, const char *what)
{
	struct cut cut = {0};

	if (sscanf(what, "%zu:%" SCNu64, &cut.at, &cut.seed) != 2)
		errx(64, "%s: expected AT:SEED", what);
	try_cut(r, &cut);
}

int
main(int argc, char **argv)
{
	struct run r = {0};
	bool all = argc > 2 && strcmp(argv[2], "all") == 0;
	bool one = argc > 2 && strchr(argv[2], ':') != NULL;

	if (argc < 2 || (one && argc != 4))
		errx(64,
		    "usage: powerloss bookie|meta [STATES [SEED] | all | "
		    "AT:SEED DIR]");
	/* Both tests run this program again as a recorded process. */
	if (strcmp(argv[1], "recompress") == 0 && argc == 4)
		return (
		    recompress_store(&(struct bookie_dirs){argv[2], argv[3]}));
	if (strcmp(argv[1], "meta-load") == 0 && argc == 4)
		return (meta_load(argv[2], argv[3]));
	r.subject = subject_named(argv[1]);
	tap_case("%s: acknowledged data survives a power failure", argv[1]);
	workspace_open(&r.workspace, argv[0], one ? argv[3] : NULL);
	if (!one)
		r.subject->record(&r.workspace, argc > 3 ? number(argv[3]) : 1);
	else
		r.subject->load_acks(&r.workspace);
	r.recording = recording_read(r.workspace.recording);
	r.limits = r.subject->limits(&r.workspace);
	ok(recording_size(r.workspace.recording) <= r.limits.written,
	    "the workload writes at most %zu bytes", r.limits.written);
	if (all)
		try_all(&r);
	else if (one)
		try_saved(&r, argv[2]);
	else
		try_some(&r, argc > 2 ? number(argv[2]) : STATES,
		    argc > 3 ? number(argv[3]) : 1);
	printf("# checked %zu disk states of a recording with %zu records\n",
	    r.tried, recording_count(r.recording));
	is_int(r.failed, 0, "disk states that fail the check");
	if (!one)
		try_without_syncs(&r);
	recording_free(r.recording);
	workspace_close(&r.workspace, r.failed > 0);
	return (tap_done());
}
