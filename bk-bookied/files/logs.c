/* logs.c - a sorted array of entry logs, with an LRU list of the open ones. */
#include "bk-bookied/files/logs.h"

#include "base/lower_bound.h"
#include "base/xalloc.h"
#include "bk-bookied/files/entrylog.h"
#include "bk-bookied/io/disk.h"
#include "bk-bookied/io/filenames.h"
#include "bk-bookied/io/manifest.h"

#include <bsd/sys/queue.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

struct log {
	const char *dir;
	uint32_t number;
	uint32_t seed;
	uint64_t bytes;
	int fd; /* -1 if the log is not open. */
	unsigned refs;
	bool is_preserved;
	/* The file is deleted; the last logs_release() frees this struct. */
	bool is_removed;
	TAILQ_ENTRY(log) by_use;
};
TAILQ_HEAD(log_list, log);

struct logs {
	pthread_mutex_t lock;
	struct log **logs; /* All entry logs, sorted by log number. */
	size_t n, cap;
	uint64_t bytes;
	/* Sorted numbers of the entry logs that compaction has replaced. */
	uint32_t *replaced;
	size_t nreplaced, replaced_cap;
	/* The logs with an open descriptor, least recently used first. */
	struct log_list open;
	size_t nopen, open_max;
	struct manifest *manifest;
	struct damage *damage;
};

struct logs *
logs_new(size_t open_max)
{
	struct logs *logs = xcalloc(1, sizeof(*logs));

	logs->damage = damage_new();
	(void)pthread_mutex_init(&logs->lock, NULL);
	TAILQ_INIT(&logs->open);
	logs->open_max = open_max;
	return (logs);
}

static void
log_close(struct logs *logs, struct log *log)
{
	if (log->fd == -1)
		return;
	TAILQ_REMOVE(&logs->open, log, by_use);
	logs->nopen--;
	disk_close(log->fd);
	log->fd = -1;
}

void
logs_free(struct logs *logs)
{
	if (logs == NULL)
		return;
	for (size_t i = 0; i < logs->n; i++) {
		log_close(logs, logs->logs[i]);
		free(logs->logs[i]);
	}
	free(logs->logs);
	free(logs->replaced);
	damage_free(logs->damage);
	(void)pthread_mutex_destroy(&logs->lock);
	free(logs);
}

/* Return the array index of the first log whose number is at least `number`. */
static size_t
lower_bound(const struct logs *logs, uint32_t number)
{
	return (BK_LOWER_BOUND(i, 0, logs->n, logs->logs[i]->number < number));
}

static struct log *
find(const struct logs *logs, uint32_t number)
{
	size_t i = lower_bound(logs, number);

	if (i < logs->n && logs->logs[i]->number == number)
		return (logs->logs[i]);
	return (NULL);
}

/* Insert a log. The caller has already reserved space in the array. */
static void
insert(struct logs *logs, struct log *log)
{
	size_t i = lower_bound(logs, log->number);

	memmove(&logs->logs[i + 1], &logs->logs[i],
	    (logs->n - i) * sizeof(struct log *));
	logs->logs[i] = log;
	logs->n++;
	logs->bytes += log->bytes;
}

void
logs_add(struct logs *logs, const char *dir, uint32_t number, uint64_t bytes)
{
	logs_add_replacement(logs, dir, number, bytes, NULL, 0);
}

void
logs_set_manifest(struct logs *logs, struct manifest *manifest)
{
	logs->manifest = manifest;
}

void
logs_preserve(struct logs *logs, uint32_t number)
{
	struct log *log;

	(void)pthread_mutex_lock(&logs->lock);
	if ((log = find(logs, number)) != NULL)
		log->is_preserved = true;
	(void)pthread_mutex_unlock(&logs->lock);
	damage_note_log(logs->damage, number);
}

bool
logs_has_preserved(struct logs *logs)
{
	bool has = false;

	(void)pthread_mutex_lock(&logs->lock);
	for (size_t i = 0; !has && i < logs->n; i++)
		has = logs->logs[i]->is_preserved;
	(void)pthread_mutex_unlock(&logs->lock);
	return (has);
}

void
logs_release_preserved(struct logs *logs)
{
	(void)pthread_mutex_lock(&logs->lock);
	for (size_t i = 0; i < logs->n; i++)
		logs->logs[i]->is_preserved = false;
	(void)pthread_mutex_unlock(&logs->lock);
}

struct damage *
logs_damage(struct logs *logs)
{
	return (logs->damage);
}

