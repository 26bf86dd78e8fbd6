/* dead_letter.c - builds and publishes dead letters. */
#include "client/worker/dead_letter.h"

#include "client/hub/hub_consumer.h"
#include "client/hub/hub_encrypt.h"
#include "client/hub/hub_patterns.h"
#include "client/worker/dead_report.h"
#include "client/worker/retry_rule.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* The most bytes that a move adds to the headers, if no value exceeds BK_TOPIC_MAX.
 * DEAD_RESTORE is always short. */
#define ORIGIN_MAX ((NKEYS - 1) * BK_TOPIC_MAX + 512)
/* This header counts the lost ones. It is not in `keys`, so a requeued job keeps it. */
#define LOST_HEADERS "dead-lost-headers"
#define ID_DIGITS_MAX 18 /* any such number fits into an int64_t */
/* A dead letter is moved this often at once. It then waits before each move, for a time
 * that doubles from REST_FIRST to REST_MAX. */
#define PROMPT_MOVES 3
#define REST_FIRST BK_SECOND
#define REST_MAX (60 * BK_SECOND)

/* The headers that record where a dead letter came from and why, the topic to
 * which a consumer moved it, and the restore id that belongs to DEAD_ID. */
enum {
	DEAD_TOPIC,
	DEAD_ID,
	DEAD_SUBSCRIBER,
	DEAD_REASON,
	DEAD_STORED_IN,
	DEAD_RESTORE,
	NKEYS
};
static const char *const keys[NKEYS] = {"dead-topic", "dead-id",
    "dead-subscriber", "dead-reason", "dead-stored-in", "dead-restore"};

static size_t
key_index(struct bk_bytes key)
{
	size_t i = 0;

	while (i < NKEYS && !bk_bytes_equal(key, bk_text_bytes(keys[i])))
		i++;
	return (i);
}

/* Set *value to a message's first header named keys[i], or return false. */
static bool
find_header(const struct bk_hub_message *m, size_t i, struct bk_bytes *value)
{
	struct bk_bytes map = bk_hub_properties(m->header), key, found;
	struct bk_cursor c;

	bk_cursor_init(&c, map.data, map.len);
	while (bk_hub_map_next(&c, &key, &found))
		if (key_index(key) == i) {
			*value = found;
			return (true);
		}
	return (false);
}

/* Return true if `subscriber`, which may be NULL, retains the dead letters. */
static bool
is_keeper(const char *subscriber)
{
	return (subscriber != NULL &&
	    strcmp(subscriber, BK_DEAD_LETTER_SUBSCRIBER) == 0);
}

/* Return the value of the header keys[i], or no bytes if it is missing or too long. */
static struct bk_bytes
header_value(const struct bk_hub_message *m, size_t i, size_t max)
{
	struct bk_bytes value;

	return (find_header(m, i, &value) && value.len <= max ?
		value :
		(struct bk_bytes){NULL, 0});
}

/* Return 0 unless `text` consists of digits. */
static uint64_t
parse_id(struct bk_bytes text)
{
	uint64_t id = 0;

	for (size_t i = 0; i < text.len; i++) {
		if (text.data[i] < '0' || text.data[i] > '9')
			return (0);
		id = id * 10 + (uint64_t)(text.data[i] - '0');
	}
	return (id);
}

struct bk_dead_origin
bk_dead_letter_origin(const struct bk_hub_message *m)
{
	return ((struct bk_dead_origin){
	    .topic = header_value(m, DEAD_TOPIC, BK_TOPIC_MAX),
	    .subscriber = header_value(m, DEAD_SUBSCRIBER, BK_SUBSCRIBER_MAX),
	    .reason = header_value(m, DEAD_REASON, BK_HUB_HEADER_MAX),
	    .id = parse_id(header_value(m, DEAD_ID, ID_DIGITS_MAX)),
	});
}

uint64_t
bk_dead_letter_restore_id(const struct bk_hub_message *m)
{
	struct bk_dead_origin origin = bk_dead_letter_origin(m);
	uint64_t stated =
	    parse_id(header_value(m, DEAD_RESTORE, ID_DIGITS_MAX));

	if (bk_dead_origin_is_known(&origin))
		return (stated);
	if (bk_hub_header_key_id(m->header, 0) == 0)
		return (m->restore_id);
	/* A stored job may have been requeued with DEAD_RESTORE as an ordinary header. */
	return (bk_hub_header_first_restore_id(m->header, stated));
}

