/* lookup.h - reads the log entry that holds a given message of a topic. */
#ifndef HUB_LOOKUP_H
#define HUB_LOOKUP_H

#include "hub-relay/index/index.h"

/*
 * The caller zeroes the struct and sets `log`, `index`, `topic`, `done` and `arg`. done()
 * runs from the event loop. Its status is BK_ENOENTRY if the index lists no
 * message with an id of at least `id`, and otherwise the result of reading the
 * entry. If the entry has been deleted to free space, the status is BK_OK and
 * lookup_next() returns no message.
 */
struct lookup {
	struct log *log;
	struct index *index;
	uint32_t topic;
	void (*done)(struct lookup *l, enum bk_status status);
	void *arg;
	uint64_t id;
	struct index_hit hit; /* the entry that was read */
	struct entry_reader reader;
	struct index_walk *walk;
	struct log_read *read;
};

/* Start reading the log entry that holds the topic's first message with an id of at
 * least `id`. Topic numbers are reused, so `id` must not be below the first id that
 * this topic ever had. */
void lookup_start(struct lookup *l, uint64_t id);
/* Set *m to the next message in the entry that belongs to the topic and has an
 * id of at least l->id. Return false if there is none. Call this only from
 * done(). */
bool lookup_next(struct lookup *l, struct record *m);
/* Cancel any read and free the lookup's memory. */
void lookup_fini(struct lookup *l);

#endif
