/*
 * fileset_decide.c - accounts for each matching file.
 *
 * A matching file whose log exists is a source. Any other file is a source too,
 * unless a source reports that it reads the file or why it does not; see group.h.
 * A source knows that only once it has found its stored position, so the decision
 * waits for the sources that it may depend on.
 */
#include "bk-add/bk-ship/files/fileset_impl.h"

#include "base/file/path.h"
#include "base/log/log.h"
#include "base/os/clock.h"
#include "bk-add/bk-ship/files/exclude.h"
#include "bk-add/bk-ship/source/names.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sysexits.h>

/* How long a decision is postponed while a source is being rotated. */
#define ROTATION_DELAY (50 * BK_MS)

/* Return how well the name of `f` fits a rotated version of the file `base`. */
static size_t
name_fit(const struct file *f, const char *base)
{
	enum relation relation = names_relation(f->base, base);

	return (relation < RELATION_LIKELY ?
		0 :
		(size_t)relation * NAME_MAX + names_stem_length(base));
}

/* A file that `source` may take for one of its versions. */
struct claim {
	struct file file;
	const char *source;
};

static bool
is_rival(struct file *f, struct file *other)
{
	const char *source = ((const struct claim *)f)->source;

	return (other->state >= DUE && strcmp(other->path, source) != 0 &&
	    name_fit(f, other->base) >=
		MAX(1, name_fit(f, bk_base_name(source))));
}

/* Return whether the name `path` fits another source at least as well as `source`. */
static bool
has_rival(struct fileset *set, const char *source, char *path)
{
	struct claim claim = {.file = {.set = set,
				  .path = path,
				  .base = bk_base_name(path)},
	    .source = source};

	return (file_find_namesake(&claim.file, is_rival) != NULL);
}

enum membership
fileset_classify(void *arg, const char *source, const char *name)
{
	struct fileset *set = arg;
	char path[PATH_MAX + NAME_MAX], log[BK_NAME_MAX + 1];
	size_t suffix = strlen(name) - names_plain_length(name);
	const struct file *known;
	bool matches;

	(void)snprintf(path, sizeof(path), "%.*s%s",
	    (int)(bk_base_name(source) - source), source, name);
	fileset_name_log(set, path, log);
	known = file_find(set, path);
	matches = pattern_accepts(set->pattern, path) ||
	    (known != NULL && known->matches_plain);
	if (((matches || known != NULL) && fileset_has_log(set, log)) ||
	    (matches && has_rival(set, source, path)))
		return (MEMBER_SOURCE);
	/* Another source may have been compressed in place. */
	path[strlen(path) - suffix] = '\0';
	fileset_name_log(set, path, log);
	if (suffix > 0 && strcmp(path, source) != 0 &&
	    (pattern_accepts(set->pattern, path) ||
		file_find(set, path) != NULL) &&
	    fileset_has_log(set, log))
		return (MEMBER_SOURCE);
	return (matches ? MEMBER_MATCH : MEMBER_NOT);
}

static void
make_source(struct file *f, bool had_log)
{
	struct file *old;

	if (!file_settle_clash(f))
		return;
	if (f->info.inode != 0 && (old = file_find_predecessor(f)) != NULL) {
		file_enlist(f, &old->waiters);
		return;
	}
	if (f->info.inode != 0)
		file_leave_trail(f);
	had_log |= f->predecessor.log != NULL;
	bk_log(BK_LOG_INFO, "%s: read into the log %s", f->path, f->log);
	f->state = DUE;
	f->is_absent = false;
	f->had_log = had_log;
	f->set->locating += f->locating = had_log;
	f->set->searching += f->searching = had_log;
	file_schedule(f, BK_FOREVER);
	file_enlist(f, &f->set->due);
	file_wake_all(&f->waiters);
}

/* The functions below add the sources that have no file at present. */

struct file *
file_add_absent(struct fileset *set, const char *path)
{
	struct file *f = file_add(set, path);

	if (f != NULL)
		f->is_absent = true;
	if (f != NULL && set->started)
		make_source(f, true);
	return (f);
}

