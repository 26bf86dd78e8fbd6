/* topic_list.c - reads topic names from the operands and the --topics file. */
#include "hub-sub/conf/topic_list.h"

#include "base/log/log.h"
#include "base/text/text.h"
#include "base/xalloc.h"
#include "format/topic_name.h"
#include "tool/input.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>

#define LINE_MAX_BYTES 65536
/* Maximum number of warnings about --topics lines that look like comments but
 * are read as topic names. */
#define SUSPECTS_NAMED 5

struct topic_list {
	const struct options *o;
	size_t next;             /* index of the next operand */
	struct bk_cursor loaded; /* the remaining names of a loaded file */
	struct bk_input_spec spec;
	struct bk_input *input; /* reads the --topics file; may be NULL */
	struct bk_text text;
	/* number of lines that look like comments but were read as topic
	 * names */
	size_t suspects;
	int exit;
};

struct topic_list *
topic_list_new(const struct options *o, const struct bk_buf *names,
    struct bk_loop *loop, void (*ready)(void *arg), void *arg)
{
	struct topic_list *l = xcalloc(1, sizeof(*l));

	l->o = o;
	bk_cursor_init(&l->loaded, names->data, bk_buf_len(names));
	if (o->list == NULL || names->data != NULL)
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
	l->input = xnonnull(bk_input_new(&l->spec));
	if (bk_input_start(l->input, loop, ready, arg) == -1) {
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
	if ((why = bk_topic_clean(topic)) != NULL)
		return (refuse(l, why));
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
	if (bk_cursor_left(&l->loaded) > 0) {
		*topic = bk_cursor_bytes(&l->loaded, bk_cursor_u16(&l->loaded));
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

static bool
must_load(const struct options *o)
{
	struct stat st;

	if (options_steer(o))
		return (o->list != NULL);
	if (o->list == NULL || o->subscriber == NULL ||
	    (o->task != TASK_READ && o->task != TASK_UNSUBSCRIBE))
		return (false);
	return (!options_consume(o) ||
	    (strcmp(o->list, "-") == 0 ? fstat(STDIN_FILENO, &st) :
					 stat(o->list, &st)) == -1 ||
	    S_ISREG(st.st_mode) || S_ISDIR(st.st_mode));
}

static void
set_flag(void *flag)
{
	*(bool *)flag = true;
}

int
topic_list_load(const struct options *o, struct bk_buf *names)
{
	const struct options file_only = {.list = o->list};
	enum list_result got = LIST_TOPIC;
	struct topic_list *l = NULL;
	struct bk_loop *loop;
	struct bk_bytes name;
	bool ready, ok;
	int status;

	if (!must_load(o))
		return (0);
	if ((loop = bk_loop_new()) != NULL)
		l = topic_list_new(&file_only, names, loop, set_flag, &ready);
	ok = l != NULL && xbuf_reserve(names, 1) != NULL;
	while (ok && got != LIST_END && got != LIST_BAD) {
		ready = false;
		if ((got = topic_list_next(l, &name)) == LIST_WAIT)
			ok = bk_loop_run_until(loop, &ready, BK_FOREVER);
		else if (got == LIST_TOPIC) {
			xbuf_put_u16(names, (uint16_t)name.len);
			xbuf_put(names, name.data, name.len);
		}
	}
	if (!ok)
		bk_log(BK_LOG_ERROR, "%s: %s", o->list, strerror(errno));
	status = ok ? l->exit : EX_OSERR;
	topic_list_free(l);
	bk_loop_free(loop);
	return (status);
}
