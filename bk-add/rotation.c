/* rotation.c - finds and orders the rotated versions of a log file. */
#include "bk-add/rotation.h"

#include "base/array.h"
#include "base/dir.h"
#include "env/env.h"

#include <bsd/string.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#define DIGITS "0123456789"
/* In a rotated file's name, a number with more digits than this is a date. */
#define NUMBER_DIGITS_MAX 5
/* Maximum number of attempts to list or search a directory whose files are
 * being renamed by a rotation. */
#define ATTEMPTS_MAX 1000
/* The longest time that a rotation is assumed to take between copying a file
 * and truncating the original. */
#define TRUNCATE_DELAY (10 * BK_SECOND)

int64_t
stat_mtime(const struct stat *st)
{
	return (st->st_mtim.tv_sec * BK_SECOND + st->st_mtim.tv_nsec);
}

int
open_regular(const char *path, struct stat *st)
{
	int fd;

	/* Check first, because opening a FIFO or a device has side effects. */
	if (stat(path, st) == -1)
		return (-1);
	errno = EINVAL;
	if (!S_ISREG(st->st_mode) ||
	    (fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC)) == -1)
		return (-1);
	if (fstat(fd, st) == 0)
		return (fd);
	(void)close(fd);
	return (-1);
}

/* The functions below list the rotated versions of a log file. */

/* Return whether `name` is `base` with a number or date inserted at the offset
 * `at`. If so, set *number to the number, or to -1 for a date. */
static bool
has_stamp(const char *name, const char *base, size_t at, long *number)
{
	size_t len = strlen(name), base_len = strlen(base), n;
	char stamp[NAME_MAX + 1];

	if (len < base_len + 2 || strncmp(name, base, at) != 0 ||
	    strcmp(name + len - (base_len - at), base + at) != 0 ||
	    strchr(".-_", name[at]) == NULL)
		return (false);
	n = len - base_len - 1;
	(void)strlcpy(stamp, name + at + 1, n + 1);
	if (n <= NUMBER_DIGITS_MAX) {
		*number = strtol(stamp, NULL, 10);
		return (name[at] == '.' && strspn(stamp, DIGITS) == n);
	}
	*number = -1;
	return (
	    strspn(stamp, DIGITS) > 0 && strspn(stamp, DIGITS ".-_:T") == n);
}

static void
classify(struct rotated *f, const char *base)
{
	static const char *const suffixes[] = {".gz", ".bz2", ".xz", ".zst",
	    ".lz4", ".lz", ".lzo", ".lzma", ".Z", ".zip", ".br"};
	const char *suffix = strrchr(f->name, '.'), *dot = strrchr(base, '.');
	char plain[NAME_MAX + 1];

	for (size_t i = 0; i < sizeof(suffixes) / sizeof(*suffixes); i++)
		f->compressed |=
		    suffix != NULL && strcmp(suffix, suffixes[i]) == 0;
	f->plain_len =
	    f->compressed ? (size_t)(suffix - f->name) : strlen(f->name);
	(void)strlcpy(plain, f->name, f->plain_len + 1);
	if (has_stamp(plain, base, strlen(base), &f->number)) {
		f->naming = f->number < 0 ? NAMED_DATE : NAMED_NUMBER;
	} else if (dot != NULL &&
	    has_stamp(plain, base, (size_t)(dot - base), &f->number)) {
		f->naming =
		    f->number < 0 ? NAMED_INNER_DATE : NAMED_INNER_NUMBER;
	} else {
		f->number = -1;
		f->naming = strncmp(plain, base, strlen(base)) == 0 ?
		    NAMED_SIMILAR :
		    NAMED_OTHER;
	}
}

static int
compare(const void *left, const void *right)
{
	const struct rotated *a = left, *b = right;

	if (a->naming != b->naming)
		return (a->naming < b->naming ? -1 : 1);
	if (a->number != b->number)
		return (a->number > b->number ? -1 : 1);
	return (strverscmp(a->name, b->name));
}

