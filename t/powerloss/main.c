/*
 * powerloss - a program is recorded under load, then the power is cut at any
 * point: what was not synced is dropped, torn at 512 bytes and reordered, a
 * directory is made of what is left, and the next start must have everything
 * that was promised before the cut, without a hand.
 *
 *	powerloss bookie|meta [STATES [SEED]]	so many states, by chance
 *	powerloss bookie|meta all		every cut, 4 ways each
 *	powerloss bookie|meta AT:DICE FILES	one again, of a recording kept
 *
 * limit: 1200 s
 */
#include "t/lib/tap.h"
#include "t/powerloss/subject.h"

#include <bsd/stdlib.h>
#include <err.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define STATES 500
#define WAYS 4

static const struct subject *
subject_named(const char *name)
{
	if (strcmp(name, "bookie") == 0)
		return (&subject_bookie);
	if (strcmp(name, "meta") == 0)
		return (&subject_meta);
	errx(64, "%s: neither bookie nor meta", name);
}

struct run {
	const struct subject *subject;
	struct scene scene;
	struct recording *recording;
	size_t tried, failed;
};

static void
try_cut(struct run *r, const struct cut *cut)
{
	const char *why;

	rebuild(r->recording, cut, r->scene.root);
	why = r->subject->check(&r->scene, r->recording, cut,
	    r->tried++ % r->subject->every == 0);
	if (why[0] == '\0')
		return;
	r->failed++;
	ok(false, "cut %zu:%" PRIu64 ": %s", cut->at, cut->dice, why);
}

static void
try_some(struct run *r, size_t states, uint64_t seed)
{
	size_t n = recording_count(r->recording), i;
	struct sim *dice = sim_new(seed);

	for (i = 0; i < states; i++) {
		struct cut cut = {.at = (size_t)sim_random(dice, n + 1),
		    .dice = i % WAYS < 2 ? i % WAYS : 2 + sim_random(dice, n)};

		try_cut(r, &cut);
	}
	sim_free(dice);
}

static void
try_all(struct run *r)
{
	size_t n = recording_count(r->recording);
	struct cut cut;

	for (cut.at = 0; cut.at <= n; cut.at++)
		for (cut.dice = 0; cut.dice < WAYS; cut.dice++)
			try_cut(r, &cut);
}

/* Did syncs do nothing, it would show: so what holds is not for nothing. */
static void
try_in_vain(struct run *r)
{
	struct cut cut = {.at = recording_count(r->recording) / 2,
	    .in_vain = true};
	const char *why;

	rebuild(r->recording, &cut, r->scene.root);
	why = r->subject->check(&r->scene, r->recording, &cut, false);
	ok(why[0] != '\0', "without its syncs it loses: %s", why);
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
again(struct run *r, const char *what)
{
	struct cut cut;

	if (sscanf(what, "%zu:%" SCNu64, &cut.at, &cut.dice) != 2)
		errx(64, "%s: not AT:DICE", what);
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
		    "AT:DICE FILES]");
	/* What records for us runs us again. */
	if (strcmp(argv[1], "meta-load") == 0 && argc == 4)
		return (meta_load(argv[2], argv[3]));
	r.subject = subject_named(argv[1]);
	scene_open(&r.scene, argv[0], one ? argv[3] : NULL);
	if (!one)
		r.subject->record(&r.scene, argc > 3 ? number(argv[3]) : 1);
	else
		r.subject->know(&r.scene);
	r.recording = recording_read(r.scene.recording);
	if (all)
		try_all(&r);
	else if (one)
		again(&r, argv[2]);
	else
		try_some(&r, argc > 2 ? number(argv[2]) : STATES,
		    argc > 3 ? number(argv[3]) : 1);
	ok(r.failed == 0, "%s: of %zu records, %zu states serve", argv[1],
	    recording_count(r.recording), r.tried);
	if (!one)
		try_in_vain(&r);
	recording_free(r.recording);
	scene_close(&r.scene, r.failed > 0);
	return (tap_done());
}
