/*
 * verify.h - compares a bookie's directories with its manifest, without
 * changing them.
 *
 * The functions return BK_OK, BK_EDAMAGE if data may have been lost, or another
 * error. After a failure, v->why names the file and the problem.
 */
#ifndef BOOKIE_VERIFY_H
#define BOOKIE_VERIFY_H

#include "base/status.h"
#include "bk-bookied/io/filenames.h"
#include "bk-bookied/io/manifest.h"

#define VERIFY_WHY 768

struct verify {
	/* Data directories. The first one holds the manifest. */
	char *const *data;
	size_t ndata;
	char *const *journal;
	size_t njournal;
	char why[VERIFY_WHY];
};

/* Open the manifest. *m is NULL after a failure, and also for directories that
 * have never had a manifest. */
enum bk_status verify_open(struct verify *v, struct manifest **m);
/* Check that a file listed in the manifest exists and matches its record. */
enum bk_status verify_file(struct verify *v, const struct manifest_file *f);
/* Store in `name` the file name for manifest record `f`. */
void verify_name(const struct manifest_file *f, char name[FILENAME_SIZE]);
/* Return the directory of the file that manifest record `f` describes. */
const char *verify_dir(const struct verify *v, const struct manifest_file *f);

#endif