static int
list_once(struct rotation *r, const char *base, uint64_t inode)
{
	DIR *d = opendir(r->dir);
	const char *name;
	struct stat st;
	int more;

	if (d == NULL)
		return (errno == ENOENT ? 0 : -1);
	while ((more = bk_dir_next(d, &name)) == 1) {
		struct rotated f = {0};

		(void)strlcpy(f.name, name, sizeof(f.name));
		classify(&f, base);
		if ((f.naming == NAMED_OTHER && inode == 0) ||
		    strcmp(name, base) == 0 ||
		    fstatat(dirfd(d), name, &st, AT_SYMLINK_NOFOLLOW) == -1 ||
		    !S_ISREG(st.st_mode) ||
		    (f.naming == NAMED_OTHER && st.st_ino != inode))
			continue;
		if ((more = BK_ARRAY_GROW(r->files, r->n)) == -1)
			break;
		f.inode = st.st_ino;
		f.mtime = stat_mtime(&st);
		f.size = st.st_size;
		r->files[r->n++] = f;
	}
	(void)closedir(d);
	if (r->n > 0)
		qsort(r->files, r->n, sizeof(*r->files), compare);
	return (more);
}

static bool
same_listing(const struct rotation *a, const struct rotation *b)
{
	for (size_t i = 0; i < a->n && i < b->n; i++)
		if (a->files[i].inode != b->files[i].inode ||
		    strcmp(a->files[i].name, b->files[i].name) != 0)
			return (false);
	return (a->n == b->n);
}

int
rotation_list(struct rotation *r, const char *path, uint64_t inode)
{
	char real[PATH_MAX], base[NAME_MAX + 1];
	struct rotation before;
	bool stable = false;

	/* The target of a symbolic link is rotated in its own directory. */
	if (realpath(path, real) == NULL)
		(void)strlcpy(real, path, sizeof(real));
	*r = (struct rotation){0};
	(void)strlcpy(base, basename(real), sizeof(base));
	(void)strlcpy(r->dir, dirname(real), sizeof(r->dir));
	/* readdir() can miss a file that is being renamed, so list the directory
	 * until two listings agree. */
	for (int i = 0; i < ATTEMPTS_MAX && !stable; i++) {
		before = *r;
		r->files = NULL;
		r->n = 0;
		if (list_once(r, base, inode) == -1) {
			rotation_fini(&before);
			break;
		}
		stable = i > 0 && same_listing(r, &before);
		rotation_fini(&before);
		errno = EAGAIN;
	}
	if (!stable)
		rotation_fini(r);
	return (stable ? 0 : -1);
}

void
rotation_fini(struct rotation *r)
{
	free(r->files);
	r->files = NULL;
	r->n = 0;
}

int
rotation_open(const struct rotation *r, const struct rotated *file,
    struct stat *st)
{
	char path[PATH_MAX + NAME_MAX + 1];
	int fd;

	(void)snprintf(path, sizeof(path), "%s/%s", r->dir, file->name);
	fd = open_regular(path, st);
	if (fd == -1 ? errno != ENOENT : st->st_ino == file->inode)
		return (fd);
	if (fd != -1)
		(void)close(fd);
	errno = EAGAIN;
	return (-1);
}

int64_t
rotation_gzip_size(const struct rotation *r, const struct rotated *file)
{
	struct sample s;
	struct stat st;
	int64_t size = 0;
	bool got;
	int fd;

	if (strcmp(file->name + file->plain_len, ".gz") != 0 ||
	    (fd = rotation_open(r, file, &st)) == -1)
		return (-1);
	/* The last 4 bytes of a gzip file hold its uncompressed size,
	 * little-endian. */
	got = sample_read(&s, fd, st.st_size, 4);
	(void)close(fd);
	for (int i = 3; got && i >= 0; i--)
		size = size << 8 | s.data[i];
	return (got ? size : -1);
}

/* The functions below find the version of the log file in which a saved read
 * position was recorded. */

/* How likely a file is to be the one in which a saved read position was
 * recorded, from least to most likely. */
enum rank {
	RANK_NONE,
	/* A rotated copy that ends before the saved offset. It is
	 * RANK_EARLY_COPY if it was last modified before the saved modification
	 * time, and RANK_SHORT_COPY otherwise. */
	RANK_EARLY_COPY,
	RANK_SHORT_COPY,
	/* The content matches, but the file's modification time is earlier than
	 * the one recorded in the position. */
	RANK_OLD_CONTENT,
	RANK_CONTENT,
	RANK_INODE, /* The content and the inode match. */
	/* The content matches, and the file is a rotated copy that was made
	 * after the position was recorded. It outranks the live file, which was
	 * evidently truncated and written again; see shows_truncation(). */
	RANK_NEW_COPY,
};

