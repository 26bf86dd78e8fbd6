/*
 * disks.h - runs in which a bookie's id comes to an empty or older disk.
 *
 * While one bookie is off, the two others acknowledge entries, and then lose power with
 * the writer. The seed draws what happens to the disk of one of them, the victim, and
 * what the operator does to its records in the metadata store. The victim then starts,
 * perhaps with a wrong clock and several kills, and a new writer recovers the log while
 * the only other copy is still off. A refused start is repeated with --accept-damage.
 *
 * A run checks that:
 * - the victim has each ledger in limbo of which it has lost entries, whenever it serves;
 * - no acknowledged entry is lost;
 * - a bookie with a new id or intact files is not refused, and has no ledger in limbo;
 * - the repair service refills the disk, and the limbo ends.
 */
#ifndef T_LIFE_DISKS_H
#define T_LIFE_DISKS_H

#include "t/sim/life/identity.h"
#include "t/sim/life/life.h"

#define DISKS_BOOKIES 4

enum disk_fate {
	DISK_INTACT,
	DISK_EMPTY, /* This includes --wipe. */
	DISK_OLDER,
	DISK_DIR_EMPTY,
	DISK_DIR_OLDER,
	DISK_FATES
};

enum record_fate {
	RECORDS_KEPT,
	RECORDS_NO_COOKIE,
	RECORDS_NO_GENERATION,
	RECORDS_NEITHER,
	RECORDS_APACHE, /* Apache's bookie leaves no node behind. */
	RECORDS_DUMP,   /* A dump is loaded into a new store. */
	RECORDS_RENAMED,
	RECORDS_RETIRED,
	RECORD_FATES
};

/* Sequences of procedures that are too rare to be left to chance. The last digit of the
 * seed selects one. */
enum disks_plot {
	/* The victim is renamed to the id of an earlier bookie, and starts on an empty
	 * disk. Its old disk returns in the second round. */
	PLOT_OLD_DISK_RETURNS = 3,
	/* After such a rename, the victim starts on the earlier bookie's disk. */
	PLOT_EARLIER_DISK = 7,
};

struct disks {
	struct life *life;
	struct sim_identity identities[DISKS_BOOKIES];
	struct machine *victim, *holder, *laggard, *newcomer, *client;
	struct log *log;
	struct program *command, *repairer;

	int plot, round;
	bool reuses_ids; /* Each new id has the records of an earlier bookie. */
	enum disk_fate disk;
	enum record_fate records;
	struct image
	    *backup; /* An earlier state of the victim's disk, or NULL. */
	/* The victim's previous id, until the rename is complete. */
	char old_id[16];
	/* For each entry, whether the victim had it before the power cut. */
	bool was_held[LIFE_ENTRIES];
};

/* disks.c: the arguments and the result are as for scenario_run(). */
uint64_t disks_run(uint64_t seed, bool verbose, char fault[200]);
/* Create the machines and programs in d->life, and start all bookies but the newcomer. */
void disks_set_up(struct disks *d);

/* disk_procedures.c: disks_back_up() replaces d->backup with the victim's disk. */
void disks_back_up(struct disks *d);
/* Run a command on the client's machine until it clears its is_wanted, but for at most
 * `ns`. Return whether it has finished. */
bool disks_operate(struct disks *d, void (*command)(struct program *),
    int64_t ns);
/* Apply d->disk and d->records to the victim, which is off. */
void disks_apply(struct disks *d);
/* Complete a rename that disks_apply() has interrupted. The victim must be off. */
void disks_finish_rename(struct disks *d);
/* Close and repair every ledger without the bookies in limbo, as the messages advise
 * after a restore. All bookies must run. */
void disks_finish_restore(struct disks *d);

#endif
