/*
 * mock_bookie.h - a bookie on the simulated network that generates the entries
 * of one ledger on demand, so that a test decides what each response contains.
 */
#ifndef T_MOCK_BOOKIE_H
#define T_MOCK_BOOKIE_H

#include "quorum/quorum.h"
#include "t/sim/sim_cluster.h"
#include "wire/bookie/batch.h"

#define MOCK_PAYLOAD 100 /* The size of each payload. */
/* Each entry batch covers this many entry ids. */
#define MOCK_BATCH 500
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
	/*
	 * The totals of read requests, batches and bytes that the bookies have
	 * served.
	 */
	int64_t requests, batches, bytes;
};

struct mock {
	struct mock_ledger *ledger;
	const char *id;
	int position;
	/*
	 * For entry ids below this value, the bookie returns single entries
	 * instead of batches.
	 */
	int64_t batches_from;
	/*
	 * The bookie lacks the entries from `lacks_from` up to, but not
	 * including, `lacks_to`.
	 */
	int64_t lacks_from, lacks_to;
	/* If not 0, the bookie returns wrong payloads from this entry id on. */
	int64_t wrong_from;
	/* How to corrupt the batch that contains the entry id `damaged`. */
	enum damage damage;
	int64_t damaged;
	/* The maximum number of batches per response, or 0 for no limit. */
	int max_batches;
	bool silent;
	/*
	 * The bookie's network link takes `byte_time` ns per byte, and is busy
	 * until the time `busy_until`.
	 */
	int64_t byte_time, busy_until;
};

void mock_payload(int64_t id, uint8_t out[MOCK_PAYLOAD]);
/* The request handler for sim_net_listen(). `arg` is the struct mock. */
void mock_serve(void *arg, const struct sim_origin *from,
    struct bk_bytes payload);

#endif
