/* inventory.c - finds the files that the manifests list, and deletes the others. */
#include "bk-ledger/backup/inventory.h"

#include "bk-ledger/backup/ledger_file.h"
#include "bk-ledger/backup/manifest.h"

#include "base/file/dir.h"
#include "base/log/log.h"
#include "base/xalloc.h"
#include "meta/ledger/tree.h"

#include <errno.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sysexits.h>
#include <unistd.h>
#include <uthash.h>

struct needed_file {
	UT_hash_handle hh;
	/* The index of the newest manifest that lists the file. */
	size_t manifest;
	uint32_t stamp;
	bool is_spared; /* The spared manifest lists the file. */
	char path[];
};

static struct needed_file *
find(const struct file_inventory *inv, const char *path)
{
	struct needed_file *f;

	HASH_FIND(hh, inv->files, path, (unsigned)strlen(path), f);
	return (f);
}

void
file_inventory_add(struct file_inventory *inv, const char *path, uint32_t stamp)
{
	struct needed_file *f = find(inv, path);
	size_t len = strlen(path);

	if (f == NULL) {
		f = xcalloc(1, sizeof(*f) + len + 1);
		memcpy(f->path, path, len + 1);
		HASH_ADD_KEYPTR(hh, inv->files, f->path, (unsigned)len, f);
	}
	f->manifest = inv->current;
	f->stamp = stamp;
}

uint32_t
file_inventory_stamp(const struct file_inventory *inv, const char *path)
{
	const struct needed_file *f = find(inv, path);

	return (f != NULL ? f->stamp : 0);
}

static enum bk_status
note_record(void *arg, const struct manifest_record *r)
{
	struct file_inventory *inv = arg;

	/* Otherwise the backups of a new, empty cluster would replace those of the lost one. */
	if (manifest_is(r, "instance") &&
	    !bk_bytes_equal(r->data, bk_text_bytes(inv->instance)))
		return (directory_fail(inv->dir, EX_CANTCREAT,
		    "the directory has the backups of another cluster; a new or restored cluster needs a new directory"));
	if (manifest_is(r, KEEP_RECORD))
		inv->recorded_keep = MAX(bk_digits_parse(r->data), 0);
	if (manifest_is(r, "ledger"))
		file_inventory_add(inv, r->key, r->stamp);
	return (BK_OK);
}

enum bk_status
file_inventory_read(struct file_inventory *inv)
{
	struct directory *dir = inv->dir;
	enum bk_status status = BK_OK;
	char path[BACKUP_PATH];
	struct batch_input in;

	for (; status == BK_OK && inv->current < dir->nmanifests;
	     inv->current++) {
		int64_t earlier_keep = inv->recorded_keep;

		directory_manifest(dir, inv->current, path);
		inv->recorded_keep = 0;
		batch_input_open(&in, dir, path);
		status = manifest_visit(&in, note_record, inv);
		if (batch_input_close(&in) == BK_OK)
			continue;
		if (in.status != BK_EDAMAGE)
			return (batch_input_report(&in, dir, path));
		if (!inv->is_quiet)
			bk_log(BK_LOG_WARNING,
			    "%s: %s: %s; no entries are deleted from the directory while this manifest exists",
			    dir->path, path, in.why);
		inv->readable_from = inv->current + 1;
		/* The unreadable record may have been larger than the earlier one. */
		if (inv->recorded_keep == 0 && earlier_keep > 0)
			inv->recorded_keep =
			    MAX(earlier_keep, (int64_t)inv->readable_from);
	}
	return (status);
}

static enum bk_status
spare_file(void *arg, const struct manifest_record *r)
{
	struct needed_file *f =
	    manifest_is(r, "ledger") ? find(arg, r->key) : NULL;

	if (f != NULL)
		f->is_spared = true;
	return (BK_OK);
}

enum bk_status
file_inventory_spare(struct file_inventory *inv, size_t index)
{
	char path[BACKUP_PATH];
	struct batch_input in;

	inv->spares = true;
	inv->spared = index;
	directory_manifest(inv->dir, index, path);
	batch_input_open(&in, inv->dir, path);
	(void)manifest_visit(&in, spare_file, inv);
	return (batch_input_close(&in) == BK_OK ?
		BK_OK :
		batch_input_report(&in, inv->dir, path));
}

static enum bk_status
delete_file(struct directory *dir, const char *path)
{
	if (directory_unlink(dir, path) == -1 && errno != ENOENT)
		return (directory_fail_errno(dir, path));
	return (BK_OK);
}

/* Return whether a backup wrote the file, and no manifest from `oldest` on can need it. */
static bool
is_obsolete(const struct file_inventory *inv, size_t oldest, const char *path)
{
	const struct needed_file *f = find(inv, path);

	if (fnmatch(UNFINISHED_PREFIX "*" FILE_SUFFIX, path, 0) == 0)
		return (true);
	if (inv->spares && f != NULL && f->is_spared)
		return (false);
	return (ledger_file_id(path) >= 0 && inv->readable_from <= oldest &&
	    (f == NULL || f->manifest < oldest));
}

static enum bk_status
delete_manifests(const struct file_inventory *inv, size_t count)
{
	struct directory *dir = inv->dir;
	enum bk_status status = BK_OK;
	char path[BACKUP_PATH];

	for (size_t i = 0; status == BK_OK && i < count; i++) {
		if (inv->spares && i == inv->spared)
			continue;
		directory_manifest(dir, i, path);
		status = delete_file(dir, path);
	}
	/* A power failure must not bring back a manifest without its files. */
	return (status == BK_OK ? directory_sync(dir, MANIFESTS_DIR) : status);
}

enum bk_status
file_inventory_prune(struct file_inventory *inv, size_t count,
    bool (*keep)(void *arg, const char *path), void *arg)
{
	enum bk_status status = delete_manifests(inv, count);
	char path[PATH_MAX];
	const char *name;
	DIR *listing;
	int result = 0;

	(void)snprintf(path, sizeof(path), "%s/" LEDGERS_DIR, inv->dir->path);
	if ((listing = opendir(path)) == NULL)
		return (directory_fail_errno(inv->dir, LEDGERS_DIR));
	while (status == BK_OK && (result = bk_dir_next(listing, &name)) == 1) {
		(void)snprintf(path, sizeof(path), LEDGERS_DIR "/%s", name);
		if (is_obsolete(inv, count, path) &&
		    (keep == NULL || !keep(arg, path)))
			status = delete_file(inv->dir, path);
	}
	if (result == -1)
		status = directory_fail_errno(inv->dir, LEDGERS_DIR);
	(void)closedir(listing);
	return (status);
}

void
file_inventory_fini(struct file_inventory *inv)
{
	struct needed_file *f = inv->files, *next;

	HASH_CLEAR(hh, inv->files);
	for (; f != NULL; f = next) {
		next = f->hh.next;
		free(f);
	}
}
