/*
 * source_impl.h - the declarations that the parts of source.h share.
 *
 * Read the folder in the order below. A file calls only the files above it.
 *
 * What is known about names and directories:
 *   names.c            finds the stamps in the names of rotated files
 *   directory.c        lists a directory
 *   watch.c            dispatches inotify events and timeouts
 * What is known about a source and its files:
 *   state.c            notes errors, losses and the need for a scan
 *   generation.c       keeps the marks of a generation in step with its file
 *   evidence.c         says what the name and the times of a file suggest
 *   dormancy.c         decides whether a file is dormant
 *   group.c            looks up what other sources have recorded about a file
 *   vacancy.c          decides whether a source's path is a rotated name of another
 *   alias.c            recognizes a file in the position of another path or host
 * The steps of a scan; see recognition.h:
 *   candidates.c       lists the files that may hold generations
 *   score.c            rates a file for a generation
 *   claims.c           keeps each file with one source
 *   missing.c          decides about the generations that no file matches
 *   locate.c           finds the file of each known generation
 *   duplicate.c        decides whether a new file is a copy
 *   sequence.c         orders the new files
 *   continuity.c       warns unless no generation was missed
 *   discover.c         adds the new generations
 *   fate.c             records what the scan has done with each file
 *   scan.c             runs these steps
 * The source as a whole:
 *   source.c           decides when to scan, and which files stay open
 *   source_position.c  converts between the generations and the stored position
 */
#ifndef ADD_SOURCE_IMPL_H
#define ADD_SOURCE_IMPL_H

#include "base/hash_table.h"
#include "bk-add/bk-ship/source/recognition.h"

#include <errno.h>
#include <string.h>
#include <sys/param.h>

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
	/* True if it begins with a generation, but nothing proves that it is a copy. */
	bool may_repeat;
};

/* The candidates of one search, least recently modified first. */
struct scan {
	struct source *s;
	struct candidate *files, *live;
	size_t n;
	/* The values of this table are indexes of `files`. */
	struct bk_hash_table by_inode;
	uint64_t events; /* s->events at the start of the scan. */
	bool may_retry;  /* True if the result can wait for a later scan. */
	bool widened;    /* True once scan_add_young() has run. */
	bool failed;     /* True if the scan must be repeated. */
	/* True if a hard link to the live file is among the listed files. */
	bool has_link;
	/* True if the source's path has the rotated files of another one. */
	bool is_archive;
};

/* What the last scan of a source has done with a file. */
struct record {
	uint64_t device, inode, source_number;
	int64_t birth, size;
	struct source *source;
	enum fate fate;
	bool is_unselected; /* True if its membership was MEMBER_NOT. */
	RB_ENTRY(record) link;
};

RB_PROTOTYPE(records, record, link, compare_records)

/* These loops go from the oldest to the newest. The body must not add or remove an element. */
#define CANDIDATES_FOREACH(c, scan) \
	for (struct candidate * (c) = (scan)->files; \
	     (c) < (scan)->files + (scan)->n; (c)++)
