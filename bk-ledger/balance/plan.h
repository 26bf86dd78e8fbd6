/*
 * plan.h - chooses the replicas that move, so that all disks become about equally full.
 *
 * Planning does no I/O, and the same model always gives the same plan. A plan keeps
 * these rules:
 *
 * - It is empty unless some move would clearly narrow a gap of more than
 *   BALANCE_TOLERANCE percentage points between two disks. It then narrows all gaps much
 *   further, so that small changes in usage cause no second plan.
 * - After each move, the usage of both disks is between their former values.
 * - No move spreads the copies of an entry over fewer racks, machines or disks.
 * - The moves to a disk fit into its room, even if no space is freed meanwhile.
 */
#ifndef LEDGER_BALANCE_PLAN_H
#define LEDGER_BALANCE_PLAN_H

#include <stddef.h>
#include <stdint.h>

#define BALANCE_TOLERANCE 10

/* A file system, which several bookies may share. */
struct balance_disk {
	int64_t size; /* 0 if the disk takes no part. */
	/* The bytes in use once the bookies have freed all that they can. */
	int64_t used;
	int64_t room; /* The bytes that may be copied to the disk. */
};

/* The kinds of failure domain. All bookies of one domain can fail together. */
enum balance_domain {
	BALANCE_RACK,
	BALANCE_MACHINE,
	BALANCE_DISK,
	BALANCE_DOMAINS
};

struct balance_bookie {
	/* Bookies in the same domain have the same number here. For BALANCE_DISK, it is an
	 * index into balance_model.disks. */
	size_t domain[BALANCE_DOMAINS];
	bool is_writable;
	int64_t assigned; /* The stored size of the ledgers that list it. */
};

struct balance_ledger {
	int64_t id;
	int32_t version; /* The version of its metadata. */
	size_t ensemble_size, write_quorum, nfragments;
	/* The ensembles of all fragments in a row, as indexes of bookies. */
	size_t *members;
};

/* All that one bookie stores of one ledger. It moves as a whole. */
struct balance_replica {
	size_t ledger, bookie;
	int64_t bytes;
};

/* A cluster, with only those ledgers that may move. */
struct balance_model {
	struct balance_disk *disks;
	struct balance_bookie *bookies;
	struct balance_ledger *ledgers;
	struct balance_replica *replicas;
	size_t ndisks, nbookies, nledgers, nreplicas;
};

struct balance_move {
	size_t ledger, from, to;
	int64_t bytes;
};

/* The reasons why no further replica moves off the fullest disk. From BALANCE_NO_DATA
 * on, they are in the order in which a move is tested. */
enum balance_obstacle {
	BALANCE_EVEN,      /* The disks are within the tolerance. */
	BALANCE_ONE_DISK,  /* Fewer than two disks take part. */
	BALANCE_NO_DATA,   /* It holds too little data that may move. */
	BALANCE_READ_ONLY, /* No much emptier disk has a writable bookie. */
	BALANCE_HAS_COPY,  /* Those bookies already store its ledgers. */
	BALANCE_SPREAD,    /* A move would put copies into fewer domains. */
	BALANCE_TOO_LARGE, /* A move would only reverse the gap. */
	BALANCE_NO_ROOM,   /* Those bookies lack space. */
	BALANCE_NO_OBSTACLE,
};

/* The usage of the emptiest and of the fullest disk, in percent. */
struct balance_range {
	double low, high;
	size_t fullest; /* The index of that disk. */
};

struct balance_plan {
	/* The moves of one ledger must be made in this order. The caller frees the
	 * array. */
	struct balance_move *moves;
	size_t nmoves;
	int64_t bytes;
	struct balance_range before, after;
	enum balance_obstacle obstacle; /* It applies after the moves. */
};

/* Return whether a fragment of the ledger lists the bookie with this index. */
bool balance_has_member(const struct balance_ledger *l, size_t bookie);

/* Make a plan. The model serves as working space, so that afterwards only its bookies'
 * domains and its ledgers' ids and versions are as before. */
void balance_plan_make(struct balance_model *m, struct balance_plan *plan);

#endif
