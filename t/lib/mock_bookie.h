/*
 * mock_bookie.h - a bookie on the simulated network that generates the entries
 * of one ledger on demand, so that a test decides what each response contains.
 */
#ifndef T_MOCK_BOOKIE_H
#define T_MOCK_BOOKIE_H

#include "quorum/quorum.h"
#include "t/sim/sim_cluster.h"
#include "wire/batch.h"

#define MOCK_PAYLOAD 100 /* The size of each payload. */
#define MOCK_BATCH 500   /* Each batch covers this many ids. */
#define MOCK_TIME(id) (SIM_EPOCH_MS + (id) / 10)

enum damage {
	INTACT,
	CHECKSUM,
	HEADER,
	TRUNCATED,
	OTHER_LEDGER,
	OTHER_IDS,
	NDAMAGES
};

/* The ledger that the mock bookies share. */
struct mock_ledger {
	struct sim_cluster *c;
	int64_t id;
	struct bk_quorum quorum;
	struct bk_digester digester;
	struct bk_keyring *keyring; /* Encrypts the entries, unless NULL. */
	struct bk_zstd zstd;
	int64_t stored; /* The number of entries that the bookies have. */
	int64_t lac;
	int64_t requests, batches, bytes; /* What the bookies have served. */
};

struct mock {
	struct mock_ledger *ledger;
	const char *id;
	int position;
	/* The bookie returns ordinary entries for the ids below this one. */
	int64_t batches_from;
	int64_t lacks_from, lacks_to; /* It lacks the ids in [from, to). */
	/* If not 0, the bookie has a wrong payload from this id on. */
	int64_t wrong_from;
	enum damage damage; /* Applies to the batch of the id `damaged`. */
	int64_t damaged;
	int max_batches; /* per response; 0 for no limit */
	bool silent;
	int64_t byte_time, busy_until; /* The speed of its link, in ns. */
};

void mock_payload(int64_t id, uint8_t out[MOCK_PAYLOAD]);
/* The request handler for sim_net_listen(). `arg` is the struct mock. */
void mock_serve(void *arg, const struct sim_origin *from,
    struct bk_bytes payload);

#endif
