/* source_impl.h - the declarations that the parts of source.h share. */
#ifndef ADD_SOURCE_IMPL_H
#define ADD_SOURCE_IMPL_H

#include "bk-add/ship/source/source.h"

/* A copy may seem older than its original by this much, because some programs
 * round times and the original may be written after it was copied. */
#define COPY_SLACK (2 * BK_SECOND)

/* The number of unread rotated files that are kept open. */
#define OPEN_MAX 64

/* A file that may hold a generation. */
struct candidate {
	struct content *file;
	enum relation relation;
	enum membership membership;
	/* FATE_NONE unless the scan has decided about the file. */
	enum fate fate;
	bool live, named;
	bool held;    /* True if it comes from source.held. */
	bool trusted; /* True if --rotated names it. */
	bool shaped;  /* True if its name has the shape of a rotated file. */
	bool taken;   /* True if it is accounted for. */
	bool given;   /* True if `file` has passed to another owner. */
	bool
	    has_log; /* True if its path is, or may be, that of another source. */
	bool is_ceded; /* True if it is left to another source. */
};

/* The candidates of one search, least recently modified first. */
struct scan {
	struct source *s;
	struct candidate *files, *live;
	size_t n;
	/* A hash table of the files by inode. A slot is an index plus 1, or 0. */
	size_t *slots, nslots;
	uint64_t events; /* s->events at the start of the scan. */
	bool may_retry;  /* True if the result can wait for a later scan. */
	bool widened;    /* True once scan_add_young() has run. */
	bool failed;     /* True if the scan must be repeated. */
	/* True if a hard link to the live file is among the listed files. */
	bool has_link;
	/* True if the source's path has the rotated files of another one. */
	bool is_archive;
};

/* candidates.c */

const char *path_name(const char *path);
uint64_t source_shape(const struct source *s, const char *name);
/* List the files that may hold generations of `s`. */
void scan_init(struct scan *scan, struct source *s);
void scan_fini(struct scan *scan);
/* Return the candidate with this inode and birth time, or NULL. */
struct candidate *scan_find(const struct scan *scan, uint64_t inode,
    int64_t birth);
/* Close the file of `c`, unless it has another owner or no name. Close a held file only
 * if descriptors are scarce. */
void candidate_close(const struct candidate *c);
bool candidate_has_inode_of(const struct candidate *c,
    const struct generation *g);
bool candidate_has_related_name(const struct candidate *c);
/* Return whether `c` matches the pattern, and is named after the source. */
bool candidate_is_related_match(const struct candidate *c);
/* Return whether the name alone suggests a rotated version of the file. The first
 * rotation may choose any possible name that is new, unless that could be the matching
 * file of another program. */
bool candidate_has_likely_name(const struct source *s,
    const struct candidate *c);
/* Return whether `c` is a copy of the live file, which was not truncated. */
bool candidate_is_copy_of_live(const struct scan *scan,
    const struct candidate *c);
/* Return whether the source must account for `c`; see group.h. */
bool candidate_is_duty(const struct source *s, const struct candidate *c);
bool candidate_seems_compressed(const struct candidate *c);
/* Return whether a rotator that shifts its numbers may have compressed the source's file
 * to `name`, as it does app.1.log to app.2.log.gz. */
bool source_is_compressed_sibling(const struct source *s, const char *name);
/* Return whether another file has a better claim to the name of `c` than the
 * source, as web2.log has to web2.log.1. */
bool candidate_belongs_to_other(const struct source *s,
    const struct candidate *c);
/* Record that `name` is that of a rotated file, and return its shape. */
uint64_t source_learn_shape(struct source *s, const char *name);
/* Add the files whose names have the shape of the rotated files. */
void scan_add_shaped(struct scan *scan);
/* Add the new files of any name. */
void scan_add_young(struct scan *scan);
/* Return whether the source's path leads to the same file as in the last scan. */
bool source_has_same_file(const struct source *s);
/* Return whether no directory has changed since shortly before the scan. */
bool scan_is_current(const struct scan *scan);

/* generation.c */

