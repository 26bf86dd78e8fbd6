/* message.c - dates and filters one message. */
#include "bk-add/bk-listen/message.h"

#include "bk-add/bk-listen/listen_options.h"
#include "bk-add/writer/append/time_order.h"
#include "bk-add/writer/append/tracker.h"

/* The bytes of the omitted messages that no entry has added to the log's size yet. */
static int64_t omitted;

bool
message_prepare(const struct options *o, struct rules_input *rules,
    struct bk_input_item *item, size_t prefix_len, bool is_cut)
{
	bool is_kept;

	if (o->feed.input.framing.line_time && item->cut.time.ms == 0)
		item->cut.time = time_of_message(o, item->cut.payload);
	if (!rules_have_any())
		return (true);
	/* The writer must not take further entries directly from the splitter. */
	item->splitter = NULL;
	is_kept = rules_apply_message(rules, item->cut.payload, is_cut);
	if (is_kept)
		item->cut.file_offset = tracker_take_gap(&omitted);
	else
		omitted += (int64_t)(item->cut.payload.len +
		    (o->listen->with_sender ? prefix_len : 0));
	return (is_kept);
}
