/*
 * sim_actor.h - scripted clients for a simulated cluster: writers, recoveries
 * and readers. Each checks the invariants (see sim_oracle.h) that can be
 * decided from its own results, and reports violations with sim_fail().
 */
#ifndef T_SIM_ACTOR_H
#define T_SIM_ACTOR_H

#include "client/ledger/reader/reader.h"
#include "client/ledger/recovery/recover.h"
#include "client/ledger/writer/writer.h"
#include "env/fiber.h"
#include "t/sim/sim_cluster.h"

#define SIM_PAYLOAD_MAX 4096
#define SIM_ENTRY_MAX (4 << 20) /* The limit of a writer's size_max. */
/* Whether sim_payload() generates compressible payloads from `key`, which is a
 * writer's payload seed. That is true for half of all keys. */
#define SIM_COMPRESSIBLE(key) (((key)&8) != 0)

/* Generate the payload of an entry from the writer's key and the entry ID.
 * Return its length, which is at most max. */
size_t sim_payload(uint64_t key, int64_t entry_id, size_t max, uint8_t *out);
/* Return the total payload size of entries 0 to entry_id. */
int64_t sim_payload_sum(uint64_t key, int64_t entry_id, size_t max);

struct sim_writer {
	/* Parameters, which the test sets. */
	struct sim_process *process;
	struct bk_ledger_params params;
	uint64_t key;
	size_t size_max;
	int64_t entries; /* Number of entries to write. */
	int64_t pace;    /* ns between bursts; 0 for no delay. */
	int burst;
	int64_t
	    last_gap; /* What the test has added to the length of the last entry. */
	/* Whether entries that the writer refused are added as soon as it has room. Otherwise
	 * they delay the input. */
	bool catches_up;
	bool close; /* Close the ledger after the last ack or a failure. */
	/* If not NULL, the writer stores each entry's timestamp in this array,
	 * and readers compare the timestamps that they get with it. Readers
	 * accept a missing timestamp unless `keeps_times` is set. */
	int64_t *times;
	bool keeps_times;
	/* Called when the entries with ids `first` to w->acked are
	 * acknowledged. May be NULL. */
	void (*on_acked)(void *arg, const struct sim_writer *w, int64_t first);
	void *on_acked_arg;

	/* State and results. */
	struct bk_fiber *fiber; /* Creates the ledger. */
	struct bk_writer *w;
	struct sim_event next;
	int64_t
	    waiting; /* The entries that have appeared, but are not yet added. */
	bool created; /* Creation has completed or failed. */
	enum bk_status create_status;
	int64_t ledger_id;
	int64_t pushed; /* Number of entries submitted. */
	int64_t acked;
	bool failed;
	enum bk_status failure;
	bool closed; /* The close callback has run. */
	enum bk_status close_status;
	bool ended; /* The writer has finished. */
	/* `replaced` counts the failed bookies that the writer replaced.
	 * `without` counts the failed bookies for which it had no spare. */
	unsigned replaced, without;
	unsigned abandoned; /* A bit for each bookie that these two count. */
	int64_t replaced_at;
	char lost[64], spare[64];
};

/* Return the payload of an entry, which is valid until the next call. */
struct bk_bytes sim_writer_payload(const struct sim_writer *a,
    int64_t entry_id);
/* Create the ledger and start writing. The caller sets the parameter fields of
 * `a` and zeroes all other fields. */
void sim_writer_start(struct sim_writer *a);
/* Raise the total number of entries to write, and continue writing. */
void sim_writer_more(struct sim_writer *a, int64_t entries);
/* Stop the writer without closing its ledger, as SIGKILL would. */
void sim_writer_stop(struct sim_writer *a);
/* Return the index of the bookie at a position in the ledger's last ensemble,
 * according to the stored metadata, or -1. */
int sim_writer_member(const struct sim_writer *a, int position);

struct sim_recovery {
	struct sim_process *process;
	int64_t ledger_id;
	struct bk_password password;
	bool with_password;

	struct bk_fiber *fiber; /* NULL unless the recovery is running. */
	bool ended;
	bool reported; /* The callback has set the fields below. */
	enum bk_status status;
	int64_t last_entry, length;
};
void sim_recovery_start(struct sim_recovery *a);
void sim_recovery_stop(struct sim_recovery *a);

struct sim_reader {
	struct sim_process *process;
	const struct sim_writer *writer; /* Writer of the ledger. */
	int64_t ledger_id;
	bool follow; /* Keep reading until the ledger is closed. */
	bool unconfirmed;
	const char *bookie;
	int pause_every; /* Pause after this many entries; 0 for never. */
	int64_t first;
	bool hold; /* Wait for sim_reader_go() before reading. */

	struct bk_fiber *fiber; /* Opens the reader. */
	struct bk_reader *r;
	struct sim_event resume;
	bool opened;
	enum bk_status open_status;
	int64_t next; /* The next entry ID expected. */
	int64_t lac;  /* The highest LAC seen. */
	bool ended;
	enum bk_status status;
	const char *from; /* The bookie that served the last entry. */
};
void sim_reader_start(struct sim_reader *a);
/*
 * Let a reader begin to read. This is needed only if its `hold` field made it
 * wait after opening the ledger.
 */
void sim_reader_go(struct sim_reader *a);
void sim_reader_stop(struct sim_reader *a);

/* Start a fiber in a simulated process. */
void sim_process_run(struct sim_process *p, struct bk_fiber **handle,
    bk_fiber_fn *fn, void *arg);

#endif
