/* disk.c - implements fs.h in memory, with the events that inotify would report. */
#include "t/sim/histories/world.h"

#include "base/file/path.h"
#include "base/os/clock.h"

#include <assert.h>
#include <bsd/string.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/inotify.h>
#include <sys/param.h>

#define FILES 64
#define EVENTS 128
#define NOTIFY_FD FILES /* The descriptor of a file is its index. */
#define DIRECTORIES 2

static const char *const directories[DIRECTORIES] = {"/logs/", "/old/"};

static struct {
	struct disk_file files[FILES];
	int64_t changed[DIRECTORIES];
	bool watched[DIRECTORIES], overflow, trace;
	struct event {
		int wd;
		uint32_t mask, cookie, len;
		char name[NAME_SIZE];
	} events[EVENTS];
	size_t nevents;
	bool is_full;
} disk;

/* Return the time of a change, which is later than that of any other. */
static int64_t
tick(void)
{
	loop_pass(BK_MS);
	return (bk_wall_ms() * BK_MS + 1);
}

/* Return the index of the directory `path`, or -1. */
static int
find_directory(const char *path)
{
	for (int i = 0; i < DIRECTORIES; i++) {
		size_t len = strlen(directories[i]) - 1;

		if (strncmp(path, directories[i], len) == 0 &&
		    (path[len] == '\0' || strcmp(path + len, "/") == 0))
			return (i);
	}
	return (-1);
}

static int
parent_of(const struct disk_file *f)
{
	return (strncmp(f->path, directories[0], strlen(directories[0])) != 0);
}

static void
notify(struct disk_file *f, uint32_t mask)
{
	struct event e = {.wd = parent_of(f), .mask = mask, .len = NAME_SIZE};

	f->info.ctime = tick();
	if (*f->path == '\0')
		return;
	if (mask != IN_MODIFY && mask != IN_ATTRIB)
		disk.changed[e.wd] = f->info.ctime;
	(void)strlcpy(e.name, bk_base_name(f->path), sizeof(e.name));
	if (disk.trace)
		printf("#       %.3f s: event %#x, %s, inode %d, %d bytes\n",
		    (double)bk_clock_now() / BK_SECOND, mask, e.name,
		    (int)f->info.inode, (int)f->info.size);
	if (disk.nevents == EVENTS)
		disk_overflow();
	if (disk.watched[e.wd] && !disk.overflow)
		disk.events[disk.nevents++] = e;
}

/* The functions below change the disk. */

void
disk_reset(bool trace)
{
	for (size_t i = 0; i < FILES; i++)
		*disk.files[i].path = '\0';
	disk.trace = trace;
	disk.is_full = false;
	disk.changed[0] = disk.changed[1] = tick();
}

struct disk_file *
disk_find(const char *path)
{
	for (size_t i = 0; i < FILES; i++)
		if (strcmp(disk.files[i].path, path) == 0)
			return (&disk.files[i]);
	return (NULL);
}

struct disk_file *
disk_create(const char *path)
{
	struct disk_file *f = disk.files;

	assert(disk_find(path) == NULL);
	while (*f->path != '\0' || f->descriptors > 0)
		f++;
	assert(f < disk.files + FILES);
	f->info = (struct file_info){.inode = (uint64_t)(f - disk.files) + 10,
	    .nlinks = 1};
	(void)strlcpy(f->path, path, sizeof(f->path));
	notify(f, IN_CREATE);
	f->info.birth = f->info.mtime = f->info.ctime;
	race_within_step();
	return (f);
}

void
disk_truncate(struct disk_file *f, int64_t size)
{
	f->info.size = size;
	notify(f, IN_MODIFY);
	f->info.mtime = f->info.ctime;
	race_within_step();
}

void
disk_set_mtime(struct disk_file *f, int64_t mtime)
{
	f->info.mtime = mtime;
	notify(f, IN_ATTRIB);
	race_within_step();
}

void
disk_append(struct disk_file *f, const void *data, size_t len)
{
	assert((size_t)f->info.size + len <= DATA_MAX);
	memcpy(f->data + f->info.size, data, len);
	disk_truncate(f, f->info.size + (int64_t)len);
}

void
disk_rename(struct disk_file *f, const char *path)
{
	assert(disk_find(path) == NULL);
	notify(f, IN_MOVED_FROM);
	(void)strlcpy(f->path, path, sizeof(f->path));
	notify(f, IN_MOVED_TO);
	race_within_step();
}

void
disk_delete(struct disk_file *f)
{
	notify(f, IN_DELETE);
	*f->path = '\0';
	f->info.nlinks = 0;
	race_within_step();
}

void
disk_overflow(void)
{
	disk.events[0] = (struct event){.wd = -1, .mask = IN_Q_OVERFLOW};
	disk.nevents = 1;
	disk.overflow = true;
}

void
disk_describe(struct bk_buf *out)
{
	bk_buf_consume(out, bk_buf_len(out));
	for (struct disk_file *f = disk.files; f < disk.files + FILES; f++)
		if ((*f->path != '\0' || f->descriptors > 0) &&
		    (bk_buf_put(out, f->path, strlen(f->path) + 1) != 0 ||
			bk_buf_put(out, &f->info, sizeof(f->info)) != 0 ||
			bk_buf_put(out, f->data, (size_t)f->info.size) != 0))
			abort();
}

