/*
 * growth.h - a small cluster gains machines, and an operator moves its data.
 *
 * Logs are first written with few copies to few bookies. More bookies then join, and the
 * real code of the operator's commands runs beside writers, a reader, the repair service
 * and garbage collection. The commands are killed, suspended and run twice at once, on
 * top of the faults of faults.c. No disk is lost while it may have the only copy.
 *
 * A run checks that:
 * - the metadata never assigns entries to a bookie that lacks them;
 * - a ledger never loses copies, and gains them only while it is closed;
 * - once the faults end, each command succeeds, and a second run changes nothing;
 * - if the first bookies share a kernel, as with half of the seeds, every entry then has
 *   a copy elsewhere;
 * - all entries then survive the loss of the first machine, even for a reader that
 *   has had the ledgers open from the start.
 */
#ifndef T_LIFE_GROWTH_H
#define T_LIFE_GROWTH_H

#include "t/sim/life/life.h"

#define GROWTH_LEDGER_IDS 1024
#define GROWTH_FRAGMENTS \
	16 /* Later fragments of a ledger are checked only at the end. */
#define GROWTH_SHELLS 3

struct growth;

struct growth_command {
	const char *name;
	/* Runs in a simulated process, and returns the exit status. */
	int (*run)(struct growth *g, struct bk_runtime *r);
	/* If not NULL, this checks the result of a successful run in a quiet cluster. */
	void (*verify)(struct growth *g);
};

/* A process in which the operator runs one command at a time. */
struct growth_shell {
	struct growth *growth;
	struct program *program;
	const struct growth_command *command;
	int exit_status; /* -1 until the command has ended by itself. */
};

struct growth_ledger {
	struct bk_ledger_meta meta; /* As last seen; no fragments at first. */
	bool has_changed;
	/* For each fragment, one bit for each machine that was given its entries and
	 * has not been examined yet. */
	unsigned unverified[GROWTH_FRAGMENTS];
	/* The machines that were found to have them, and are still listed. */
	unsigned verified[GROWTH_FRAGMENTS];
};

struct growth {
	struct life *life;
	int nold;   /* The number of bookies before the growth. */
	int copies; /* The number of copies that the operator wants. */
	struct growth_shell shells[GROWTH_SHELLS];
	/* For each bookie, the percentage of its disk that other programs use. */
	int other_data[LIFE_BOOKIES];

	struct program *reader;
	struct bk_event reader_wake;
	bool
	    must_read; /* The reader has yet to read everything without an error. */

	struct growth_ledger ledgers[GROWTH_LEDGER_IDS];
	bool has_changed; /* Some ledger has. */
	int changes;      /* How often ledger metadata was written. */
};

/* growth.c: the arguments and the result are as for scenario_run(). */
uint64_t growth_run(uint64_t seed, bool verbose, char fault[200]);

/* growth_commands.c: the list ends with an element without a name. */
extern const struct growth_command growth_commands[];
/* Check that no closed ledger has entries only on bookies that share a kernel. */
void growth_verify_spread(struct growth *g);

/* growth_balance.c: "bk-ledger balance", as an element of that list. */
int growth_balance(struct growth *g, struct bk_runtime *r);
void growth_verify_balance(struct growth *g);
/* Let other programs fill or free some disks, so that ledgers move back and forth. */
void growth_stir_disks(struct growth *g);

/* growth_reader.c: the program's `arg` is the struct growth. */
void growth_reader(struct program *p);

/* growth_checks.c */
void growth_watch(struct growth *g);
void growth_unwatch(struct growth *g);
/* Examine all copies again at the next growth_pass(), in case a bookie has freed one. */
void growth_doubt_copies(struct growth *g);
/* Like life_pass() for a short time, but check each change of a ledger at once. */
void growth_pass(struct growth *g, int64_t ns);

#endif