#define GENERATIONS_FOREACH(g, s) \
	for (struct generation **g##_at = (s)->generations, *(g); \
	     g##_at < (s)->generations + (s)->n && ((g) = *g##_at, true); \
	     g##_at++)

/* state.c */

/* Note that lines may be lost. Return whether the caller must warn about it. */
bool source_note_loss(struct source *s);
/* Warn about the losses that were noticed before the position was known. */
void source_report_early_losses(struct source *s);

/* evidence.c */

/* Return the name of the file to which the source's path leads. */
const char *source_target_name(const struct source *s);
uint64_t source_shape(const struct source *s, const char *name);
/* Record that `name` is that of a rotated file, and return its shape. */
uint64_t source_learn_shape(struct source *s, const char *name);
/* Return whether `name` has the recorded shape. */
bool source_has_shape(const struct source *s, const char *name);
/* Return whether a rotator that shifts its numbers may have compressed the source's file
 * to `name`, as it does app.1.log to app.2.log.gz. */
bool source_is_compressed_sibling(const struct source *s, const char *name);
bool candidate_has_related_name(const struct candidate *c);
/* Return whether `c` matches the pattern, and is named after the source. */
bool candidate_is_related_match(const struct candidate *c);
/* Return whether the name alone suggests a rotated version of the file. */
bool candidate_has_likely_name(const struct source *s,
    const struct candidate *c);
/* Return whether another file has a better claim to the name of `c` than the
 * source, as web2.log has to web2.log.1. */
bool candidate_belongs_to_other(const struct source *s,
    const struct candidate *c);
bool candidate_seems_compressed(const struct candidate *c);
bool candidate_was_moved_or_compressed(const struct candidate *c);
/* Return whether `c` is compressed, and was not given the time of its original. */
bool candidate_has_renewed_time(const struct candidate *c);
/* recognition.h defines these four terms. */
bool candidate_is_duty(const struct source *s, const struct candidate *c);
bool candidate_is_successor(const struct source *s, const struct candidate *c);
bool candidate_is_forgotten(const struct source *s, const struct candidate *c);
bool candidate_is_foreign(const struct source *s, const struct candidate *c);

/* candidates.c */

/* List the files that may hold generations of `s`. */
void scan_init(struct scan *scan, struct source *s);
void scan_fini(struct scan *scan);
/* Return the candidate with this inode and birth time, or NULL. */
struct candidate *scan_find(const struct scan *scan, uint64_t inode,
    int64_t birth);
/* Close the file of `c`, unless it has another owner or no name. Close a held file only
 * if descriptors are scarce. */
void candidate_close(const struct candidate *c);
/* Keep the open file `c` for the next scan. */
void source_hold(struct source *s, struct content *c);
/* Add the files whose names have the shape of the rotated files. */
void scan_add_shaped(struct scan *scan);
/* Add the new files of any name. */
void scan_add_young(struct scan *scan);
/* Return whether the source's path leads to the same file as in the last scan. */
bool source_has_same_file(const struct source *s);
/* Return whether no directory has changed since shortly before the scan. */
bool scan_is_current(const struct scan *scan);
/* Return whether a directory has changed, and the result can wait for a later scan. */
bool scan_must_retry(const struct scan *scan);

/* score.c */

/* Return 0 if `c` does not hold the generation, and otherwise a score. A higher one is better. */
int scan_score(const struct scan *scan, const struct generation *g,
    const struct candidate *c);
/* Return whether another generation has a better claim to `c` than `g`, whose known bytes
 * may be only a header. It has if it is the later user of the inode, or if it matches more
 * of `c`. */
bool scan_has_better_claim(const struct scan *scan, const struct generation *g,
    const struct candidate *c);
bool candidate_has_seen_bytes(const struct source *s,
    const struct generation *g, const struct candidate *c);
/* Return whether `c` is a copy of the live file, which was not truncated. */
bool candidate_is_copy_of_live(const struct scan *scan,
    const struct candidate *c);

/* duplicate.c */

/* Return whether `c` is being made by compressing a file that still exists. */
bool scan_has_original(const struct scan *scan, const struct candidate *c);
/* Return whether `c` holds a known generation, or the scan has failed to decide that. If `c`
 * has more of the generation than its present file, it replaces that file. */
bool scan_match_known(struct scan *scan, struct candidate *c);
/* Return whether a file in an unsupported format probably holds a generation that was read
 * before it was compressed. Each generation explains one file. */
bool scan_explains_unsupported(const struct scan *scan,
    const struct candidate *c);

/* sequence.c */

/* Return the index for a new generation in `c`, after the started and the older ones. */
size_t source_find_place(const struct source *s, const struct candidate *c);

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
/* Warn about late writes to rotated files that are too old to be recorded. */
void scan_check_forgotten(struct scan *scan);
/* Count an event about the source's path. */
void arrivals_note(struct arrivals *a, uint32_t mask);
/* Return whether a rotator may still be shifting the numbers, and the scan can wait. */
bool scan_may_be_shifting(const struct scan *scan);
/* Warn unless it is certain that no generation has come and gone since the last
 * complete scan. `skipped` is the result of scan_discover_rotated(). */
void scan_check_continuity(struct scan *scan, bool skipped);

/* vacancy.c */

/* Return whether `c` is at the path of another source, which leaves it to `s`. */
bool claims_is_vacated(const struct source *s, const struct candidate *c);
/* Return whether the files of `s` move to names like its own. Its path is then that of
 * an application, and not one of another file's rotated names. */
bool source_has_own_rotation(const struct source *s);
/* Return whether `c`, which has the name `name`, is a rotated file of `s` by its name and its
 * past. A file that was written after its last renaming may instead be another program's,
 * unless the rotations of `s` have already passed its number. */
bool candidate_is_rotated_from(const struct source *s,
    const struct candidate *c, const char *name);
/* Return whether `s` has seen its files move to names like `name`. */
bool source_rotates_into(const struct source *s, const char *name);

/* claims.c */

/* Give up the files that other sources continue. Call this once the generations are
 * located. Return false if the scan must be repeated later. */
bool scan_settle_claims(struct scan *scan);

/* dormancy.c */

/* Set g->dormant. */
void dormancy_update(struct source *s, struct generation *g);
void dormancy_save(struct source *s, struct position *p);
void dormancy_load(struct source *s, const struct position *p);
/* Return whether `g`, which no file holds, was reused or deleted while it was dormant. */
bool dormancy_explains_loss(const struct scan *scan,
    const struct generation *g);

/* group.c */

void group_forget(struct source *s);
/* Return the record that `s` has of the file, or NULL. */
const struct record *group_own_record(const struct source *s,
    const struct file_info *info);
/* Return the next source after `previous`, which is NULL at first, that has the lines of a
 * file beside `s` and can follow the file there. Return NULL if there is no other. */
const struct source *group_next_claimant(const struct source *s,
    const struct file_info *info, const struct source *previous);
/* Return whether another source of the same series has a generation with the time and the
 * content of the compressed file `copy`. That source claims the copy only after the
 * compressor has deleted the original. */
bool group_knows_copy(const struct source *s, struct content *copy);

/* fate.c */

/* Replace the source's records by the results of the scan. */
void group_record(struct scan *scan);

/* scan.c */

/* Bring the list of generations up to date, and set s->settled if that is complete. */
void source_scan(struct source *s);

/* The functions below name simple facts, in the terms of recognition.h. */

static inline const char *
path_name(const char *path)
{
	const char *slash = strrchr(path, '/');

	return (slash != NULL ? slash + 1 : path);
}

static inline bool
file_is_live(const struct source *s, const struct file_info *info)
{
	return (file_info_is(info, s->live.inode, s->live.birth));
}

static inline bool
file_is_recent(const struct source *s, const struct file_info *info)
{
	return (info->mtime >= s->horizon.modified);
}

static inline bool
file_is_young(const struct source *s, const struct file_info *info)
{
	return (info->birth > s->horizon.created);
}

static inline bool
file_may_be_young(const struct source *s, const struct file_info *info)
{
	return (info->birth == 0 || file_is_young(s, info));
}

static inline bool
file_was_written_after_birth(const struct file_info *info)
{
	return (info->birth != 0 && info->birth <= info->mtime);
}

static inline bool
progress_is_empty(const struct progress *p)
{
	return (p->head.len == 0);
}

static inline bool
progress_has_stored(const struct progress *p)
{
	return (p->offset > progress_start(p));
}

static inline bool
progress_has_unread(const struct progress *p)
{
	return (progress_left(p) > 0);
}

/* Return the number of bytes by which the generation can be recognized. */
static inline int64_t
progress_known_length(const struct progress *p)
{
	return (MAX(p->offset, p->seen.len > 0 ? p->seen.end : p->head.end));
}

static inline const char *
generation_name(const struct generation *g)
{
	return (path_name(g->file->path));
}

static inline bool
generation_has_path(const struct generation *g)
{
	return (g->file != NULL && g->named);
}

static inline bool
generation_is_plain(const struct generation *g)
{
	return (g->file != NULL && !content_is_compressed(g->file));
}

/* Return whether the file of `g` is still in some directory, perhaps an unknown one. */
static inline bool
generation_is_linked(const struct generation *g)
{
	return (g->file != NULL && g->file->info.nlinks > 0);
}

/* Return whether `g` is in an open file that has been deleted. */
static inline bool
generation_is_deleted(const struct generation *g)
{
	return (g->file != NULL && g->file->info.nlinks == 0);
}

static inline const char *
candidate_name(const struct candidate *c)
{
	return (path_name(c->file->path));
}

static inline bool
candidate_is_spare(const struct candidate *c)
{
	return (!c->live && !c->taken);
}

/* Return whether the known shape, --rotated or its past shows that `c` is a version. */
static inline bool
candidate_is_vouched_for(const struct candidate *c)
{
	return (c->shaped || c->trusted || c->held);
}

static inline bool
candidate_has_inode_of(const struct candidate *c, const struct generation *g)
{
	return (file_info_is(&c->file->info, g->p.inode, g->p.birth));
}

/* Return N if `name` is the source's name with the suffix .N, and -1 otherwise. */
static inline long
source_counter(const struct source *s, const char *name)
{
	return (names_counter(name, path_name(s->path)));
}

static inline bool
source_has_first_line(const struct source *s, const struct progress *p,
    struct content *c)
{
	return (mark_matches(&p->head, c, source_key(s, p)));
}

/* Return whether a file is at the path, and cannot be opened. */
static inline bool
source_is_unreadable(const struct source *s)
{
	return (s->error != 0 && s->error != ENOENT);
}

#endif
