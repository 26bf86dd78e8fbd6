/*
 * paths.h - resolves a bookie's cluster, directories, socket and id.
 *
 * The values come from the options. Without --cluster, the bookie uses an
 * embedded metadata store, and its paths default to the user's state directory.
 */
#ifndef BOOKIE_PATHS_H
#define BOOKIE_PATHS_H

#include <stddef.h>

struct options;

struct paths {
	char *cluster; /* The cluster, in BK_CLUSTER syntax. */
	bool is_local; /* The cluster uses the embedded store. */
	/* The bookie id from --id. Without that option, it is "b1" if the
	 * default directories are used, and NULL otherwise. */
	const char *id;
	char *listen;           /* The default listen address. */
	char **journal;         /* Journal directories as configured. */
	char **journal_current; /* DIR/current for each journal directory. */
	size_t njournal;
	/* Data directories. The one with the manifest comes first, wherever the
	 * configuration lists it. */
	char **data;
	char **data_current;
	size_t ndata;
};

/* Fill in *p. Return 0, or an exit status after logging the error. */
int paths_resolve(struct paths *p, const struct options *o);
void paths_fini(struct paths *p);
/* Return directory `i` of the p->ndata + p->njournal directories, among which
 * the data directories come first. paths_current() returns its DIR/current. */
const char *paths_dir(const struct paths *p, size_t i);
const char *paths_current(const struct paths *p, size_t i);
/* Return whether `dir` is one of the data or journal directories, however it is
 * spelled. */
bool paths_is_data(const struct paths *p, const char *dir);
bool paths_is_journal(const struct paths *p, const char *dir);
/* Return the directory of the embedded metadata store, or NULL for ZooKeeper. */
const char *paths_store_dir(const struct paths *p);
/* After a failed start, log the remedy for each directory that this process
 * cannot write to. */
void paths_explain_unwritable(const struct paths *p);

/*
 * Return the user's state directory, which holds the default embedded metadata
 * store and its bookies. The caller frees the result. On failure, log the error
 * and return NULL.
 */
char *paths_state_dir(void);
/* Return "a/b", which the caller frees. */
char *paths_join(const char *a, const char *b);
bool paths_has_file(const char *dir, const char *name);

/* Return whether the metadata store is embedded and does not exist yet. */
bool paths_lack_store(const struct paths *p);
/* Check that the metadata store need not be created. A new store could not be
 * the one that the used directory `dir` belongs to. Return 0, or an exit status
 * after logging an error. */
int paths_require_store(const struct paths *p, const char *dir);

#endif