void generation_remove(struct source *s, size_t at);
/* Return whether `p` consists of one line or of copies of it in `c`. */
bool generation_is_uniform(const struct progress *p, struct content *c);
/* Return whether another generation has the same first line, which is thus a header. */
bool generation_has_header(const struct source *s, const struct generation *g);
/* Return whether `c` is a copy of the generation's open file, which was then deleted
 * and written again. */
bool generation_has_outgrown(const struct generation *g, struct content *c);
/* Note the growth of the file. Return false if the source needs a scan. */
bool generation_update(struct source *s, struct generation *g);
/* Return the generation that was compressed under the source's own name, as in app.log.gz,
 * or NULL. With a selection, the position keeps it at any age, because a file with that name
 * would otherwise be stored again in a log of its own. */
const struct generation *source_pinned_generation(const struct source *s);
/* Return whether `g` is so old that it remains only by being pinned. The position may then
 * have dropped the generations that directly followed it. */
bool generation_may_precede_gap(const struct source *s,
    const struct generation *g);

/* locate.c, missing.c, discover.c and continuity.c, the steps of a scan */

/* Find the file of each known generation. Return false if that is undecided. */
bool scan_locate(struct scan *scan);
/* Stop searching for the lost generation `g` and return true, or return false
 * if a later scan or a comparison with the log may still find it. */
bool scan_end_search(struct scan *scan, struct generation *g);
/* Return whether the source's path is named after another file, or numbered like one. */
bool source_may_be_rotated_name(const struct source *s);
/* Hand the candidate's file to the generation. */
void scan_assign(struct scan *scan, struct generation *g, struct candidate *c);
/* Add the live file as a generation, if it is new. */
void scan_discover_live(struct scan *scan);
/* Return whether a file that is the source's duty is not accounted for. */
bool scan_has_duties(const struct scan *scan);
/* Lower the horizon of a new source to the files that continue the live one. */
void scan_include_successors(struct scan *scan);
/* Add the rotated files that are unread generations. Unless a rotation is pending,
 * examine only the source's duties. Return whether a file that may be such a
 * generation was left out. */
bool scan_discover_rotated(struct scan *scan);
/* Return whether `c` may hold a generation that was dropped from the position. */
bool candidate_is_forgotten(const struct source *s, const struct candidate *c);
/* Warn about late writes to rotated files that are too old to be recorded. */
void scan_check_forgotten(struct scan *scan);
/* Count an event about the source's path. */
void arrivals_note(struct arrivals *a, uint32_t mask);
/* Return whether a rotator may still be shifting the numbers, and the scan can wait. */
bool scan_may_be_shifting(const struct scan *scan);
/* Warn unless it is certain that no generation has come and gone since the last
 * complete scan. `skipped` is the result of scan_discover_rotated(). */
void scan_check_continuity(struct scan *scan, bool skipped);

/* claims.c */

/* Give up the files that other sources continue. Call this once the generations are
 * located. Return false if the scan must be repeated later. */
bool scan_settle_claims(struct scan *scan);
/* Return whether `c` is at the path of another source, which leaves it to `s`. */
bool claims_is_vacated(const struct source *s, const struct candidate *c);

/* dormancy.c */

/* Set g->dormant. */
void dormancy_update(struct source *s, struct generation *g);
void dormancy_save(struct source *s, struct position *p);
void dormancy_load(struct source *s, const struct position *p);
/* Return whether `g`, which no file holds, was reused or deleted while it was dormant. */
bool dormancy_explains_loss(const struct scan *scan,
    const struct generation *g);

/* group.c */

/* Replace the source's records by the results of the scan. */
void group_record(struct scan *scan);
void group_forget(struct source *s);
/* Return the next source after `previous`, which is NULL at first, that has the lines of a
 * file beside `s` and can follow the file there. Return NULL if there is no other. */
const struct source *group_next_claimant(const struct source *s,
    const struct file_info *info, const struct source *previous);
/* Return whether another source of the same series has a generation with the time and the
 * content of the compressed file `copy`. That source claims the copy only after the
 * compressor has deleted the original. */
bool group_knows_copy(const struct source *s, struct content *copy);

/* source.c */

/* Note that lines may be lost. Return whether the caller must warn about it. */
bool source_note_loss(struct source *s);

#endif
