/* ack_fd.c - reads acknowledged message ids from a file descriptor. */
#include "hub-sub/print/ack_fd.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "config/opt/opt.h"
#include "env/env.h"
#include "env/log_ratelimit.h"
#include "format/split/stdio_frame.h"
#include "hub-sub/subscribe/assignment.h"

#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>

#include <uthash.h>

#define BASE64 sodium_base64_VARIANT_ORIGINAL
#define DELAY_TEXT_MAX 64
#define LINE_MAX_BYTES \
	(sodium_base64_ENCODED_LEN(BK_TOPIC_MAX, BASE64) + DELAY_TEXT_MAX + 32)
/* After the consumer has stopped reading hub-sub's output, it may still write
 * the ids of its last messages to the --ack descriptor. hub-sub keeps reading
 * the descriptor for this long. */
#define DRAIN_TIMEOUT (30 * BK_MS)

/* The state that this file keeps for each topic. */
struct ack_topic {
	bool named; /* the table of topics by name refers to the topic */
	/* If the hub removed and recreated this topic, this is the old topic, whose
	 * messages may still await acknowledgement. Otherwise it is NULL. */
	struct topic *replaced;
};

struct topic_entry {
	struct topic *topic;
	UT_hash_handle hh;
	uint8_t name[]; /* topic name; a copy, since `topic` may be replaced */
};

struct ack_fd {
	int fd;
	struct bk_fd *watch;
	struct bk_splitter *splitter;
	struct topic_entry *known; /* hash table of topics by name */
	struct topic *only;        /* the topic, if hub-sub reads only one */
	size_t out;
	bool ended;
	struct bk_log_ratelimit bad;
	size_t topic_key; /* finds the struct ack_topic */
	ack_fd_conclude_cb *conclude;
	void (*changed)(void *arg);
	void *arg;
};

/* The functions below maintain the table of topics by name. */

static struct ack_topic *
state_of(const struct ack_fd *a, struct topic *t)
{
	return (topic_data(t, a->topic_key));
}

/* Drop the hash table's reference to the topic `t`, so that `t` can be
 * freed. */
static void
release(const struct ack_fd *a, struct topic *t)
{
	assert(state_of(a, t)->named);
	state_of(a, t)->replaced = NULL;
	state_of(a, t)->named = false;
	topic_unref(t, 1);
}

/* If the hub has removed and recreated the topic `t`, `replaced` lists the
 * structs of the old topics. Release each old topic that has no unacknowledged
 * messages. */
static void
release_replaced(const struct ack_fd *a, struct topic *t)
{
	struct topic *old;

	while ((old = state_of(a, t)->replaced) != NULL) {
		if (assignment_any(old)) {
			t = old;
			continue;
		}
		state_of(a, t)->replaced = state_of(a, old)->replaced;
		release(a, old);
	}
}

static void
add_topic(struct ack_fd *a, struct topic *t)
{
	const struct bk_bytes name = topic_name(t);
	unsigned before = HASH_COUNT(a->known);
	struct topic_entry *k;

	HASH_FIND(hh, a->known, name.data, name.len, k);
	if (k == NULL) {
		k = xcalloc(1, sizeof(*k) + name.len);
		memcpy(k->name, name.data, name.len);
		HASH_ADD_KEYPTR(hh, a->known, k->name, name.len, k);
	}
	/* Make `t` the table's topic for this name. k->topic is already set if
	 * the hub has removed and recreated the topic. Keep that old struct in
	 * `replaced`, because its messages may still await acknowledgement. */
	a->only =
	    before == 0 || (a->only != NULL && a->only == k->topic) ? t : NULL;
	state_of(a, t)->replaced = k->topic;
	k->topic = t;
	state_of(a, t)->named = true;
	topic_ref(t, 1);
	release_replaced(a, t);
}

void
ack_fd_expect(struct ack_fd *a, struct topic *t)
{
	if (!state_of(a, t)->named)
		add_topic(a, t);
	a->out++;
}

