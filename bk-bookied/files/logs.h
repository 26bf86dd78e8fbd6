/*
 * logs.h - the entry logs there are, and their open descriptors, of which only
 * so many are kept. May be used from any thread.
 */
#ifndef BOOKIE_LOGS_H
#define BOOKIE_LOGS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct logs;
struct manifest;
struct news;

#define LOGS_OPEN_MAX 256

/* At most open_max are open while they are not used. NULL with errno ENOMEM.
 * Directories are kept by reference. */
struct logs *logs_new(size_t open_max);
void logs_free(struct logs *logs);

/* Make logs_remove() update this manifest. */
void logs_set_manifest(struct logs *logs, struct manifest *manifest);
/* Exclude a log from reclaiming and compaction, because its index lacks the
 * entries that could not be read. */
void logs_preserve(struct logs *logs, uint32_t number);
/* Close a log unless it is in use, so that its next use opens it by name. */
void logs_close_idle(struct logs *logs, uint32_t number);

/* A log that is complete; -1 when out of memory. bytes is its size. */
int logs_add(struct logs *logs, const char *dir, uint32_t number,
    uint64_t bytes);
/* Forget a log and remove its file. -1 with errno set if that fails; those who
 * use it may go on. */
int logs_remove(struct logs *logs, uint32_t number);
bool logs_has(struct logs *logs, uint32_t number);
/* Note that another log has taken this one's place: nothing of it counts any
 * more, and nobody misses it. -1 when out of memory. */
int logs_replace(struct logs *logs, uint32_t number);
/* A log that is complete takes the place of others, all at once: -1 when out of
 * memory, and nothing has changed. */
int logs_take_place(struct logs *logs, const char *dir, uint32_t number,
    uint64_t bytes, const uint32_t *replaced, size_t nreplaced);
bool logs_is_replaced(struct logs *logs, uint32_t number);

/* Which damaged places were told lately. */
struct news *logs_news(struct logs *logs);

size_t logs_count(struct logs *logs);
uint64_t logs_bytes(struct logs *logs);

/* One of them. */
struct log_size {
	uint32_t number;
	uint64_t bytes;
	bool is_replaced;
	bool is_preserved;
};
/* All, by number, the caller's to free; -1 when out of memory. */
int logs_list(struct logs *logs, struct log_size **list, size_t *n);

/* A log in use. */
struct log_use {
	struct log *log;
	int fd;
	uint32_t seed; /* of the checksums in it */
};

/* Use a log: 0, or -1 with errno: ENOENT if there is none, ESTALE if another
 * has taken its place, EAGAIN if it would
 * have to be opened and may_open is false, EBADMSG if its head is damaged, or
 * what open(2) says. */
int logs_use(struct logs *logs, uint32_t number, bool may_open,
    struct log_use *use);
void logs_done(struct logs *logs, const struct log_use *use);

#endif
