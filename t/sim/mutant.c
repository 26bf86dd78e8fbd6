/* mutant.c - the active mutant and the descriptions of all mutants. */
#include "t/sim/mutant.h"

enum mutant mutant = MUTANT_NONE;

const char *
mutant_name(enum mutant m)
{
	static const char *const names[MUTANTS] = {
	    [MUTANT_NONE] = "nothing is broken",
	    [MUTANT_SYNC_LIES] = "a disk that ignores syncs",
	    [MUTANT_ACKS_EARLY] = "a bookie that responds before the sync",
	    [MUTANT_WIPED] = "a bookie that restarts with an empty disk",
	    [MUTANT_FENCE_IGNORED] = "a bookie that ignores fencing reads",
	    [MUTANT_FENCE_PASSED] = "a fenced bookie that accepts adds",
	    [MUTANT_ERROR_AS_MISSING] =
		"a failing bookie that reports entries as missing",
	    [MUTANT_TIMEOUT_AS_MISSING] =
		"an unanswered read reported as a missing entry",
	    [MUTANT_PHANTOM] = "a failed add reported as stored",
	    [MUTANT_BLIND_SET] = "a metadata store that ignores versions",
	    [MUTANT_LOST_SET] = "a metadata store that loses updates",
	    [MUTANT_BATCH_CUT] = "a bookie that stores only part of a batch",
	    [MUTANT_BATCH_UNFENCED] = "a fenced bookie that accepts batches",
	    [MUTANT_BATCH_IGNORED] = "an unsupported batch reported as stored",
	    [MUTANT_TIME_CHANGED] =
		"a bookie that changes the time of an entry",
	    [MUTANT_TIMEOUT_BY_AGE] = "a client whose requests time out by age",
	    [MUTANT_NOTE_KEPT] =
		"a metadata store that keeps the note of a claimed ledger",
	    [MUTANT_END_HIDDEN] = "bookies that hide the entries after a note",
	};

	return (names[m]);
}