/* Return whether the import needs the source `path` to store the file `rotated`, which cannot
 * get a log of its own. */
static bool
has_history(const struct fileset *set, const char *path, const char *rotated)
{
	char plain[PATH_MAX + NAME_MAX];
	struct file_info info;

	(void)snprintf(plain, sizeof(plain), "%.*s%s",
	    (int)(bk_base_name(path) - path), path, rotated);
	if (names_relation(rotated, bk_base_name(path)) != RELATION_EVIDENT ||
	    fs_stat(plain, FS_FILE, &info) != 0 || info.size == 0 ||
	    pattern_accepts(set->pattern, plain) ||
	    exclude_names(set->all->o->ship, plain))
		return (false);
	plain[names_plain_length(plain)] = '\0';
	return (!pattern_accepts(set->pattern, plain));
}

/* Return whether the operand `rotated` stands for its original `path`. The shell's expansion
 * of a wildcard lacks an original that is absent at the moment. */
static bool
stands_for(const struct fileset *set, const char *rotated, const char *path)
{
	char operand[PATH_MAX + NAME_MAX];
	struct file_info info;

	(void)snprintf(operand, sizeof(operand), "%.*s%s",
	    (int)(bk_base_name(path) - path), path, rotated);
	return (pattern_selection(set->pattern, operand)->directory != NULL &&
	    pattern_accepts(set->pattern, operand) &&
	    !exclude_names(set->all->o->ship, path) &&
	    (names_relation(rotated, bk_base_name(path)) == RELATION_EVIDENT ||
		fs_stat(path, FS_FILE, &info) != 0));
}

/* Add `path` as the source of the file `rotated`, and return it, if the names fit
 * and it has a log or a history. Otherwise return NULL. */
static struct file *
try_absent_source(struct fileset *set, const char *path, const char *rotated)
{
	char name[BK_NAME_MAX + 1];
	bool is_wanted;

	if (names_relation(rotated, bk_base_name(path)) == RELATION_NONE ||
	    file_find(set, path) != NULL)
		return (NULL);
	fileset_name_log(set, path, name);
	if (pattern_accepts(set->pattern, path))
		is_wanted = fileset_has_log(set, name) ||
		    has_history(set, path, rotated);
	else
		is_wanted = fileset_has_log(set, name) &&
		    stands_for(set, rotated, path);
	return (is_wanted ? file_add_absent(set, path) : NULL);
}

/* A source has no file between its rotation and the next line, or after it was
 * compressed in place. Look for such a source of the file `rotated`: its name is
 * that name without the suffix of a compressor, and perhaps without a part between
 * separators. Add it, with the first `dir_len` bytes of `dir` as its directory,
 * and return it. Return NULL if there is none. */
static struct file *
add_absent_source(struct fileset *set, const char *dir, size_t dir_len,
    const char *rotated)
{
	size_t len = names_plain_length(rotated);
	char path[PATH_MAX];
	struct file *source = NULL;

	if (dir_len >= PATH_MAX)
		return (NULL);
	(void)snprintf(path, sizeof(path), "%.*s%.*s", (int)dir_len, dir,
	    (int)len, rotated);
	if (rotated[len] != '\0')
		source = try_absent_source(set, path, rotated);
	for (size_t from = 1; from < len && source == NULL; from++)
		for (size_t to = len; to > from && source == NULL &&
		     strchr("._-", rotated[from]) != NULL;
		     to--) {
			if (to < len && rotated[to] != '.')
				continue;
			(void)snprintf(path, sizeof(path), "%.*s%.*s%.*s",
			    (int)dir_len, dir, (int)from, rotated,
			    (int)(len - to), rotated + to);
			source = try_absent_source(set, path, rotated);
		}
	return (source);
}

/* A directory in which the pattern looks for files. */
struct parent {
	struct fileset *set;
	const char *prefix;
};