void
logs_close_idle(struct logs *logs, uint32_t number)
{
	struct log *log;

	(void)pthread_mutex_lock(&logs->lock);
	if ((log = find(logs, number)) != NULL && log->refs == 0)
		log_close(logs, log);
	(void)pthread_mutex_unlock(&logs->lock);
}

static int
remove_file(const char *dir, uint32_t number, int *fd)
{
	char path[PATH_MAX], name[FILENAME_SIZE];
	int error;

	filename_log(name, number);
	if (disk_path(path, dir, name) == 0)
		*fd = disk_open(path, O_WRONLY | O_NOFOLLOW | O_NONBLOCK, 0);
	if (disk_remove(dir, name) == 0)
		return (0);
	error = errno;
	disk_close(*fd);
	*fd = -1;
	errno = error;
	return (error == ENOENT ? 0 : -1);
}

int
logs_remove(struct logs *logs, uint32_t number, int *fd)
{
	const char *dir = NULL;
	struct log *log;
	size_t i;

	*fd = -1;
	if (manifest_remove(logs->manifest, MANIFEST_LOG, number) == -1)
		return (-1);
	(void)pthread_mutex_lock(&logs->lock);
	log = find(logs, number);
	if (log != NULL) {
		dir = log->dir;
		i = lower_bound(logs, number);
		memmove(&logs->logs[i], &logs->logs[i + 1],
		    (logs->n - i - 1) * sizeof(struct log *));
		logs->n--;
		logs->bytes -= log->bytes;
		log->is_removed = true;
		if (log->refs == 0) {
			log_close(logs, log);
			free(log);
		}
	}
	(void)pthread_mutex_unlock(&logs->lock);
	damage_forget(logs->damage, number);
	return (dir == NULL ? 0 : remove_file(dir, number, fd));
}

bool
logs_has(struct logs *logs, uint32_t number)
{
	bool has;

	(void)pthread_mutex_lock(&logs->lock);
	has = find(logs, number) != NULL;
	(void)pthread_mutex_unlock(&logs->lock);
	return (has);
}

size_t
logs_count(struct logs *logs)
{
	size_t n;

	(void)pthread_mutex_lock(&logs->lock);
	n = logs->n;
	(void)pthread_mutex_unlock(&logs->lock);
	return (n);
}

uint64_t
logs_bytes(struct logs *logs)
{
	uint64_t bytes;

	(void)pthread_mutex_lock(&logs->lock);
	bytes = logs->bytes;
	(void)pthread_mutex_unlock(&logs->lock);
	return (bytes);
}

/* Return the index of the first element of logs->replaced that is at least
 * `number`. */
static size_t
replaced_lower_bound(const struct logs *logs, uint32_t number)
{
	return (
	    BK_LOWER_BOUND(i, 0, logs->nreplaced, logs->replaced[i] < number));
}

static bool
is_replaced(const struct logs *logs, uint32_t number)
{
	size_t i = replaced_lower_bound(logs, number);

	return (i < logs->nreplaced && logs->replaced[i] == number);
}

static void
add_replaced(struct logs *logs, uint32_t number)
{
	size_t i = replaced_lower_bound(logs, number);

	if (i < logs->nreplaced && logs->replaced[i] == number)
		return;
	memmove(&logs->replaced[i + 1], &logs->replaced[i],
	    (logs->nreplaced - i) * sizeof(*logs->replaced));
	logs->replaced[i] = number;
	logs->nreplaced++;
}

void
logs_mark_replaced(struct logs *logs, uint32_t number)
{
	(void)pthread_mutex_lock(&logs->lock);
	XARRAY_RESERVE(logs->replaced, logs->replaced_cap, logs->nreplaced + 1);
	add_replaced(logs, number);
	(void)pthread_mutex_unlock(&logs->lock);
}

void
logs_add_replacement(struct logs *logs, const char *dir, uint32_t number,
    uint64_t bytes, const uint32_t *replaced, size_t nreplaced)
{
	struct log *log = xmalloc(sizeof(*log));

	*log = (struct log){.dir = dir,
	    .number = number,
	    .bytes = bytes,
	    .fd = -1};
	(void)pthread_mutex_lock(&logs->lock);
	XARRAY_RESERVE(logs->logs, logs->cap, logs->n + 1);
	XARRAY_RESERVE(logs->replaced, logs->replaced_cap,
	    logs->nreplaced + nreplaced);
	insert(logs, log);
	for (size_t i = 0; i < nreplaced; i++)
		add_replaced(logs, replaced[i]);
	(void)pthread_mutex_unlock(&logs->lock);
}

