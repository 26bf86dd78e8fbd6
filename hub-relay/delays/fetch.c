/* fetch.c - reads each log entry that holds some of the wanted messages once. */
#include "hub-relay/delays/fetch.h"

#include "base/xalloc.h"
#include "hub-relay/delays/codec.h"
#include "hub-relay/persistence/copy_table.h"
#include "hub-relay/persistence/record.h"

#include <assert.h>
#include <stdlib.h>

/* These limits bound the memory of a fetch, and the time that its caller needs. */
#define ENTRIES_MAX 64
#define MESSAGES_MAX 8192
#define BYTES_MAX (1 << 20)

struct fetched_entry {
	struct fetch *fetch;
	struct bk_shard_position pos;
	struct log_read *read;
	enum bk_status status;
	struct bk_buf payload;
	struct entry_reader reader;
	uint64_t passed; /* the reader has passed no message with a higher id */
};

struct wanted {
	uint64_t id;
	struct fetched_entry *entry;
};

struct fetch {
	struct log *log;
	void (*done)(void *arg);
	void *arg;
	struct fetched_entry entries[ENTRIES_MAX];
	size_t nentries, nreading;
	struct wanted *messages;
	size_t n, size, bytes;
};

struct fetch *
fetch_new(struct log *log, void (*done)(void *arg), void *arg)
{
	struct fetch *f = xcalloc(1, sizeof(*f));

	f->log = log;
	f->done = done;
	f->arg = arg;
	return (f);
}

void
fetch_free(struct fetch *f)
{
	if (f == NULL)
		return;
	for (size_t i = 0; i < f->nentries; i++) {
		log_read_cancel(f->entries[i].read);
		bk_buf_fini(&f->entries[i].payload);
	}
	free(f->messages);
	free(f);
}

static void
on_entry(void *arg, enum bk_status status, const struct log_entry *entry)
{
	struct fetched_entry *e = arg;

	e->read = NULL;
	e->status = status;
	if (status == BK_OK)
		xbuf_put(&e->payload, entry->payload.data, entry->payload.len);
	if (--e->fetch->nreading == 0)
		e->fetch->done(e->fetch->arg);
}

/* Return the entry at `pos`, whose read has then started, or NULL. */
static struct fetched_entry *
want_entry(struct fetch *f, struct bk_shard_position pos)
{
	struct fetched_entry *e;

	for (size_t i = f->nentries; i-- > 0;)
		if (pos_compare(f->entries[i].pos, pos) == 0)
			return (&f->entries[i]);
	if (f->nentries == ENTRIES_MAX)
		return (NULL);
	e = &f->entries[f->nentries];
	*e = (struct fetched_entry){.fetch = f,
	    .pos = pos,
	    .passed = UINT64_MAX};
	e->read = log_read(f->log, pos, on_entry, e);
	f->nentries++;
	f->nreading++;
	return (e);
}

bool
fetch_add(struct fetch *f, const struct delayed *d)
{
	struct fetched_entry *e;

	if (f->n == MESSAGES_MAX || f->bytes >= BYTES_MAX)
		return (false);
	XARRAY_RESERVE(f->messages, f->size, f->n + 1);
	if ((e = want_entry(f, d->pos)) == NULL)
		return (false);
	f->messages[f->n++] = (struct wanted){d->id, e};
	f->bytes += d->size;
	return (true);
}

size_t
fetch_count(const struct fetch *f)
{
	return (f->n);
}

uint64_t
fetch_id(const struct fetch *f, size_t i)
{
	assert(i < f->n);
	return (f->messages[i].id);
}

enum bk_status
fetch_message(struct fetch *f, size_t i, struct bk_hub_message *m)
{
	uint64_t id = fetch_id(f, i);
	struct fetched_entry *e = f->messages[i].entry;
	enum bk_status status = e->status;
	struct bk_hub_due due;
	struct record r;

	assert(f->nreading == 0);
	if (status == BK_OK && id <= e->passed)
		status = entry_open(&e->reader, bk_buf_content(&e->payload));
	e->passed = UINT64_MAX;
	while (
	    status == BK_OK && (status = entry_next(&e->reader, &r)) == BK_OK)
		if (r.type == REC_DELAY && r.id == id) {
			if (!delay_body_get(r.body, &due, m))
				return (BK_EBADMETA);
			m->time_ms = r.time_ms;
			e->passed = id;
			return (BK_OK);
		}
	return (status == BK_ENOENTRY ? LOG_LOST : status);
}
