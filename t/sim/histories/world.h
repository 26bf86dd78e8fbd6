/*
 * world.h - the surroundings of bk-ship, in memory.
 *
 * The shipper's own code runs from fileset.h down to fs.h. disk.c implements fs.h,
 * and logs.c implements shipper.h and stored.h. loop.c replaces the clocks and the
 * event loop, whose functions the file "wrap" lists. race.c decides when the shipper
 * runs, and how long it waits for the logs.
 */
#ifndef T_HISTORIES_WORLD_H
#define T_HISTORIES_WORLD_H

#include "bk-add/bk-ship/files/fileset.h"

#define DATA_MAX 5120
#define NAME_SIZE 48

/* loop.c */

/* Set the clock back to its start. No timer may exist. */
void loop_reset(void);
/* Let time pass in which the shipper does not run. */
void loop_pass(int64_t ns);
/* Create the shipper's process, which runs fn() on its own stack. */
void loop_spawn(void (*fn)(void));
bool loop_is_alive(void);
/* Let the time pass, unless the process ends earlier. It may make `calls` calls of
 * fs.h meanwhile, and then stands still. */
void loop_run(int64_t ns, int calls);
/* End the process as soon as its current callback returns. */
void loop_kill(void);
/* The process calls these two. The first handles events until *done is true, and
 * returns false if the process was killed. The second precedes each call of fs.h. */
bool loop_dispatch(const bool *done);
void loop_count_call(void);
/* Return the number of such calls since the process was created. */
long loop_calls_made(void);

/* race.c */

/* With the seed 0, the functions below do nothing or return 0. */
void race_reset(uint64_t seed);
unsigned race_below(unsigned bound);
/* Give the shipper a turn between two steps, or between two changes of one step. */
void race_between_steps(void);
void race_within_step(void);
/* Return how long a request to the logs takes. */
int64_t race_latency(void);

/* disk.c, which has the directories /logs and /old */

struct disk_file {
	char path[NAME_SIZE]; /* Empty once the file is deleted. */
	struct file_info info;
	uint8_t data[DATA_MAX];
	int descriptors;
};

/* With `trace`, print each change as a TAP comment. */
void disk_reset(bool trace);
/* Return NULL if the file does not exist. */
struct disk_file *disk_find(const char *path);
/* Return an empty file, with the lowest free inode number. */
struct disk_file *disk_create(const char *path);
void disk_append(struct disk_file *f, const void *data, size_t len);
void disk_truncate(struct disk_file *f, int64_t size);
void disk_set_mtime(struct disk_file *f, int64_t mtime);
void disk_rename(struct disk_file *f, const char *path);
void disk_delete(struct disk_file *f);
/* Replace the queued and future events by an overflow, until they are next read. */
void disk_overflow(void);
/* Report no free space from now on. Return whether that is a change. */
bool disk_fill(void);
/* Fill `out` with the path, attributes and content of each file that is named or open. */
void disk_describe(struct bk_buf *out);
bool disk_has_events(void);
int disk_open_descriptors(void);

/* logs.c */

void logs_reset(void);
/* Start or end an outage. Return whether that is a change. */
bool logs_set_outage(bool outage);
/* Tell a new fileset which logs exist and when they were created. */
void logs_announce(struct fileset *set);
/* Return how many entries of all logs start with `text`. */
int logs_count(const char *text);
/* Add an entry that belongs to no ledger, so that the shipper cannot see it. */
void logs_inject(const char *text);
int logs_count_ledgers(void);
int logs_count_open(void);
void logs_print(void);

#endif