int
bk_dead_letter_strip(const struct bk_hub_message *m, struct bk_buf *header)
{
	struct bk_bytes properties = bk_hub_properties(m->header), key, value;
	struct bk_buf map = {0};
	struct bk_cursor c;
	int r = 0;

	bk_cursor_init(&c, properties.data, properties.len);
	while (r == 0 && bk_hub_map_next(&c, &key, &value))
		if (key_index(key) == NKEYS)
			r = bk_hub_map_put(&map, key, value);
	if (r == 0 && bk_buf_len(&map) > 0)
		r = bk_hub_header_put(header, bk_buf_content(&map));
	if (r == 0)
		r = bk_hub_header_put_first_id(header,
		    bk_dead_letter_origin(m).id);
	if (r == 0)
		r = bk_hub_header_put_first_restore_id(header,
		    bk_dead_letter_restore_id(m));
	if (r == 0)
		r = bk_hub_header_keep_first_id(header, m);
	bk_buf_fini(&map);
	return (r);
}

/* Set *topic to the topic to which a consumer last moved a dead letter, or return false.
 * In a stored letter, that header is out of date if it precedes DEAD_REASON. */
static bool
find_stored_in(const struct bk_hub_message *m, struct bk_bytes *topic)
{
	struct bk_bytes map = bk_hub_properties(m->header), key;
	bool after_reason = false;
	struct bk_cursor c;

	bk_cursor_init(&c, map.data, map.len);
	while (bk_hub_map_next(&c, &key, topic)) {
		if (key_index(key) == DEAD_STORED_IN)
			return (after_reason);
		after_reason |= key_index(key) == DEAD_REASON;
	}
	return (false);
}

/* Return true if a dead letter is in a topic to which a consumer did not move it. Without
 * DEAD_STORED_IN, that is known only of its original topic. */
static bool
is_republished(struct bk_bytes source, const struct bk_hub_message *m)
{
	struct bk_bytes topic;

	if (find_stored_in(m, &topic))
		return (!bk_bytes_equal(topic, source));
	return (find_header(m, DEAD_TOPIC, &topic) &&
	    bk_bytes_equal(topic, source));
}

/* Return true if a pattern has brought a dead letter to a subscriber that sets
 * messages aside itself, and that is not the one which retains dead letters. */
static bool
is_stray(const struct bk_dead_letters *d, struct bk_bytes source,
    const struct bk_hub_message *m)
{
	struct bk_bytes unused;

	return (d->topic != NULL && d->npatterns > 0 &&
	    find_header(m, DEAD_REASON, &unused) &&
	    !is_republished(source, m) &&
	    bk_hub_patterns_count(d->patterns, d->npatterns, source) > 0 &&
	    !is_keeper(d->subscriber));
}

/* Return true if a message is a dead letter that a pattern has brought to a
 * subscriber that gets the original message too. A dead
 * letter that was published again is an ordinary message. */
static bool
is_echo(struct bk_dead_letters *d, struct bk_bytes source,
    const struct bk_hub_message *m)
{
	struct bk_bytes origin, unused;

	if (!is_stray(d, source, m) || !find_header(m, DEAD_TOPIC, &origin) ||
	    bk_hub_patterns_count(d->patterns, d->npatterns, origin) == 0)
		return (false);
	if (!find_stored_in(m, &unused))
		bk_log_ratelimited(&d->echoes, bk_clock_now(), BK_LOG_WARNING,
		    "%.*s: message %" PRIu64
		    ": skipped, because it is a dead letter "
		    "of topic %.*s; to run it again, publish it to that topic",
		    (int)source.len, (const char *)source.data, m->id,
		    (int)origin.len, (const char *)origin.data);
	return (true);
}

/* Return true if the subscriber "dead-letter" has received a dead letter of another
 * region. This region has processed the original message itself. The first such
 * message is logged. */
