/* restore_impl.h - the state and the steps of "bk-ledger restore". All steps block. */
#ifndef LEDGER_RESTORE_IMPL_H
#define LEDGER_RESTORE_IMPL_H

#include "bk-ledger/backup/manifest.h"
#include "bk-ledger/backup/restore_verify.h"

#include "client/core/runs.h"
#include "connect/runtime.h"
#include "meta/chain/chain.h"
#include "tool/progress.h"

/* A ledger of the backup. */
struct saved_ledger {
	int64_t id;
	const struct manifest_record *record;
	int64_t created_ms; /* The writer's time of the creation, or 0. */
	int ensemble_size, write_quorum;
	bool has_entries;
	bool is_stored;  /* This run may have stored the ledger's metadata. */
	bool is_invalid; /* Its metadata is unusable, so it is not restored. */
	uint64_t file_size;
	bool is_damaged; /* The file is damaged or missing. */
	/* The entries that the file lacks, including those that were lost before the backup. */
	struct bk_runs missing;
	uint64_t nlost; /* The number of entries that the damage costs. */
};

struct restore {
	struct directory dir;
	const char *name; /* The name of the manifest. */
	struct manifest_list manifest;
	struct saved_ledger *ledgers; /* Sorted by id. */
	size_t nledgers;
	/* The manifest has no GAP_RECORD and no invalid ledger. */
	bool is_complete;
	size_t largest_batch;
	size_t ndamaged; /* The number of damaged files of ledgers. */
	/* A backup whose files have been verified already, or NULL. */
	const struct restore *verified;
	/* The verification reports nothing, and ends at the first failure. */
	bool is_probe;
	bool loses_entries; /* The user chose --lose-entries. */
	struct bk_progress_state progress;
	bool drops_limits; /* The user chose --age-limits drop. */

	struct bk_runtime *s;
	int nbookies; /* The size of the cluster, including the bookies that are down. */
	/* The number of ledgers and logs whose quorum did not fit that size. */
	size_t lowered_ledgers, lowered_logs;
	char marker[BK_PATH_MAX + 1]; /* The path of the marker. */
	int32_t marker_version;
	bool is_resumed; /* An earlier run has set the marker. */
	bool
	    is_refused; /* A bookie has refused a ledger, and would do so again. */
	bool is_superseded;   /* Another run has taken over the marker. */
	bool has_all_ledgers; /* The marker says that all ledgers are stored. */
};

/* Read and decode the manifest `name`, or the newest if that is NULL (restore_catalog.c).
 * Return BK_EDAMAGE if it is damaged. */
enum bk_status restore_read_catalog(struct restore *r, const char *name);
/* Name everything that an incomplete backup lacks. */
void restore_report_gaps(const struct restore *r);
/* Read the catalog, and then verify the files of the ledgers (restore_verify.c). Damaged ones
 * are reported, and counted in r->ndamaged. */
enum bk_status restore_verify(struct restore *r, const char *name);
/* Free what restore_verify() has allocated. */
void restore_fini(struct restore *r);
/* Return the ledger with this id, or NULL. */
const struct saved_ledger *restore_find_ledger(const struct restore *r,
    int64_t id);

/* Name each log and shard that loses entries, and return whether there is one
 * (restore_damage.c). */
bool restore_report_losses(const struct restore *r, const char *outcome);
/* Refuse a damaged backup, and say what can help. */
enum bk_status restore_refuse_damage(struct restore *r, bool is_dry_run);
/* Name the gaps of an incomplete backup, and say how to restore it or a complete one. */
void restore_explain_gaps(const struct restore *r);

/* Fail if a hub runs, or if the cluster is in use at all (restore_target.c). */
enum bk_status restore_refuse_hubs(struct restore *r);
enum bk_status restore_refuse_used(struct restore *r);
/* Give bookies a few seconds to start, or to notice freed space. Call this before
 * restore_refuse_used(), because a writer may begin meanwhile (restore_capacity.c). */
enum bk_status restore_await_bookies(struct restore *r);
/* Fail if too few bookies are writable, or they lack space (restore_capacity.c). */
enum bk_status restore_check_capacity(struct restore *r);

/* Set the marker that makes the cluster refuse writers, or take it over from an earlier run
 * (restore_marker.c). */
enum bk_status restore_begin(struct restore *r);
enum bk_status restore_mark_ledgers_stored(struct restore *r);
enum bk_status restore_end(struct restore *r);
/* Delete the ledgers that this run has stored, and then the marker that it has set. */
enum bk_status restore_undo(struct restore *r);
/* Create or replace a node, unless another run has taken over the marker. */
enum bk_status restore_put(struct restore *r, const char *path,
    struct bk_bytes data);

/* Store the cluster-wide nodes, and print the default retention (restore_nodes.c). */
enum bk_status restore_nodes(struct restore *r);

/* Store the ledgers that the cluster lacks (restore_ledgers.c). */
enum bk_status restore_ledgers(struct restore *r);

/* Fail if an age limit would delete restored entries at once (restore_owners.c). */
enum bk_status restore_refuse_expiry(struct restore *r);
/* Store the nodes of the named logs and the hubs. */
enum bk_status restore_owners(struct restore *r);
/* Store the hubs' region record with new ids (restore_region.c). */
enum bk_status restore_region(struct restore *r);

#endif
