/* restore_capacity.c - checks that the bookies can take a backup, before anything is locked. */
#include "bk-ledger/backup/restore_impl.h"

#include "bk-ledger/repair/copy/repair_space.h"

#include "client/core/placement.h"
#include "env/fiber.h"

#include <inttypes.h>
#include <sys/param.h>
#include <sysexits.h>

#define MIB (UINT64_C(1) << 20)
#define WRITABLE_POLL (100 * BK_MS)
#define WRITABLE_POLLS 60

struct demand {
	int ensemble_size;             /* The largest ensemble. */
	uint64_t one_copy, all_copies; /* In bytes. */
};

/* The size of a file approximates the space on a bookie, because both hold the same batches.
 * An unknown part of a damaged file is not restored, so that file does not count. */
static struct demand
measure(const struct restore *r)
{
	struct demand d = {};

	for (size_t i = 0; i < r->nledgers; i++) {
		const struct saved_ledger *l = &r->ledgers[i];
		uint64_t size = l->is_damaged ? 0 : l->file_size;

		if (l->is_invalid)
			continue;
		d.ensemble_size =
		    MAX(d.ensemble_size, MIN(l->ensemble_size, r->nbookies));
		d.one_copy += size;
		d.all_copies +=
		    size * (uint64_t)MIN(l->write_quorum, r->nbookies);
	}
	return (d);
}

/* Return the bytes that the writable bookies accept. None takes more than one copy. */
static uint64_t
usable_space(struct restore *r, uint64_t one_copy)
{
	const struct bk_registry *bookies = r->s->registry;
	uint64_t total = 0;
	char id[256];

	for (size_t i = 0; i < bk_registry_count(bookies); i++) {
		uint64_t space;

		if (!bk_registry_at(bookies, i)->writable)
			continue;
		/* The registry may change during the query. */
		(void)snprintf(id, sizeof(id), "%s",
		    bk_registry_at(bookies, i)->id);
		space = (uint64_t)repair_space_query(&r->s->client, id).refill;
		total += MIN(space, one_copy);
	}
	return (total);
}

enum bk_status
restore_await_bookies(struct restore *r)
{
	const int needed = measure(r).ensemble_size;
	enum bk_status status = BK_OK;

	for (int i = 0; status == BK_OK && i < WRITABLE_POLLS; i++) {
		if (bk_placement_check_writable(&r->s->client, needed) == BK_OK)
			break;
		status = bk_sleep(r->s->env, WRITABLE_POLL);
	}
	return (status);
}

enum bk_status
restore_check_capacity(struct restore *r)
{
	const struct demand d = measure(r);
	enum bk_status status =
	    bk_placement_check_writable(&r->s->client, d.ensemble_size);
	uint64_t space;

	if (status != BK_OK)
		return (directory_fail(&r->dir, bk_status_exit(status),
		    "cannot restore: %s; start the bookies, or make them writable",
		    bk_runtime_status_text(r->s, status)));
	if ((space = usable_space(r, d.one_copy)) < d.all_copies)
		return (directory_fail(&r->dir, bk_status_exit(BK_EREADONLY),
		    "cannot restore: the bookies lack about %" PRIu64
		    " MiB for all copies; free space or add a bookie",
		    howmany(d.all_copies - space, MIB)));
	return (BK_OK);
}