static void
on_rotated(void *arg, const char *path, int error)
{
	const struct parent *parent = arg;

	if (error == 0)
		(void)add_absent_source(parent->set, parent->prefix,
		    strlen(parent->prefix), bk_base_name(path));
}

/* The rotated files of an absent source need not match the pattern. */
static void
add_absent_sources(void *arg, const char *prefix, struct directory *d)
{
	struct parent parent = {arg, prefix};
	const char *rotated = parent.set->all->o->ship->rotated;
	char below[PATH_MAX];

	for (size_t i = 0; i < d->n; i++)
		on_rotated(&parent, d->entries[i].name, 0);
	if (rotated == NULL)
		return;
	(void)snprintf(below, sizeof(below), "%s/*", rotated);
	fs_glob(rotated, on_rotated, &parent);
	fs_glob(below, on_rotated, &parent);
}

/* A missing file that has a log is left to its shipper, which knows whether lines are lost. */
static void
on_unused(void *arg, const char *operand, const char *why)
{
	struct fileset *set = arg;
	bool follows = set->all->o->follow;
	char name[BK_NAME_MAX + 1];

	fileset_name_log(set, operand, name);
	if (fileset_has_log(set, name)) {
		(void)file_add_absent(set, operand);
		return;
	}
	bk_log(follows ? BK_LOG_WARNING : BK_LOG_ERROR, "%s: %s%s", operand,
	    why, follows ? "; waiting for a file" : "");
	if (!follows)
		set->status = EX_NOINPUT;
}

void
fileset_add_absent(struct fileset *set)
{
	if (set->has_added_absent)
		return;
	set->has_added_absent = true;
	pattern_each_directory(set->pattern, add_absent_sources, set);
	pattern_each_unused(set->pattern, on_unused, set);
}

void
fileset_begin(struct fileset *set)
{
	struct file *f;

	fileset_add_absent(set);
	RB_FOREACH(f, file_paths, &set->paths)
		if (f->is_absent ||
		    (fileset_has_log(set, f->log) &&
			file_find_original(f) == NULL))
			make_source(f, true);
}

/* The functions below handle a file that was compressed before any run saw it. It
 * counts as matching if its former name does. */

static void
add_compressed(struct fileset *set, const char *prefix, const char *name)
{
	char path[PATH_MAX], plain[PATH_MAX], log[BK_NAME_MAX + 1];
	size_t len = names_plain_length(name);
	struct file_info info;
	struct file *f;

	if (name[len] == '\0')
		return;
	(void)snprintf(path, sizeof(path), "%s%s", prefix, name);
	(void)snprintf(plain, sizeof(plain), "%s%.*s", prefix, (int)len, name);
	if (!pattern_accepts(set->pattern, plain) ||
	    exclude_names(set->all->o->ship, path) ||
	    file_find(set, plain) != NULL || file_find(set, path) != NULL)
		return;
	fileset_name_log(set, plain, log);
	if (fileset_has_log(set, log) ||
	    fs_stat(path, FS_NOT_LINK, &info) != 0 ||
	    (f = file_add(set, path)) == NULL)
		return;
	f->matches_plain = true;
	f->last_scan = set->scan;
	file_set_info(f, &info, false);
}

static void
add_compressed_files(void *set, const char *prefix, struct directory *d)
{
	for (size_t i = 0; i < d->n; i++)
		add_compressed(set, prefix, d->entries[i].name);
}

bool
fileset_was_compressed(const struct fileset *set, const char *path)
{
	static const char *const suffixes[] = {".gz", ".zst", ".xz", ".bz2"};
	char compressed[PATH_MAX];
	struct file_info info;

	for (size_t i = 0; i < sizeof(suffixes) / sizeof(*suffixes); i++) {
		(void)snprintf(compressed, sizeof(compressed), "%s%s", path,
		    suffixes[i]);
		if (!exclude_names(set->all->o->ship, compressed) &&
		    fs_stat(compressed, FS_FILE, &info) == 0)
			return (true);
	}
	return (false);
}

void
fileset_add_compressed(struct fileset *set)
{
	pattern_each_directory(set->pattern, add_compressed_files, set);
}

