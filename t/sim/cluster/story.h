/*
 * story.h - one history of a cluster: who writes, recovers and reads what, and
 * what befalls them. All of it follows from a seed.
 */
#ifndef T_STORY_H
#define T_STORY_H

#include "bk-ledger/repair/ledger_repair.h"
#include "t/sim/sim_oracle.h"

#define STORY_RECOVERIES 6
#define STORY_READERS 6
#define STORY_REPAIRS 4

/* Kinds of faults; each story has some of them. */
enum {
	STORY_KILLS = 1 << 0,
	STORY_PAUSES = 1 << 1,
	STORY_NETWORK = 1 << 2,
	STORY_CUTS = 1 << 3,
	STORY_STORE = 1 << 4,
	STORY_MOODS = 1 << 5,
	STORY_RIVALS = 1 << 6,  /* recoveries while the writer lives */
	STORY_FREEZES = 1 << 7, /* processes stand still */
	STORY_CRASHES = 1 << 8, /* of client processes */
	STORY_AWAY = 1 << 9,    /* the store is away, for one process */
	STORY_REPAIRING = 1 << 10,
	STORY_ALL = (1 << 11) - 1,
};

/* One who repairs a ledger. */
struct story_repair {
	struct sim_process *process;
	int64_t ledger_id;
	struct ledger_repair *r;
	bool ended;
	enum bk_status status;
};

struct story {
	struct sim_cluster *c;
	struct sim_oracle oracle;
	unsigned kinds;
	struct sim_writer writers[SIM_WRITERS_MAX];
	struct sim_recovery recoveries[STORY_RECOVERIES];
	struct sim_reader readers[STORY_READERS];
	struct story_repair repairs[STORY_REPAIRS];
	int nwriters, nrecoveries, nreaders, nrepairs;
	struct sim_event fault;
	int64_t gap;  /* between faults, at most */
	int64_t ends; /* time of the last one */
};

/* Run a seed to its end. Returns its history; in fault what does not hold, or
 * "". loud: what happens is told. */
uint64_t story_run(uint64_t seed, bool loud, char fault[200]);

/* repair.c: begin to repair a ledger; stop it, as by a crash; at the end,
 * repair it until each entry has all of its copies, once more after a bookie is
 * lost for good (I17). */
void story_repair(struct story *s, struct story_repair *r, int64_t ledger_id,
    int64_t grace);
void story_repair_stop(struct story_repair *r);
void story_repair_all(struct story *s, const struct sim_writer *w);

/* story.c: wait for something that must come to an end (I15). */
void story_wait(struct story *s, const bool *ended, int64_t ns,
    const char *who);

/* faults.c: faults come from now on until story.ends, and then all is well. */
void story_faults(struct story *s);
void story_heal(struct story *s);

#endif
