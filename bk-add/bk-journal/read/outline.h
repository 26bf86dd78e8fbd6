/*
 * outline.h - which files the journal has, and which entries of each boot they hold.
 *
 * journalctl names the files, and table.h reads them. journald may rename or delete a
 * file at any time. A function that notices this sets `is_stale`; its result is then
 * void, and the caller must update the outline.
 */
#ifndef ADD_JOURNAL_OUTLINE_H
#define ADD_JOURNAL_OUTLINE_H

#include "bk-add/bk-journal/read/journalctl.h"
#include "bk-add/bk-journal/read/table.h"

struct outline_file {
	char *path;
	struct table seen; /* The closed table, as of the last update. */
	bool is_listed;
	bool is_sound; /* True if its indexes are trusted. */
	int64_t birth; /* As in struct file_info. */
	struct outline_file *next;
};

/* The entries of one boot in one file. */
struct span {
	struct outline_file *file;
	uint64_t row, end;
	struct stamp first, last;
};

/* The end of a span whose archived file is no longer listed. */
struct vanished_span {
	char *path;
	struct stamp last;
};

struct outline {
	struct outline_file *files;
	struct span *spans;
	size_t nspans;
	/* The last entry of each boot. The spans cover all entries up to it, although the
	 * files cannot be examined at one instant, and may also cover later ones. */
	struct stamp *boots;
	size_t nboots;
	struct vanished_span *vanished;
	size_t nvanished;

	/* True if only journalctl can read the files. There are then no spans. */
	bool is_opaque;
	bool prints_files; /* True once journalctl has accepted one file. */
	bool cannot_share; /* True if it has lately failed on several files. */
	bool has_several_machines, has_several_namespaces;
	bool is_stale;
	bool is_behind; /* True if `boots` is older than the spans. */
	/* A hash of the directories of the files, which changes at each rotation. */
	uint64_t fingerprint;
};

/* Examine the files, after listing them if the outline is stale. This blocks. The result
 * is BK_ESYS after a failure, which is recorded in `c`. */
enum bk_status outline_update(struct outline *o, struct journalctl *c);
/* Return whether a file has been added, renamed or deleted since the update. */
bool outline_has_rotated(const struct outline *o);
/* Return whether an update may find new entries. */
bool outline_has_changed(struct outline *o);
/* After outline_has_changed(), take in the new entries of the known files. Unlike an update,
 * this does not block. */
void outline_extend(struct outline *o);
void outline_forget_vanished(struct outline *o);
void outline_fini(struct outline *o);

bool outline_same_directory(const struct outline_file *a,
    const struct outline_file *b);
/* Open the file of a span. Return false if the outline is stale. */
bool outline_open(struct outline *o, const struct span *s, struct table *t);
/* Look for an entry by its boot, times and hash. */
enum presence {
	ENTRY_ABSENT,
	ENTRY_RENUMBERED, /* A flush has given the entry another sequence number. */
	ENTRY_PRESENT,
};
enum presence outline_find(struct outline *o, const struct stamp *entry);
/* Return whether the journal continues directly after an absent entry. */
bool outline_has_successor(const struct outline *o, const struct stamp *entry);

#endif