/* A matching file may not read a later file whose name could be another program's. */
static bool
is_other_match(struct file *f, struct file *other)
{
	return (!other->matches_plain &&
	    (f->info.mtime <= f->set->group.first_run ||
		names_relation(f->base, other->base) != RELATION_POSSIBLE ||
		names_is_compressed(f->base, other->base)));
}

/* Return whether such a file may be a version of a matching file, which then decides about it. */
static bool
is_ignored(struct file *f)
{
	return (f->matches_plain && !fileset_has_log(f->set, f->log) &&
	    file_find_namesake(f, is_other_match) != NULL);
}

/* The functions below find out what the sources do with a file. */

/* Return whether the decision about `f` must wait for a file with a similar name. */
static bool
must_await(struct file *f, struct file *other)
{
	if (other->state == UNDECIDED)
		return (strlen(other->base) < strlen(f->base));
	return (other->state == DUE ||
	    (other->state == ACTIVE &&
		shipper_state(other->shipper) < SHIPPER_RUNNING));
}

static enum fate
fate_in(struct file *source, struct file *f)
{
	enum fate fate =
	    source != f && source->state >= ACTIVE && source->shipper != NULL ?
	    shipper_fate(source->shipper, f->path, &f->info) :
	    FATE_NONE;

	/* A source that has failed will not decide in this run. */
	return (fate == FATE_UNDECIDED && source->state == FINISHED &&
		    source->status > EXIT_FAILURE ?
		FATE_POSTPONED :
		fate);
}

static bool
has_fate(struct file *f, struct file *source)
{
	return (fate_in(source, f) != FATE_NONE);
}

/* Return the source that accounts for `f`, or NULL. One without a similar name can
 * do so only if it has an earlier history. */
static struct file *
find_source(struct file *f)
{
	struct file *source = file_find_namesake(f, has_fate);
	const struct source *s = NULL;

	while (source == NULL &&
	    (s = group_next_source(&f->set->group, &f->info, s)) != NULL) {
		source = file_find(f->set, s->path);
		if ((!source->had_log && source->first_scan >= f->first_scan) ||
		    !has_fate(f, source))
			source = NULL;
	}
	return (source);
}

static void
report_fate(const struct file *f, enum fate fate, const struct file *source)
{
	static const char *const texts[] = {
	    [FATE_READ] = "read as a version of",
	    [FATE_COPY] = "a copy: its content is that of a version of",
	    [FATE_EMPTY] = "empty; later lines will be read as a version of",
	    [FATE_OLD] =
		"older than the pattern's first run, and named like a rotated "
		"version of",
	    [FATE_EARLIER] =
		"accounted for by an earlier run, and unchanged since; a "
		"version of",
	    [FATE_WARNED] = "named in a warning about",
	    [FATE_POSTPONED] = "not read yet, because of a failure with",
	};

	bk_log(fate == FATE_POSTPONED ? BK_LOG_WARNING : BK_LOG_INFO,
	    "%s: %s %s", f->path, texts[fate], source->path);
}

/* Return whether `f` may be a temporary name. A rotator may rename a file, copy it
 * and then delete it. */
static bool
may_be_temporary(struct file *f)
{
	return (f->info.ctime > f->info.mtime &&
	    llabs(bk_wall_ms() * BK_MS - f->info.ctime) < COPY_DELAY &&
	    file_find_namesake(f, file_is_source) != NULL);
}

static bool
is_tar_archive(struct content *c)
{
	static const int64_t magic_offset = 257;
	uint8_t magic[6];

	return (content_read(c, magic, sizeof(magic), magic_offset - 1) ==
		(ssize_t)sizeof(magic) &&
	    memcmp(magic, "\0ustar", sizeof(magic)) == 0);
}

/* Return why the file's format rules out storing it, or NULL. Archives in gzip and zstd are
 * stored. */
