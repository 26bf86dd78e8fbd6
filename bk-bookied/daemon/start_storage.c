/*
 * start_storage.c - the startup steps that open the ledger storage, and check and
 * advance its generation.
 */
#include "bk-bookied/daemon/start_steps.h"

#include "base/log/log.h"
#include "bk-bookied/cluster/identity/predecessor.h"
#include "bk-bookied/cluster/limbo/limbo_search.h"
#include "bk-bookied/cluster/session/membership.h"
#include "bk-bookied/daemon/start_timeout.h"
#include "bk-bookied/files/logs.h"
#include "config/opt/common.h"
#include "daemon/process/process.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <string.h>
#include <sysexits.h>

#define MIB ((size_t)1024 * 1024)

int
step_read_generation(struct bookie *b)
{
	return (start_exit_status(
	    generation_read_own(membership_tree(b->membership), b->identity.id,
		&b->generation)));
}

static void
log_replay(const struct store_replay *r)
{
	if (r->torn_file != NULL)
		bk_log(BK_LOG_WARNING,
		    "journal: discarded %" PRIu64 " bytes of a torn write "
		    "in %s at offset %" PRIu64,
		    r->torn_bytes, r->torn_file, r->torn_offset);
	if (r->batches > 0)
		bk_log(BK_LOG_INFO,
		    "journal: replayed %" PRIu64 " batches with %" PRIu64 " "
		    "records",
		    r->batches, r->entries);
}

static size_t
ballast(const struct bookie *b)
{
	if (b->options->ballast >= 0)
		return (bk_clamp_size(b->options->ballast));
	return (membership_is_local(b->membership) ? MIB : 64 * MIB);
}

/* Return how many file descriptors entry logs may use: a quarter of `all`, the
 * process's descriptor limit, but at most LOGS_OPEN_MAX. step_start_server() sets
 * aside an equal number for other files, and leaves the remaining descriptors
 * for connections. */
size_t
start_log_descriptors(long all)
{
	return (all / 4 < LOGS_OPEN_MAX ? (size_t)all / 4 : LOGS_OPEN_MAX);
}

int
step_open_store(struct bookie *b)
{
	const struct options *o = b->options;
	struct store_config config = {
	    .journal_dirs = (const char *const *)b->paths.journal_current,
	    .njournal_dirs = b->paths.njournal,
	    .ledger_dirs = (const char *const *)b->paths.data_current,
	    .nledger_dirs = b->paths.ndata,
	    .memtable_bytes = bk_clamp_size(o->memory),
	    .journal_max = bk_clamp_size(o->journal_size),
	    .ballast_bytes = ballast(b),
	    .limits_ballast = o->ballast < 0,
	    .high_mark = (double)o->disk_full / 100,
	    .low_mark = (double)o->disk_resume / 100,
	    .accept_damage = start_accepts_damage(b),
	    .lost_dir = b->cookies.lost_dir,
	    .generation = b->generation.number,
	    .position = b->generation.position,
	    .compact_rate = (uint64_t)o->compact_rate,
	    .scrub_every = o->scrub_every,
	    .no_compression = bk_common_uncompressed(),
	    .open_logs = start_log_descriptors(bk_daemon_raise_descriptors()),
	};
	struct store_replay replay = {0};
	struct start_timeout *extender = start_timeout_extend();
	const char *why = "";
	enum bk_status status;

	status = store_open(b->loop, &config, &bookie_store_events, b,
	    &b->store, &replay, &why);
	start_timeout_stop(extender);
	if (status == BK_EDAMAGE)
		bk_log(BK_LOG_ERROR,
		    "%s; restore the latest version of the affected files, or "
		    "run 'bk-ledger bookie --accept-damage %s'",
		    why, b->identity.id);
	else if (status != BK_OK)
		bk_log(BK_LOG_ERROR, "%s", why);
	if (status != BK_OK)
		return (bk_status_exit(status));
	log_replay(&replay);
	if (o->read_only) {
		b->operator_readonly = true;
		store_set_readonly(b->store, true);
	}
	if (store_readonly(b->store, &why))
		bk_log(BK_LOG_WARNING, "the bookie is read-only: %s", why);
	return (0);
}

/* Return whether `status` means that the embedded metadata store is full or
 * locked. The bookie then starts anyway, so that clients can still read. */
static bool
is_unwritable(enum bk_status status)
{
	return (status == BK_ENOSPACE || status == BK_EHELD);
}

static enum bk_status
await_claim(struct bookie *b)
{
	enum bk_status status = id_lock_flush(b->id_lock);

	return (status == BK_OK ? status :
				  generation_failed(b->identity.id, status));
}

static int
search_limbo(struct bookie *b)
{
	struct limbo_search_config config = {
	    .tree = membership_tree(b->membership),
	    .store = b->store,
	    .bookie_id = b->identity.id,
	    .id_lock = b->id_lock,
	    .is_resumed = b->generation.exists,
	};

	return (
	    start_exit_status(limbo_search_start(&config, &b->limbo_search)));
}

/* Take over the id from its previous process, and then start a new generation,
 * which outdates every copy of the directories. In the opposite order, a copy
 * that fails to get the id would look newer than the original. */
int
step_lock_id(struct bookie *b)
{
	struct id_lock_config config = {
	    .tree = membership_tree(b->membership),
	    .bookie_id = b->identity.id,
	    .found = b->generation,
	    .lost = bookie_session_failed,
	    .arg = b,
	};
	uint64_t generation = store_generation(b->store);
	struct start_timeout *extender = start_timeout_extend();
	char lock[PATH_MAX];
	enum bk_status status;

	store_lock_path(b->store, lock, sizeof(lock));
	status = predecessor_await(&config, lock, generation);
	start_timeout_stop(extender);
	if (status != BK_OK)
		return (start_exit_status(status));
	if ((b->id_lock = id_lock_new(&config)) == NULL) {
		bk_log(BK_LOG_ERROR, "out of memory");
		return (EX_OSERR);
	}
	status = await_claim(b);
	if (b->is_stopping || (status != BK_OK && !is_unwritable(status)))
		return (start_exit_status(status));
	if (b->generation.number == 0)
		return (search_limbo(b));
	store_advance(b->store, generation_after(generation));
	if (status == BK_OK)
		status = await_claim(b);
	return (is_unwritable(status) ? 0 : start_exit_status(status));
}

int
step_watch_files(struct bookie *b)
{
	if (store_watch_files(b->store) == 0)
		return (0);
	bk_log(BK_LOG_ERROR, "cannot start to check the bookie's files: %s",
	    strerror(errno));
	return (EX_OSERR);
}
