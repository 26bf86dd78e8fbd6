/*
 * job_key.c - builds the key of a job, as TOPIC:ID.RESTORE_ID.
 *
 * A job that was first published without a restore id has the key TOPIC:ID; see
 * base/restore_id.h. ID is the job's key id if it has one, and else its first id.
 *
 * Applications store keys, so the key of a given job must never change.
 */
#include "client/worker/job_key.h"

#include "client/worker/dead_letter.h"
#include "wire/hedwig/hedwig_consumer.h"

#include <inttypes.h>

/* Append a name as printable ASCII, so that different names stay different. */
static int
put_topic(struct bk_buf *out, struct bk_bytes name)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < name.len; i++) {
		uint8_t c = name.data[i];
		bool is_plain = c >= ' ' && c <= '~' && c != '\\';

		r = is_plain ? bk_buf_put_u8(out, c) :
			       bk_buf_printf(out, "\\x%02x", c);
	}
	return (r);
}

int
bk_job_key(struct bk_bytes topic, const struct bk_hub_message *m,
    struct bk_buf *out)
{
	struct bk_dead_origin origin = bk_dead_letter_origin(m);
	uint64_t restore_id = bk_dead_letter_restore_id(m);

	if (!bk_dead_origin_is_known(&origin)) {
		origin.topic = topic;
		origin.id = bk_hub_header_key_id(m->header, m->id);
	}
	if (put_topic(out, origin.topic) == -1)
		return (-1);
	if (restore_id == 0)
		return (bk_buf_printf(out, ":%" PRIu64, origin.id));
	return (
	    bk_buf_printf(out, ":%" PRIu64 ".%" PRIu64, origin.id, restore_id));
}