static bool
is_foreign(struct bk_dead_letters *d, struct bk_bytes source,
    const struct bk_hub_message *m)
{
	struct bk_bytes unused;

	if (m->header.len == 0 || !is_keeper(d->subscriber) ||
	    !bk_hub_is_remote(d->hub, m->region) ||
	    !find_header(m, DEAD_REASON, &unused))
		return (false);
	if (!d->foreign_reported)
		bk_log(BK_LOG_WARNING,
		    "%.*s: skipping the dead letters of other regions, such as %.*s; "
		    "run them again in the region in which they failed",
		    (int)source.len, (const char *)source.data,
		    (int)m->region.len, (const char *)m->region.data);
	d->foreign_reported = true;
	return (true);
}

bool
bk_dead_letter_is_omitted(struct bk_dead_letters *d, struct bk_bytes source,
    const struct bk_hub_message *m)
{
	return (is_echo(d, source, m) || is_foreign(d, source, m));
}

bool
bk_dead_letter_must_clear(const char *subscriber)
{
	return (subscriber != NULL && !is_keeper(subscriber));
}

/* Return true, with a warning, if a failed message is a dead letter that a pattern
 * has brought. Its topic keeps it, and publishing it again could cause a loop. */
static bool
stays(const struct bk_dead_letters *d, struct bk_bytes source,
    const struct bk_hub_message *m)
{
	if (!is_stray(d, source, m))
		return (false);
	bk_log(BK_LOG_WARNING,
	    "%.*s: message %" PRIu64 " did not succeed; it is a dead letter "
	    "already, and stays in its topic",
	    (int)source.len, (const char *)source.data, m->id);
	return (true);
}

bool
bk_dead_letter_allowed(struct bk_dead_letters *d, struct bk_bytes source)
{
	const char *dead = d->topic;

	if (dead == NULL)
		return (false);
	if (!bk_bytes_equal(source, bk_text_bytes(dead)))
		return (true);
	if (!d->loop_reported)
		bk_log(BK_LOG_WARNING,
		    "%s: failed messages from the dead-letter topic itself "
		    "are retried indefinitely; to avoid this, choose "
		    "a dead-letter topic that this process does not "
		    "consume",
		    dead);
	d->loop_reported = true;
	return (false);
}

int64_t
bk_dead_letter_rest(const struct bk_hub_message *m)
{
	uint32_t moves = bk_hub_header_moves(m->header);

	if (moves < PROMPT_MOVES)
		return (0);
	return (bk_retry_delay(REST_FIRST, REST_MAX, moves - PROMPT_MOVES + 1));
}

void
bk_dead_letter_log_rest(struct bk_dead_letters *d, struct bk_bytes source,
    uint64_t id, int64_t rest)
{
	bk_log_ratelimited(&d->rests, bk_clock_now(), BK_LOG_WARNING,
	    "%.*s: message %" PRIu64
	    " may be circling between dead-letter topics; "
	    "waiting %.1f s before moving it to %s",
	    (int)source.len, (const char *)source.data, id,
	    (double)rest / (double)BK_SECOND, d->topic);
}

/* Return true if a dead letter gets DEAD_STORED_IN, which only patterns need. */
static bool
needs_stored_in(const struct bk_dead_letters *d, const struct bk_hub_message *m,
    struct bk_bytes origin)
{
	struct bk_bytes unused;

	return (d->npatterns > 0 || find_header(m, DEAD_STORED_IN, &unused) ||
	    bk_bytes_equal(origin, bk_text_bytes(d->topic)));
}

/* Append the message's own properties to `map`, except for those that would make it
 * longer than `max`. These are counted in *lost. */
static int
put_properties(const struct bk_hub_message *m, size_t max, struct bk_buf *map,
    size_t *lost)
{
	struct bk_bytes properties = bk_hub_properties(m->header), key, value;
	struct bk_cursor c;

	bk_cursor_init(&c, properties.data, properties.len);
	while (bk_hub_map_next(&c, &key, &value)) {
		if (key_index(key) != NKEYS)
			continue;
		if (bk_buf_len(map) + key.len + value.len > max)
			(*lost)++;
		else if (bk_hub_map_put(map, key, value) == -1)
			return (-1);
	}
	return (0);
}

