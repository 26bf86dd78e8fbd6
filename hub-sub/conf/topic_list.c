/* topic_list.c - reads topic names from the operands and the --topics file. */
#include "hub-sub/conf/topic_list.h"

#include "base/log.h"
#include "base/text.h"
#include "tool/stream/input.h"

#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

#define LINE_MAX_BYTES 65536
/* Maximum number of warnings about --topics lines that look like comments but
 * are read as topic names. */
#define SUSPECTS_NAMED 5

struct topic_list {
	const struct options *o;
	size_t next; /* index of the next operand */
	struct bk_input_spec spec;
	struct bk_input *input; /* reads the --topics file; may be NULL */
	struct bk_text text;
	/* number of lines that look like comments but were read as topic
	 * names */
	size_t suspects;
	int exit;
};

struct topic_list *
topic_list_new(const struct options *o, struct bk_loop *loop,
    void (*ready)(void *arg), void *arg)
{
	struct topic_list *l = calloc(1, sizeof(*l));

	if (l == NULL)
		return (NULL);
	l->o = o;
	if (o->list == NULL)
		return (l);
	l->spec = (struct bk_input_spec){
	    .framing = {.how = BK_FRAME_RAW,
		.chunk = BK_CHUNK,
		.max = BK_CHUNK},
	    .files = &l->o->list,
	    .nfiles = 1,
	    .item = "topic",
	};
	l->text = (struct bk_text){.more = true,
	    .comments = BK_COMMENTS_SPACED,
	    .max = LINE_MAX_BYTES};
	l->input = bk_input_new(&l->spec);
	if (l->input == NULL ||
	    bk_input_start(l->input, loop, ready, arg) == -1) {
		topic_list_free(l);
		return (NULL);
	}
	return (l);
}

void
topic_list_free(struct topic_list *l)
{
	if (l == NULL)
		return;
	bk_input_free(l->input);
	bk_text_fini(&l->text);
	free(l);
}

static const char *
file_name(const struct topic_list *l)
{
	return (strcmp(l->o->list, "-") == 0 ? "standard input" : l->o->list);
}

static enum list_result
refuse(struct topic_list *l, const char *why)
{
	bk_log(BK_LOG_ERROR, "%s:%u: %s", file_name(l), l->text.number, why);
	l->exit = EX_DATAERR;
	return (LIST_BAD);
}

static enum list_result
parse_line(struct topic_list *l, char *line, struct bk_bytes *topic)
{
	const char *why, *name = bk_text_unquote(line, &why);

	if (name == NULL)
		return (refuse(l, why));
	*topic = bk_text_bytes(name);
	if (topic->len == 0 || topic->len > BK_TOPIC_MAX)
		return (
		    refuse(l, "the topic name must be 1 to 1000 bytes long"));
	if (name == line && (*name == '#' || strstr(name, " #") != NULL) &&
	    ++l->suspects <= SUSPECTS_NAMED) {
		bk_log(BK_LOG_WARNING,
		    "%s:%u: '%s' is read as a topic name; if you meant a "
		    "comment, put a space after #; otherwise quote the "
		    "name",
		    file_name(l), l->text.number, name);
	}
	return (LIST_TOPIC);
}

static enum list_result
end_list(struct topic_list *l)
{
	if (l->suspects > SUSPECTS_NAMED)
		bk_log(BK_LOG_WARNING,
		    "%s: %zu lines that look like comments were read as topic "
		    "names; only the first %d were reported",
		    file_name(l), l->suspects, SUSPECTS_NAMED);
	l->suspects = 0;
	return (LIST_END);
}

enum list_result
topic_list_next(struct topic_list *l, struct bk_bytes *topic)
{
	struct bk_input_item item;
	char *line;

	if (l->next < l->o->ntopics) {
		*topic = bk_text_bytes(l->o->topics[l->next++]);
		return (LIST_TOPIC);
	}
	if (l->input == NULL)
		return (LIST_END);
	while ((line = bk_text_next(&l->text)) == NULL) {
		if (l->text.why != NULL)
			return (refuse(l, l->text.why));
		if (!l->text.more)
			return (end_list(l));
		switch (bk_input_next(l->input, &item)) {
		case BK_INPUT_ITEM:
			l->text.input = item.cut.payload;
			break;
		case BK_INPUT_WAIT:
			return (LIST_WAIT);
		case BK_INPUT_END:
			l->text.more = false;
			break;
		case BK_INPUT_BAD:
			l->exit = bk_input_exit(l->input);
			return (LIST_BAD);
		}
	}
	return (parse_line(l, line, topic));
}

int
topic_list_exit(const struct topic_list *l)
{
	return (l->exit);
}