struct search {
	const struct position *p;
	const struct bk_encrypt_key *key;
	/* True if the encryption key is unavailable, so that the content hashes
	 * in the saved position cannot be checked. Only a file with the saved
	 * inode can then match. */
	bool key_missing;
	/* True if the file now at the log file's path has the inode recorded in
	 * the saved read position. */
	bool live_inode;
	/* True if the live file matches the position by inode and content, but
	 * consists of one repeated line. That match is unreliable, because the
	 * file would also match after being truncated and written again. */
	bool ambiguous;
	enum rank best;
	struct location *at;
};

static bool
has_fingerprint(const struct search *s, int fd, const struct fingerprint *f)
{
	struct sample sample;

	return (sample_read(&sample, fd, f->end, (size_t)f->len) &&
	    (s->key_missing ||
		sample_fingerprint(&sample, s->key).hash == f->hash));
}

bool
is_repetitive(int fd, int64_t head_end, int64_t head_len, int64_t end)
{
	int64_t len = MIN(end - head_end, SAMPLE_MAX);
	struct sample s;

	if (len <= 0)
		return (true);
	if (!sample_read(&s, fd, end, (size_t)len))
		return (false);
	s.end -= head_len;
	return (sample_matches(&s, fd));
}

static bool
is_weak_match(const struct search *s)
{
	const struct position *p = s->p;

	return (s->best >= RANK_OLD_CONTENT &&
	    is_repetitive(s->at->fd, p->head.end, p->head.len, p->offset));
}

static void
forget_match(struct search *s)
{
	if (s->at->fd != -1)
		(void)close(s->at->fd);
	*s->at = (struct location){.fd = -1};
	s->best = RANK_NONE;
}

static enum rank
rank(const struct search *s, int fd, const struct stat *st)
{
	const struct position *p = s->p;
	bool same_inode = st->st_ino == p->inode;

	if ((s->key_missing && !same_inode) ||
	    !has_fingerprint(s, fd, &p->head) ||
	    (st->st_size >= p->last.end && !has_fingerprint(s, fd, &p->last)))
		return (RANK_NONE);
	if (st->st_size < p->offset || st->st_size < p->last.end) {
		if (!s->live_inode ||
		    stat_mtime(st) + TRUNCATE_DELAY < p->mtime)
			return (RANK_NONE);
		return (stat_mtime(st) >= p->mtime ? RANK_SHORT_COPY :
						     RANK_EARLY_COPY);
	}
	if (same_inode)
		return (RANK_INODE);
	return (stat_mtime(st) >= p->mtime ? RANK_CONTENT : RANK_OLD_CONTENT);
}

/* Return whether the rotated copy `fd` shows that the live file was copied and
 * truncated after the position was saved. The position then belongs to the
 * copy. This check is for a live file that only repeats one line, because such
 * a file matches the position even after it is truncated and refilled. */
static bool
shows_truncation(const struct search *s, int fd, const struct stat *st)
{
	const struct position *p = s->p;
	struct sample tail;

	if (stat_mtime(st) <= p->mtime || s->at->mtime < stat_mtime(st))
		return (false);
	return (is_repetitive(fd, p->head.end, p->head.len, st->st_size) ||
	    (sample_read(&tail, fd, st->st_size,
		 (size_t)MIN(st->st_size, SAMPLE_MAX)) &&
		!sample_matches(&tail, s->at->fd)));
}

/* Rank a candidate file against the saved read position. Store it in s->at if
 * it is the best match so far, and close it otherwise. If two files match
 * equally well, prefer the file whose modification time is closer to the one
 * recorded in the position. */