/* Append each of `keys` to `map` once. A message that was a dead letter before keeps its
 * origin, except for values that are longer than `max`. These are counted in *lost. */
static int
put_origin(const struct bk_dead_letters *d, const struct bk_dead_job *j,
    size_t max, struct bk_buf *map, size_t *lost)
{
	const struct bk_hub_message *m = j->message;
	struct bk_bytes value,
	    values[NKEYS] = {j->source, {NULL, 0},
		bk_text_bytes(d->subscriber != NULL ? d->subscriber : ""),
		bk_text_bytes(j->reason)};
	uint64_t restore_id = bk_dead_letter_restore_id(m);
	char id[24], restore[24];

	(void)snprintf(id, sizeof(id), "%" PRIu64,
	    bk_hub_header_key_id(m->header, m->id));
	values[DEAD_ID] = bk_text_bytes(id);
	(void)snprintf(restore, sizeof(restore), "%" PRIu64, restore_id);
	if (restore_id != 0)
		values[DEAD_RESTORE] = bk_text_bytes(restore);
	for (size_t i = 0; i <= DEAD_REASON; i++) {
		/* A letter that was published to its topic again may fail in another
		 * subscription, to which --requeue must then return it. */
		bool is_renewed = i == DEAD_SUBSCRIBER &&
		    bk_bytes_equal(values[DEAD_TOPIC], j->source);

		if (is_renewed || !find_header(m, i, &value))
			continue;
		if (value.len <= max)
			values[i] = value;
		else
			(*lost)++;
	}
	if (needs_stored_in(d, m, values[DEAD_TOPIC]))
		values[DEAD_STORED_IN] = bk_text_bytes(d->topic);
	for (size_t i = 0; i < NKEYS; i++)
		if (values[i].len > 0 &&
		    bk_hub_map_put(map, bk_text_bytes(keys[i]), values[i]) ==
			-1)
			return (-1);
	return (0);
}

/* Encode the header of a dead letter. With `must_fit`, it omits the properties that
 * might make it too large, and records their number. With --seal, the header also marks
 * the body as encrypted. */
static int
encode_header(struct bk_dead_move *move, const struct bk_dead_job *j,
    bool must_fit, struct bk_buf *header)
{
	const struct bk_dead_letters *d = move->letters;
	size_t *lost = &move->lost_headers;
	struct bk_buf map = {0};
	char count[24];
	int r;

	r = put_properties(j->message,
	    must_fit ? BK_HUB_HEADER_MAX - ORIGIN_MAX : SIZE_MAX, &map, lost);
	if (r == 0)
		r = put_origin(d, j, must_fit ? BK_TOPIC_MAX : SIZE_MAX, &map,
		    lost);
	(void)snprintf(count, sizeof(count), "%zu", *lost);
	if (r == 0 && *lost > 0)
		r = bk_hub_map_put(&map, bk_text_bytes(LOST_HEADERS),
		    bk_text_bytes(count));
	if (r == 0)
		r = bk_hub_header_put(header, bk_buf_content(&map));
	if (r == 0)
		r = bk_hub_header_put_moves(header,
		    bk_hub_header_moves(j->message->header) + 1);
	if (r == 0)
		r = bk_hub_header_keep_first_id(header, j->message);
	if (r == 0 && d->keyring != NULL)
		r = bk_hub_header_put_encrypted(header);
	bk_buf_fini(&map);
	return (r);
}

/* The functions below move a job. */

/* Return 0, or -1 with errno. */
static int
publish(struct bk_dead_move *move, const struct bk_dead_job *j)
{
	const struct bk_dead_letters *d = move->letters;
	struct bk_bytes topic = bk_text_bytes(d->topic);
	struct bk_bytes body = j->message->body, all;
	struct bk_buf header = {0};
	int r;

	r = encode_header(move, j, false, &header);
	if (r == 0 && bk_buf_len(&header) > BK_HUB_HEADER_MAX) {
		header.start = header.end = 0;
		r = encode_header(move, j, true, &header);
		assert(bk_buf_len(&header) <= BK_HUB_HEADER_MAX);
	}
	all = bk_buf_content(&header);
	if (r == 0 && d->keyring != NULL)
		r = bk_hub_encrypt(d->keyring, topic, all, &body);
	/* The subscription may have been removed since it was checked. */
	bk_hub_set_publish_flags(d->hub, BK_PUB_MUST_KEEP);
	if (r == 0)
		r = bk_hub_publish(d->hub, topic, body, all, move);
	bk_buf_fini(&header);
	return (r);
}