void
ack_fd_cancel(struct ack_fd *a)
{
	assert(a->out > 0);
	a->out--;
}

static struct topic *
find(const struct ack_fd *a, struct bk_bytes name)
{
	struct topic_entry *k;

	HASH_FIND(hh, a->known, name.data, name.len, k);
	return (k == NULL ? NULL : k->topic);
}

/* Remove a topic name from the hash table if none of its messages await
 * acknowledgement, including those from before the topic was recreated. Never
 * remove the table's first entry, which add_topic() needs to tell whether
 * hub-sub reads more than one topic. */
static void
remove_finished(struct ack_fd *a, struct bk_bytes name)
{
	struct topic_entry *k;

	HASH_FIND(hh, a->known, name.data, name.len, k);
	assert(k != NULL);
	release_replaced(a, k->topic);
	if (k == a->known || assignment_any(k->topic) ||
	    state_of(a, k->topic)->replaced != NULL)
		return;
	release(a, k->topic);
	HASH_DEL(a->known, k);
	free(k);
}

/* The functions below read and parse the consumer's acknowledgement lines. */

/* Return the topic that `rest`, the part of a line after the id, selects.
 * `rest` is empty, " TOPIC" or ":BASE64". Return NULL if there is no such
 * topic. */
static struct topic *
parse_topic(const struct ack_fd *a, struct bk_bytes rest)
{
	uint8_t name[BK_TOPIC_MAX];
	size_t len;

	if (rest.len == 0)
		return (a->only);
	if (rest.data[0] == ' ')
		return (
		    find(a, (struct bk_bytes){rest.data + 1, rest.len - 1}));
	if (sodium_base642bin(name, sizeof(name), (const char *)rest.data + 1,
		rest.len - 1, NULL, &len, NULL, BASE64) != 0)
		return (NULL);
	return (find(a, (struct bk_bytes){name, len}));
}

/* If a line begins with `prefix`, remove that and return true. */
static bool
strip(struct bk_bytes *line, const char *prefix)
{
	size_t len = strlen(prefix);

	if (line->len < len || memcmp(line->data, prefix, len) != 0)
		return (false);
	*line = (struct bk_bytes){line->data + len, line->len - len};
	return (true);
}

/* Remove a line's first word and the space after it, and copy the word. Return false if
 * there is no space, or the word is too long. */
static bool
strip_word(struct bk_bytes *line, char *word, size_t size)
{
	const uint8_t *space = memchr(line->data, ' ', line->len);
	size_t len;

	if (space == NULL || (len = (size_t)(space - line->data)) >= size)
		return (false);
	memcpy(word, line->data, len);
	word[len] = '\0';
	*line = (struct bk_bytes){space + 1, line->len - len - 1};
	return (true);
}

/* End the try of the message that a line names. Return false if the line is
 * malformed or the message is not awaiting acknowledgement. */
static bool
parse_line(struct ack_fd *a, struct bk_bytes line)
{
	struct topic *t;
	char text[24], delay[DELAY_TEXT_MAX];
	bool has_delay = strip(&line, "retry=");
	size_t len = 0;
	int64_t id;
	int status = 0;

	if (has_delay && !strip_word(&line, delay, sizeof(delay)))
		return (false);
	if (has_delay)
		status = EX_TEMPFAIL;
	else if (strip(&line, "retry "))
		status = EXIT_FAILURE;
	else if (strip(&line, "reject "))
		status = EX_DATAERR;
	while (len < line.len && line.data[len] != ' ' && line.data[len] != ':')
		len++;
	if (len == 0 || len >= sizeof(text))
		return (false);
	(void)snprintf(text, sizeof(text), "%.*s", (int)len,
	    (const char *)line.data);
	if (bk_parse_int(text, 1, INT64_MAX, &id) == -1)
		return (false);
	t = parse_topic(a, (struct bk_bytes){line.data + len, line.len - len});
	while (t != NULL &&
	    !a->conclude(t, (uint64_t)id, status, has_delay ? delay : NULL))
		t = state_of(a, t)->replaced;
	if (t == NULL)
		return (false);
	a->out--;
	if (!assignment_any(t))
		remove_finished(a, topic_name(t));
	return (true);
}