static const char *
why_unsupported(const struct file *f)
{
	struct content *c = content_new(f->path, &f->info);
	const char *why = NULL;

	if (content_open(c) == 0) {
		if (c->encoding == ENCODING_UNSUPPORTED)
			why =
			    "it is compressed in a format other than gzip, zstd, xz or bzip2";
		else if ((c->encoding == ENCODING_XZ ||
			     c->encoding == ENCODING_BZIP2) &&
		    is_tar_archive(c))
			why = "it is a tar archive";
	}
	content_free(c);
	return (why);
}

/* Return whether a rotator has taken the file away since the sources were asked about
 * it. The name may soon hold another of their versions. */
static bool
has_left(struct file *f)
{
	struct file_info info;

	return ((fs_stat(f->path, FS_FILE, &info) != 0 ||
		    !file_info_is(&info, f->info.inode, f->info.birth)) &&
	    file_find_namesake(f, file_is_source) != NULL);
}

/* Decide about a file that no source accounts for. */
static void
decide_unclaimed(struct file *f)
{
	struct file *source;
	const char *why;

	if (may_be_temporary(f) || has_left(f)) {
		file_schedule(f, bk_clock_now() + ROTATION_DELAY);
	} else if ((source = add_absent_source(f->set, f->path,
			(size_t)(f->base - f->path), f->base)) != NULL) {
		if (source->state == ACCOUNTED)
			file_schedule(f, 0);
		else
			file_enlist(f, &source->waiters);
	} else if (exclude_names_indirectly(f->set->all->o->ship, f->path,
		       pattern_variable_part(f->set->pattern, f->path))) {
		bk_log(BK_LOG_INFO,
		    "%s: left out by --exclude, as a link to an excluded file or a version of one",
		    f->path);
		file_set_accounted(f);
		/* No other path of the file may yield to this one. */
		f->is_alias = f->is_link;
	} else if ((why = why_unsupported(f)) != NULL) {
		bk_log(BK_LOG_WARNING,
		    "%s: the lines of this file are not stored: %s; see --exclude",
		    f->path, why);
		f->status = f->set->all->o->follow ? 0 : EXIT_FAILURE;
		file_set_accounted(f);
	} else {
		make_source(f, false);
	}
}

void
file_decide(struct file *f)
{
	struct fileset *set = f->set;
	struct file_info info;
	struct file *other;
	enum fate fate;

	if (is_ignored(f)) {
		set->all->left_out += !set->has_run_before &&
		    file_find_namesake(f, is_other_match) == NULL;
		set->ignored++;
		file_remove(f);
		return;
	}
	if (fileset_has_log(set, f->log) && file_find_original(f) == NULL) {
		make_source(f, true);
		return;
	}
	if ((other = file_find_namesake(f, must_await)) != NULL ||
	    set->locating > 0) {
		file_enlist(f, other != NULL ? &other->waiters : &set->waiters);
		return;
	}
	if ((other = file_find_original(f)) != NULL) {
		bk_log(BK_LOG_INFO, "%s: a copy: it is %s %s", f->path,
		    f->is_link ? "a symbolic link to" : "another path of",
		    other->path);
		file_set_accounted(f);
		f->is_alias = true;
		return;
	}
	if (fs_stat(f->path, FS_FILE, &info) == 0) {
		file_set_info(f, &info, f->is_link);
	} else if (f->shipper == NULL ||
	    file_find_namesake(f, file_is_source) != NULL) {
		/* A later scan finds the file if it was renamed. */
		file_remove(f);
		return;
	}
	other = find_source(f);
	if ((fate = other != NULL ? fate_in(other, f) : FATE_NONE) ==
	    FATE_NONE) {
		decide_unclaimed(f);
	} else if (fate == FATE_UNDECIDED) {
		file_schedule(f, bk_clock_now() + ROTATION_DELAY);
	} else {
		report_fate(f, fate, other);
		file_set_accounted(f);
		f->copy_size = fate == FATE_COPY ? f->info.size : 0;
		if (f->copy_size > 0 && set->all->o->follow)
			file_schedule(f, bk_clock_now() + COPY_POLL);
	}
}