static void
fail(const struct bk_dead_move *move, enum bk_status status, const char *why)
{
	struct bk_dead_letters *d = move->letters;
	struct bk_dead_job j;

	d->ops->describe(move->job, &j);
	bk_log_ratelimited(&d->errors, bk_clock_now(), BK_LOG_ERROR,
	    "cannot publish to dead-letter topic %s: %s; message %" PRIu64
	    " from topic %.*s stays unacknowledged",
	    d->topic, why, j.message->id, (int)j.source.len,
	    (const char *)j.source.data);
	d->ops->failed(move->job, status);
}

/* Handle a request that the hub client has refused with `error`. */
static void
refused(const struct bk_dead_move *move, int error)
{
	if (error == EAGAIN)
		move->letters->ops->failed(move->job, BK_OK);
	else
		fail(move, error == EMSGSIZE ? BK_ETOOBIG : BK_ENOMEM,
		    strerror(error));
}

/* Handle a hub's refusal of a request that needs the right `right`. */
static void
rejected(const struct bk_dead_move *move, enum bk_status status,
    const char *right)
{
	char why[80];

	(void)snprintf(why, sizeof(why),
	    "permission denied: this client lacks the right '%s'", right);
	fail(move, status, status == BK_EACCESS ? why : bk_status_text(status));
}

void
bk_dead_letter_published(void *arg, void *tag, enum bk_status status,
    uint64_t id)
{
	const struct bk_dead_move *move = tag;
	struct bk_dead_letters *d = move->letters;
	struct bk_dead_job j;

	(void)arg;
	if (status != BK_OK) {
		rejected(move, status, "publish");
		return;
	}
	d->ops->describe(move->job, &j);
	d->moved++;
	bk_dead_report_move(move, &j, id);
	d->ops->done(move->job);
}

static void
publish_if_assigned(struct bk_dead_move *move)
{
	struct bk_dead_job j;

	if (!move->letters->ops->may_proceed(move->job))
		return;
	move->letters->ops->describe(move->job, &j);
	if (publish(move, &j) == -1)
		refused(move, errno);
}

static void
on_retained(void *arg, enum bk_status status,
    const struct bk_hub_response *response)
{
	struct bk_dead_move *move = arg;

	(void)response;
	move->lacks_keeper = false;
	if (status != BK_OK)
		rejected(move, status, "subscribe");
	else
		publish_if_assigned(move);
}

static void
on_checked(void *arg, enum bk_status status,
    const struct bk_hub_response *response)
{
	struct bk_dead_move *move = arg;
	const struct bk_dead_letters *d = move->letters;

	move->lacks_keeper =
	    status == BK_OK && response != NULL && response->not_kept;
	if (status == BK_OK && (!move->lacks_keeper || d->is_passed_on))
		publish_if_assigned(move);
	else if (status != BK_OK && status != BK_ENOENTRY)
		rejected(move, status, "publish");
	else if (bk_hub_retain(d->hub, bk_text_bytes(d->topic),
		     bk_text_bytes(BK_DEAD_LETTER_SUBSCRIBER), on_retained,
		     move) == -1)
		refused(move, errno);
}

/* The hub may discard the messages of a topic without a subscription, and an operator may
 * have deleted that. Every move therefore first makes sure that it exists. */
void
bk_dead_letter_move(struct bk_dead_letters *d, struct bk_dead_move *move,
    void *job)
{
	struct bk_dead_job j;

	*move = (struct bk_dead_move){.letters = d, .job = job};
	d->ops->describe(job, &j);
	if (stays(d, j.source, j.message))
		d->ops->done(job);
	else if (d->ops->may_proceed(job) &&
	    bk_hub_check_retained(d->hub, bk_text_bytes(d->topic),
		bk_text_bytes(BK_DEAD_LETTER_SUBSCRIBER), on_checked,
		move) == -1)
		refused(move, errno);
}