bool
disk_has_events(void)
{
	return (disk.nevents > 0);
}

int
disk_open_descriptors(void)
{
	int n = 0;

	for (size_t i = 0; i < FILES; i++)
		n += disk.files[i].descriptors;
	return (n);
}

/* The functions below implement fs.h. */

static struct disk_file *
look_up(const char *path)
{
	loop_count_call();
	return (disk_find(path));
}

int
fs_stat(const char *path, enum fs_type type, struct file_info *info)
{
	const struct disk_file *f = look_up(path);
	int i = find_directory(path);

	errno = f == NULL && i == -1 ? ENOENT : EINVAL;
	if (type == FS_DIRECTORY ? i == -1 : f == NULL)
		return (-1);
	*info = f != NULL ? f->info :
			    (struct file_info){.inode = (uint64_t)i + 1,
				.ctime = disk.changed[i]};
	return (0);
}

char *
fs_resolve(const char *path)
{
	bool exists = look_up(path) != NULL || find_directory(path) != -1;

	errno = ENOENT;
	return (exists ? strdup(path) : NULL);
}

int
fs_open(const char *path)
{
	struct disk_file *f = look_up(path);

	errno = ENOENT;
	if (f == NULL)
		return (-1);
	f->descriptors++;
	return ((int)(f - disk.files));
}

void
fs_close(int fd)
{
	if (fd != NOTIFY_FD) {
		assert(disk.files[fd].descriptors > 0);
		disk.files[fd].descriptors--;
		return;
	}
	memset(disk.watched, 0, sizeof(disk.watched));
	disk.nevents = 0;
	disk.overflow = false;
}

bool
fs_is_scarce(int fd)
{
	(void)fd;
	return (false);
}

int
fs_stat_open(int fd, struct file_info *info)
{
	loop_count_call();
	*info = disk.files[fd].info;
	return (0);
}

int
fs_space(int fd, int64_t *available, int64_t *total)
{
	assert(disk.files[fd].descriptors > 0);
	*total = FILES * DATA_MAX;
	*available = disk.is_full ? 0 : *total;
	return (0);
}

bool
disk_fill(void)
{
	return (!disk.is_full && (disk.is_full = true));
}

ssize_t
fs_read(int fd, void *data, size_t len, int64_t offset)
{
	const struct disk_file *f = &disk.files[fd];

	loop_count_call();
	assert(f->descriptors > 0);
	if (offset >= f->info.size)
		return (0);
	len = MIN(len, (size_t)(f->info.size - offset));
	memcpy(data, f->data + offset, len);
	return ((ssize_t)len);
}

int64_t
fs_next_hole(int fd, int64_t offset)
{
	(void)fd;
	(void)offset;
	return (INT64_MAX);
}

int64_t
fs_next_data(int fd, int64_t offset)
{
	return (offset < disk.files[fd].info.size ? offset : INT64_MAX);
}

int
fs_list(const char *path,
    int (*each)(void *arg, const char *name, const struct file_info *info),
    void *arg)
{
	int directory = find_directory(path);

	loop_count_call();
	for (struct disk_file *f = disk.files; f < disk.files + FILES; f++)
		if (*f->path != '\0' && parent_of(f) == directory &&
		    each(arg, bk_base_name(f->path), &f->info) == -1)
			return (-1);
	errno = ENOENT;
	return (directory != -1 ? 0 : -1);
}

void
fs_glob(const char *pattern,
    void (*each)(void *arg, const char *path, int error), void *arg)
{
	loop_count_call();
	if (find_directory(pattern) != -1)
		each(arg, pattern, 0);
	for (struct disk_file *f = disk.files; f < disk.files + FILES; f++)
		if (*f->path != '\0' &&
		    fnmatch(pattern, f->path, FNM_PATHNAME) == 0)
			each(arg, f->path, 0);
}

int
fs_notify_open(void)
{
	return (NOTIFY_FD);
}

int
fs_notify_add(int fd, const char *directory)
{
	int wd = find_directory(directory);

	assert(fd == NOTIFY_FD && wd != -1);
	disk.watched[wd] = true;
	return (wd);
}

void
fs_notify_remove(int fd, int wd)
{
	assert(fd == NOTIFY_FD);
	disk.watched[wd] = false;
}

ssize_t
fs_notify_read(int fd, void *events, size_t len)
{
	size_t size;

	loop_count_call();
	size = disk.overflow ? sizeof(struct inotify_event) :
			       disk.nevents * sizeof(*disk.events);
	assert(fd == NOTIFY_FD && size <= len);
	memcpy(events, disk.events, size);
	disk.nevents = 0;
	disk.overflow = false;
	errno = EAGAIN;
	return (size > 0 ? (ssize_t)size : -1);
}

bool
fs_notifies_all(const char *directory)
{
	(void)directory;
	return (true);
}