static void
consider(struct search *s, int fd, const struct stat *st, enum naming naming)
{
	enum rank r = rank(s, fd, st);

	if (r == RANK_CONTENT && s->ambiguous && s->best == RANK_INODE &&
	    naming < NAMED_SIMILAR && shows_truncation(s, fd, st))
		r = RANK_NEW_COPY;
	if (r < s->best ||
	    (r == s->best && r != RANK_OLD_CONTENT && r != RANK_EARLY_COPY)) {
		(void)close(fd);
		return;
	}
	forget_match(s);
	s->best = r;
	*s->at = (struct location){r <= RANK_SHORT_COPY ? FOUND_SHORT_COPY :
							  FOUND_FILE,
	    fd, *st, stat_mtime(st),
	    (r == RANK_INODE || s->live_inode) && naming < NAMED_SIMILAR};
}

/*
 * Check whether the position is in a file that has since been compressed. The
 * candidate is the oldest compressed file whose modification time is not
 * earlier than the time recorded in the position.
 *
 * An uncompressed file that consists of one repeated line may have matched the
 * position by accident. Discard such a match if that file is newer than the
 * candidate. If no match remains and the candidate's uncompressed size equals
 * the position's offset, report FOUND_COMPRESSED.
 */
static void
consider_compressed(struct search *s, const struct rotation *r)
{
	const struct position *p = s->p;
	int64_t end = p->offset + (p->before_delim ? p->delim_len : 0);

	for (size_t i = 0; i < r->n; i++) {
		const struct rotated *file = &r->files[i];
		bool ends_there;

		if (!file->compressed || file->mtime < p->mtime)
			continue;
		ends_there = rotation_gzip_size(r, file) == (end & UINT32_MAX);
		if (file->naming < NAMED_SIMILAR &&
		    file->mtime < s->at->mtime &&
		    (file->mtime > p->mtime || ends_there) && is_weak_match(s))
			forget_match(s);
		if (s->best == RANK_NONE && ends_there) {
			s->at->found = FOUND_COMPRESSED;
			s->at->mtime = file->mtime;
		}
		return;
	}
}

static int
search_once(struct search *s, const char *path)
{
	struct rotation r;
	struct stat st;
	int error = 0, fd = open_regular(path, &st);

	/* Examine the live file before listing the directory. A rotation copies
	 * the file before truncating it, so if the live file is found
	 * truncated, the listing is sure to include the copy. */
	if (fd == -1 && errno != ENOENT)
		return (-1);
	if (fd != -1) {
		consider(s, fd, &st, NAMED_NUMBER);
		s->live_inode = st.st_ino == s->p->inode;
	}
	if (is_weak_match(s)) {
		s->ambiguous = s->live_inode;
		if (!s->live_inode)
			forget_match(s);
	} else if (s->best == RANK_INODE) {
		return (0);
	}
	if (rotation_list(&r, path, s->p->inode) == -1)
		return (-1);
	for (size_t i = 0; i < r.n && error == 0; i++) {
		if (r.files[i].compressed)
			continue;
		if ((fd = rotation_open(&r, &r.files[i], &st)) != -1)
			consider(s, fd, &st, r.files[i].naming);
		else if (errno != EACCES || r.files[i].mtime >= s->p->mtime)
			error = errno;
	}
	consider_compressed(s, &r);
	rotation_fini(&r);
	errno = error;
	return (
	    error == 0 || (s->best == RANK_INODE && !s->ambiguous) ? 0 : -1);
}

static struct search
new_search(const struct position *p, const struct bk_keyring *keyring)
{
	struct search s = {.p = p};

	for (size_t i = 0; keyring != NULL && i < keyring->nkeys; i++)
		if (keyring->keys[i].id == p->key_id)
			s.key = &keyring->keys[i];
	s.key_missing = p->key_id != -1 && s.key == NULL;
	return (s);
}

bool
rotation_contains(int fd, const struct position *p,
    const struct bk_keyring *keyring)
{
	struct search s = new_search(p, keyring);
	struct stat st;

	return (fstat(fd, &st) == 0 && rank(&s, fd, &st) > RANK_SHORT_COPY);
}

int
rotation_locate(const char *path, const struct position *p,
    const struct bk_keyring *keyring, struct location *at)
{
	struct search s = new_search(p, keyring);

	s.at = at;
	*at = (struct location){.fd = -1};
	for (int i = 0; i < ATTEMPTS_MAX; i++) {
		s.live_inode = s.ambiguous = false;
		if (search_once(&s, path) == 0)
			return (0);
		forget_match(&s);
		if (errno != EAGAIN)
			break;
	}
	return (-1);
}
