/*
 * hub_delays.c - decodes arbitrary bytes as a delayed message, a list of them, and their
 * table in a snapshot. A table that is accepted must survive saving and loading.
 */
#include "hub-relay/delays/codec.h"
#include "wire/hedwig/hedwig_delay.h"

#include <stdlib.h>

/* A few bytes can describe thousands of messages. */
#define TABLE_BYTES_MAX 256

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool
load(struct delays *t, const struct topics *topics, struct bk_bytes saved)
{
	struct bk_cursor c;
	int64_t saved_ms;

	bk_cursor_init(&c, saved.data, saved.len);
	return (delays_load(t, topics, &c, &saved_ms) == BK_OK);
}

static void
check_table(struct bk_bytes input)
{
	static const uint8_t key[16];
	struct intern_table *names = intern_new();
	struct topics *topics = topics_new(names, key);
	struct delays t = {0}, again = {0};
	struct bk_buf saved = {0};

	(void)topics_add(topics, bk_text_bytes("t"), 0);
	if (load(&t, topics, input) && t.n > 0) {
		delays_save(&t, 0, &saved);
		if (!load(&again, topics, bk_buf_content(&saved)) ||
		    again.n != t.n ||
		    delays_earliest(&again) != delays_earliest(&t))
			abort();
	}
	bk_buf_fini(&saved);
	delays_fini(&again);
	delays_fini(&t);
	topics_free(topics);
	intern_free(names);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct bk_hub_delayed row;
	struct bk_hub_due due;
	struct bk_cursor list;

	(void)delay_body_get((struct bk_bytes){data, size}, &due, &row.message);
	bk_cursor_init(&list, data, size);
	while (bk_hub_delayed_next(&list, &row))
		if (row.message.body.len > size)
			abort();
	if (size <= TABLE_BYTES_MAX)
		check_table((struct bk_bytes){data, size});
	return (0);
}