bool
logs_is_replaced(struct logs *logs, uint32_t number)
{
	bool is;

	(void)pthread_mutex_lock(&logs->lock);
	is = is_replaced(logs, number);
	(void)pthread_mutex_unlock(&logs->lock);
	return (is);
}

const char *
logs_dir(struct logs *logs, uint32_t number)
{
	const struct log *log;
	const char *dir = NULL;

	(void)pthread_mutex_lock(&logs->lock);
	if ((log = find(logs, number)) != NULL && !is_replaced(logs, number))
		dir = log->dir;
	(void)pthread_mutex_unlock(&logs->lock);
	return (dir);
}

void
logs_list(struct logs *logs, struct log_info **list, size_t *n)
{
	struct log_info *items;

	(void)pthread_mutex_lock(&logs->lock);
	*n = logs->n;
	items = xmalloc((logs->n + 1) * sizeof(*items));
	for (size_t i = 0; i < logs->n; i++)
		items[i] = (struct log_info){logs->logs[i]->number,
		    logs->logs[i]->bytes,
		    is_replaced(logs, logs->logs[i]->number),
		    logs->logs[i]->is_preserved};
	(void)pthread_mutex_unlock(&logs->lock);
	*list = items;
}

/* Close idle logs in LRU order until fewer than open_max are open. */
static void
close_idle_logs(struct logs *logs)
{
	struct log *log, *next;

	TAILQ_FOREACH_SAFE(log, &logs->open, by_use, next) {
		if (logs->nopen < logs->open_max)
			return;
		if (log->refs == 0)
			log_close(logs, log);
	}
}

static int
log_open(struct logs *logs, struct log *log)
{
	char path[PATH_MAX], name[FILENAME_SIZE];
	int saved;

	close_idle_logs(logs);
	filename_log(name, log->number);
	if (disk_path(path, log->dir, name) == -1)
		return (-1);
	log->fd = disk_open(path, O_RDONLY, 0);
	if (log->fd == -1)
		return (-1);
	TAILQ_INSERT_TAIL(&logs->open, log, by_use);
	logs->nopen++;
	if (entrylog_read_header(log->fd, log->number, &log->seed) == 0)
		return (0);
	saved = errno;
	log_close(logs, log);
	errno = saved;
	return (-1);
}

static int
find_and_open(struct logs *logs, uint32_t number, bool may_open,
    struct log **found)
{
	struct log *log = find(logs, number);

	*found = log;
	if (is_replaced(logs, number))
		errno = ESTALE;
	else if (log == NULL)
		errno = ENOENT;
	else if (log->fd != -1)
		return (0);
	else if (!may_open)
		errno = EAGAIN;
	else
		return (log_open(logs, log));
	return (-1);
}

/* Get a handle on a log, and release the lock, which the caller holds. */
static int
acquire_and_unlock(struct logs *logs, uint32_t number, bool may_open,
    struct log_handle *use)
{
	struct log *log;
	int r = find_and_open(logs, number, may_open, &log);

	if (r == 0) {
		log->refs++;
		TAILQ_REMOVE(&logs->open, log, by_use);
		TAILQ_INSERT_TAIL(&logs->open, log, by_use);
		*use = (struct log_handle){log, log->fd, log->seed};
	}
	(void)pthread_mutex_unlock(&logs->lock);
	return (r);
}

int
logs_acquire(struct logs *logs, uint32_t number, bool may_open,
    struct log_handle *use)
{
	/* If the caller must not block, use trylock, because another thread may
	 * hold the lock during a slow open(2). */
	if (may_open)
		(void)pthread_mutex_lock(&logs->lock);
	else if (pthread_mutex_trylock(&logs->lock) != 0) {
		errno = EAGAIN;
		return (-1);
	}
	return (acquire_and_unlock(logs, number, may_open, use));
}

bool
logs_acquire_open(struct logs *logs, uint32_t number, struct log_handle *use)
{
	(void)pthread_mutex_lock(&logs->lock);
	return (acquire_and_unlock(logs, number, false, use) == 0);
}

void
logs_release(struct logs *logs, const struct log_handle *use)
{
	struct log *log = use->log;

	(void)pthread_mutex_lock(&logs->lock);
	if (--log->refs == 0 && log->is_removed) {
		log_close(logs, log);
		free(log);
	}
	(void)pthread_mutex_unlock(&logs->lock);
}
