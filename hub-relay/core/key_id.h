/*
 * key_id.h - fixes the job key of a message before the message gets its id in a topic.
 *
 * A job key normally consists of the message id and the restore id. A restore can make a
 * delayed message, or one from a linked region, join its topic again with another id. The
 * hub therefore stores a key id in the header of such a message. Workers build the key from
 * it as they do from the first id of a requeued job, whose fields it uses.
 */
#ifndef HUB_KEY_ID_H
#define HUB_KEY_ID_H

#include "wire/hedwig/hedwig.h"

/* The sequences of ids from which key ids derive. */
enum key_source { KEY_OF_DELAY_ID, KEY_OF_REMOTE_ID };

/* The key ids for one such sequence in a region, from one restore to the next. */
struct key_range {
	uint64_t base, restore_id;
};

struct key_range key_range_of(enum key_source source, struct bk_bytes region,
    uint64_t restore_id);
/* Give `m` the key for the id `id` of the range, unless it has a fixed key already or
 * its header is full. m->header then points into `space`. */
void key_id_assign(struct key_range range, uint64_t id,
    struct bk_hub_message *m, struct bk_buf *space);

#endif