static void
parse_lines(struct ack_fd *a)
{
	struct bk_split_entry cut;
	enum bk_status status;

	while ((status = bk_splitter_next(a->splitter, &cut)) == BK_OK)
		if (!parse_line(a, cut.payload))
			bk_log_ratelimited(&a->bad, bk_clock_now(),
			    BK_LOG_WARNING,
			    "descriptor %d: line %llu: '%.*s' is not the id "
			    "of a message that awaits acknowledgement; "
			    "ignoring this line of --ack input",
			    a->fd, (unsigned long long)cut.number,
			    (int)(cut.payload.len < 60 ? cut.payload.len : 60),
			    cut.payload.len > 0 ?
				(const char *)cut.payload.data :
				"");
	a->ended |= status != BK_ENOENTRY;
}

static void
read_some(struct ack_fd *a)
{
	size_t capacity;
	uint8_t *to = xnonnull(bk_splitter_reserve(a->splitter, &capacity));
	ssize_t n = read(a->fd, to, capacity);

	if (n == -1 && (errno == EINTR || errno == EAGAIN))
		return;
	if (n > 0)
		bk_splitter_commit(a->splitter, (size_t)n);
	else
		bk_splitter_eof(a->splitter);
	parse_lines(a);
	a->ended |= n <= 0;
	if (a->ended)
		bk_fd_want(a->watch, 0);
}

static void
on_readable(void *arg, int fd, int what)
{
	struct ack_fd *a = arg;

	(void)fd;
	(void)what;
	read_some(a);
	a->changed(a->arg);
}

void
ack_fd_drain(struct ack_fd *a)
{
	struct pollfd p = {.fd = a->fd, .events = POLLIN};
	int64_t now = bk_clock_now(), end = now + DRAIN_TIMEOUT;

	for (; a->out > 0 && !a->ended && now < end; now = bk_clock_now())
		if (poll(&p, 1, (int)((end - now) / BK_MS)) == 1)
			read_some(a);
	/* Stop watching the descriptor. The event loop may still consider it
	 * readable although the reads above have emptied it, and another read
	 * could then block. */
	bk_fd_want(a->watch, 0);
}

struct ack_fd *
ack_fd_new(struct session *s, struct bk_loop *loop, int fd,
    ack_fd_conclude_cb *conclude, void (*changed)(void *arg), void *arg)
{
	const struct bk_framing_spec lines = {.how = BK_FRAME_DELIM,
	    .delim = "\n",
	    .delim_len = 1,
	    .max = LINE_MAX_BYTES};
	struct ack_fd *a = xcalloc(1, sizeof(*a));

	a->fd = fd;
	a->topic_key = session_reserve_topic_data(s, sizeof(struct ack_topic));
	a->conclude = conclude;
	a->changed = changed;
	a->arg = arg;
	a->splitter = xnonnull(bk_splitter_new(&lines));
	a->watch = bk_fd_new(loop, fd, BK_READABLE, on_readable, a);
	if (a->watch == NULL) {
		bk_splitter_free(a->splitter);
		free(a);
		return (NULL);
	}
	return (a);
}

void
ack_fd_free(struct ack_fd *a)
{
	struct topic_entry *k, *next;

	if (a == NULL)
		return;
	HASH_ITER(hh, a->known, k, next) {
		HASH_DEL(a->known, k);
		free(k);
	}
	bk_fd_free(a->watch);
	bk_splitter_free(a->splitter);
	free(a);
}

size_t
ack_fd_pending(const struct ack_fd *a)
{
	return (a->out);
}

bool
ack_fd_ended(const struct ack_fd *a)
{
	return (a->ended);
}
