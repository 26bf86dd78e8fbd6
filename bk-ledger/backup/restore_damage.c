/* restore_damage.c - reports what the damage or the gaps of a backup cost, and what
 * can help. */
#include "bk-ledger/backup/restore_impl.h"

#include "bk-ledger/backup/owner.h"

#include "base/log/log.h"
#include "base/xalloc.h"

#include <inttypes.h>
#include <stdlib.h>

struct loss {
	char owner[OWNER_SIZE];
	uint64_t nentries;
};

/* Name the log or shard of a ledger, or else the ledger itself. */
static void
describe_owner(const struct saved_ledger *l, char owner[OWNER_SIZE])
{
	struct bk_ledger_meta m;

	(void)bk_ledger_meta_decode(l->record->data, &m, NULL);
	if (!ledger_owner_describe(&m, owner))
		(void)snprintf(owner, OWNER_SIZE, "ledger %" PRId64, l->id);
	bk_ledger_meta_fini(&m);
}

static void
report(const struct restore *r, const struct loss *loss, const char *outcome)
{
	bk_log(BK_LOG_ERROR, "%s: %s: %" PRIu64 " %s %s", r->dir.path,
	    loss->owner, loss->nentries,
	    loss->nentries == 1 ? "entry is" : "entries are", outcome);
}

static int
compare_owners(const void *a, const void *b)
{
	return (strcmp(((const struct loss *)a)->owner,
	    ((const struct loss *)b)->owner));
}

bool
restore_report_losses(const struct restore *r, const char *outcome)
{
	struct loss *losses = NULL;
	bool has_loss = false;
	size_t n = 0;

	for (size_t i = 0; i < r->nledgers; i++) {
		struct loss loss = {.nentries = r->ledgers[i].nlost};

		if (loss.nentries == 0)
			continue;
		has_loss = true;
		describe_owner(&r->ledgers[i], loss.owner);
		XARRAY_GROW(losses, n);
		losses[n++] = loss;
	}
	if (n > 0)
		qsort(losses, n, sizeof(*losses), compare_owners);
	for (size_t i = 0; i < n; i++)
		if (i + 1 < n &&
		    compare_owners(losses + i, losses + i + 1) == 0)
			losses[i + 1].nentries += losses[i].nentries;
		else
			report(r, &losses[i], outcome);
	free(losses);
	return (has_loss);
}

/* Return the name of the newest other backup that is intact and complete, or NULL. */
static const char *
find_intact(const struct restore *r)
{
	for (size_t i = r->dir.nmanifests; i-- > 0;) {
		const char *name = r->dir.manifests[i]->d_name;
		bool is_complete;

		if (strcmp(name, r->name) != 0 &&
		    restore_is_intact(&r->dir, name, NULL, r, &is_complete) &&
		    is_complete)
			return (name);
	}
	return (NULL);
}

/* Return the name of the newest other backup whose manifest can be read, or NULL. */
static const char *
find_readable(const struct restore *r)
{
	for (size_t i = r->dir.nmanifests; i-- > 0;) {
		const char *name = r->dir.manifests[i]->d_name;
		struct restore other = {.dir = r->dir, .is_probe = true};
		bool is_readable = restore_read_catalog(&other, name) == BK_OK;

		restore_fini(&other);
		if (is_readable)
			return (name);
	}
	return (NULL);
}

static void
advise(const struct restore *r, const char *what, const char *name)
{
	bk_log(BK_LOG_ERROR, "%s: %s --from %s", r->dir.path, what, name);
}

enum bk_status
restore_refuse_damage(struct restore *r, bool is_dry_run)
{
	bool has_manifest = r->manifest.n > 0;
	bool has_loss = restore_report_losses(r, "damaged");
	const char *verdict = "cannot be restored without its manifest", *other;

	if (r->verified != NULL) {
		bk_log(BK_LOG_ERROR,
		    "%s: backup %s is damaged, but the newer ones are intact; to give it up, delete its manifest",
		    r->dir.path, r->name);
		return (BK_ECANCELED);
	}
	restore_report_gaps(r);
	if (has_loss || (has_manifest && !r->is_complete))
		verdict =
		    "is damaged; to restore everything else, add --lose-entries";
	else if (has_manifest)
		verdict =
		    "is damaged, but has all entries; to restore it, add --lose-entries";
	bk_log(BK_LOG_ERROR, "%s: backup %s %s", r->dir.path, r->name, verdict);
	if ((other = find_intact(r)) != NULL)
		advise(r, "to restore an intact backup instead, add", other);
	else if (!has_manifest && (other = find_readable(r)) != NULL)
		advise(r,
		    "to restore what is left of another backup, add --lose-entries",
		    other);
	if (is_dry_run && has_manifest)
		bk_log(BK_LOG_ERROR,
		    "%s: if the cluster still exists, run 'touch' on the damaged files, or on all files in ledgers/; the next backup then fetches the damaged ones again",
		    r->dir.path);
	return (BK_ECANCELED);
}

void
restore_explain_gaps(const struct restore *r)
{
	const char *other;

	restore_report_gaps(r);
	bk_log(BK_LOG_ERROR,
	    "%s: backup %s is incomplete; to restore everything else, add --lose-entries",
	    r->dir.path, r->name);
	if ((other = find_intact(r)) != NULL)
		advise(r, "to restore a complete backup instead, add", other);
}
