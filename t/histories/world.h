/*
 * world.h - the surroundings of bk-add's file shipper, in memory.
 *
 * The shipper's own code runs from fileset.h down to fs.h. disk.c implements fs.h,
 * and logs.c implements shipper.h and stored.h. loop.c replaces the clocks and the
 * event loop, whose functions the file "wrap" lists.
 */
#ifndef T_HISTORIES_WORLD_H
#define T_HISTORIES_WORLD_H

#include "bk-add/ship/fileset.h"

#define DATA_MAX 512
#define NAME_SIZE 48

/* loop.c */

/* Set the clock back to its start. No timer may exist. */
void loop_reset(void);
/* Let time pass in which the shipper does not run. */
void loop_pass(int64_t ns);
/* Run the shipper until *done is true or the time has passed. Return *done. */
bool loop_run(int64_t ns, const bool *done);

/* disk.c, which has the directories /logs and /old */

struct disk_file {
	char path[NAME_SIZE]; /* Empty once the file is deleted. */
	struct file_info info;
	uint8_t data[DATA_MAX];
	int descriptors;
};

void disk_reset(void);
/* Return NULL if the file does not exist. */
struct disk_file *disk_find(const char *path);
/* Return an empty file, with the lowest free inode number. */
struct disk_file *disk_create(const char *path);
void disk_append(struct disk_file *f, const void *data, size_t len);
void disk_truncate(struct disk_file *f, int64_t size);
void disk_rename(struct disk_file *f, const char *path);
void disk_delete(struct disk_file *f);
/* Replace the queued and future events by an overflow, until they are next read. */
void disk_overflow(void);
bool disk_has_events(void);
int disk_open_descriptors(void);

/* logs.c */

void logs_reset(void);
/* Tell a new fileset which logs exist and when they were created. */
void logs_announce(struct fileset *set);
/* Return how many entries of all logs start with `text`. */
int logs_count(const char *text);
void logs_print(void);

#endif
