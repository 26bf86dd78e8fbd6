/* restore_verify.c - reads a backup's manifest, and verifies the files that it lists. */
#include "bk-ledger/backup/restore_impl.h"

#include "bk-ledger/backup/ledger_file.h"
#include "bk-ledger/common/ledger.h"

#include "base/array.h"
#include "base/log/log.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <sysexits.h>

/* Stop after this many unusable files, so that a lost subdirectory does not flood the
 * terminal. */
#define FAILURES_MAX 20

static enum bk_status
read_manifest(struct restore *r, const char *name)
{
	struct directory *dir = &r->dir;
	size_t n = dir->nmanifests;
	char path[BACKUP_PATH];
	struct batch_input in;
	enum bk_status status;

	if (n == 0)
		return (directory_fail(dir, EX_NOINPUT,
		    "the directory has no finished backup"));
	while (n > 0 && name != NULL &&
	    strcmp(dir->manifests[n - 1]->d_name, name) != 0)
		n--;
	if (n == 0)
		return (directory_fail(dir, EX_NOINPUT,
		    "there is no backup '%s'; --from takes the name of a file in the subdirectory " MANIFESTS_DIR,
		    name));
	r->name = dir->manifests[n - 1]->d_name;
	directory_manifest(dir, n - 1, path);
	batch_input_open(&in, dir, path);
	status = manifest_visit(&in, manifest_list_add, &r->manifest);
	if (r->manifest.n == 0 ||
	    !manifest_is(r->manifest.records[0], "instance"))
		(void)batch_input_reject(&in, "the first record is invalid");
	return (batch_input_close(&in) == BK_OK ?
		status :
		batch_input_report(&in, dir, path));
}

static enum bk_status
list_ledgers(struct restore *r)
{
	for (size_t i = 0; i < r->manifest.n; i++) {
		const struct manifest_record *record = r->manifest.records[i];
		struct saved_ledger l = {.id = ledger_file_id(record->key),
		    .record = record};
		struct stat st;

		if (!manifest_is(record, "ledger"))
			continue;
		if (l.id < 0)
			return (BK_EBADMETA);
		if (BK_ARRAY_GROW(r->ledgers, r->nledgers) != 0)
			return (BK_ENOMEM);
		if (fstatat(r->dir.fd, record->key, &st, 0) == 0)
			l.file_size = (uint64_t)st.st_size;
		r->ledgers[r->nledgers++] = l;
		r->progress.all_bytes += l.file_size;
	}
	r->progress.total = r->nledgers;
	if (r->nledgers > 0)
		qsort(r->ledgers, r->nledgers, sizeof(*r->ledgers),
		    ledger_id_compare);
	return (BK_OK);
}

const struct saved_ledger *
restore_find_ledger(const struct restore *r, int64_t id)
{
	if (r->nledgers == 0)
		return (NULL);
	return (bsearch(&id, r->ledgers, r->nledgers, sizeof(*r->ledgers),
	    ledger_id_compare));
}

static bool
is_verified(const struct restore *r, const struct saved_ledger *l)
{
	const struct saved_ledger *other = r->verified != NULL ?
	    restore_find_ledger(r->verified, l->id) :
	    NULL;

	return (
	    other != NULL && strcmp(other->record->key, l->record->key) == 0);
}

static enum bk_status
verify_ledger(struct restore *r, struct bk_env *env, struct saved_ledger *l)
{
	struct bk_ledger_meta m;
	struct batch_input in;
	enum bk_status status =
	    bk_ledger_meta_decode(l->record->data, &m, NULL);

	l->created_ms = m.has_ctime ? m.ctime_ms : 0;
	l->has_entries = m.last_entry >= 0;
	if (status == BK_OK && l->has_entries && !is_verified(r, l)) {
		batch_input_open(&in, &r->dir, l->record->key);
		status =
		    ledger_file_visit(&in, l->id, &m, ledger_file_yield, env);
		if (in.largest > r->largest_batch)
			r->largest_batch = in.largest;
		if (batch_input_close(&in) != BK_OK)
			status =
			    batch_input_report(&in, &r->dir, l->record->key);
	}
	bk_ledger_meta_fini(&m);
	r->progress.n++;
	r->progress.bytes += l->file_size;
	return (status);
}

static enum bk_status
verify_ledgers(struct restore *r)
{
	const struct bk_progress_work work = {r->dir.path, "ledgers verified",
	    bk_progress_copy, &r->progress, false};
	struct bk_loop *loop = bk_loop_new();
	enum bk_status result = BK_OK, status;
	struct bk_progress *progress;
	int failures = 0;

	if (loop == NULL)
		return (BK_ESYS);
	progress = bk_progress_new(loop, &work);
	for (size_t i = 0; i < r->nledgers && failures < FAILURES_MAX; i++)
		if ((status = verify_ledger(r, bk_loop_env(loop),
			 &r->ledgers[i])) != BK_OK) {
			result = status;
			failures++;
		}
	bk_progress_free(progress);
	bk_loop_free(loop);
	return (result);
}

enum bk_status
restore_verify(struct restore *r, const char *name)
{
	enum bk_status status = read_manifest(r, name);

	if (status == BK_OK && (status = list_ledgers(r)) == BK_OK)
		status = verify_ledgers(r);
	if (status == BK_OK)
		bk_log(BK_LOG_INFO,
		    "%s: backup %s is intact, with %zu ledger(s)", r->dir.path,
		    r->name, r->nledgers);
	if (r->dir.code != EX_DATAERR)
		return (status);
	if (r->verified != NULL)
		return (directory_fail(&r->dir, EX_DATAERR,
		    "backup %s is damaged, but the newer ones are intact; to give it up, delete its manifest",
		    r->name));
	return (directory_fail(&r->dir, EX_DATAERR,
	    "backup %s is damaged; choose another one with --from or, if the cluster still exists, delete the damaged files and back up again",
	    r->name));
}

enum bk_status
restore_verify_all(struct restore *r)
{
	enum bk_status status = restore_verify(r, NULL);

	for (size_t n = r->dir.nmanifests; status == BK_OK && n > 1; n--) {
		struct restore newer = *r;

		*r = (struct restore){.dir = newer.dir, .verified = &newer};
		status = restore_verify(r, r->dir.manifests[n - 2]->d_name);
		r->verified = NULL;
		manifest_list_fini(&newer.manifest);
		free(newer.ledgers);
	}
	return (status);
}
