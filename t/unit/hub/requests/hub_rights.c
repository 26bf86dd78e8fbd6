/*
 * hub_rights.c - sends every type of request to a real hub, from clients that
 * each have a single right. The frames and the results must be those that
 * t/lib/data/hub-rights.txt has recorded with a release.
 *
 * With the argument --record, the program prints the rows of that file instead.
 * The variable BUILD selects the build directory of the servers.
 */
#include "hub-relay/core/region_wire.h"
#include "hub-relay/region/link_reason.h"
#include "t/lib/golden.h"
#include "t/lib/hub_process.h"
#include "t/lib/tap.h"
#include "t/lib/test_dir.h"
#include "wire/hedwig/hedwig_consumer.h"
#include "wire/hedwig/hedwig_jobs.h"
#include "wire/hedwig/hedwig_match.h"
#include "wire/hedwig/hedwig_resume.h"

#include <arpa/inet.h>
#include <err.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define BOOKIES 3
#define REQUEST_TXN 1
#define BARRIER_TXN 2

/* The client with the rights peers[i] connects from 127.0.0.(i + 2). */
static const char *const peers[] = {"add", "read", "publish", "subscribe",
    "admin", "relay", "publish=other", "subscribe=other", "admin subscribe"};
#define NPEERS (sizeof(peers) / sizeof(*peers))

#define TYPE(name) [BK_HUB_REQ_##name] = #name
static const char *const names[BK_HUB_NTYPES] = {TYPE(PUBLISH), TYPE(SUBSCRIBE),
    TYPE(CONSUME), TYPE(UNSUBSCRIBE), TYPE(CLOSE), TYPE(START_DELIVERY),
    TYPE(STOP_DELIVERY), TYPE(OWNERS), TYPE(CHECK), TYPE(DELAYED), TYPE(CANCEL),
    TYPE(RESUME), TYPE(CREDIT), TYPE(HEARTBEAT), TYPE(MATCH), TYPE(OUTCOMES),
    TYPE(FLUSH), TYPE(TOPIC), TYPE(TOPICS), TYPE(SUBSCRIPTIONS),
    TYPE(SET_RETENTION), TYPE(DELETE), TYPE(REGIONS), TYPE(OLDEST),
    TYPE(BACKLOGS), TYPE(JOBS), TYPE(STEER), TYPE(REQUEUE), TYPE(PAUSE),
    TYPE(PAUSED), TYPE(LOST), TYPE(FOLLOW), TYPE(INTEREST), TYPE(CONFIRM)};

static struct bookie_process hub;
static int owner; /* a connection with all rights */

static void
must(int result)
{
	if (result == -1)
		err(1, "the test cannot continue");
}

/* Building requests. */

/* Append the encoded parameter of a request, if its type has one. */
static int
put_parameter(const struct bk_hub_request *r, struct bk_buf *out)
{
	const struct bk_hub_outcome done = {.id = 1, .kind = BK_OUTCOME_DONE};

	switch (r->type) {
	case BK_HUB_REQ_RESUME:
		return (bk_hub_resume_put(out, r->topic, 0));
	case BK_HUB_REQ_OUTCOMES:
		return (bk_hub_outcome_put(out, &done));
	case BK_HUB_REQ_JOBS:
	case BK_HUB_REQ_STEER:
	case BK_HUB_REQ_REQUEUE:
	case BK_HUB_REQ_PAUSE:
		return (bk_hub_jobs_query_put(
		    &(struct bk_hub_jobs_query){.subscriber = r->subscriber,
			.ids = bk_text_bytes("\1\177"),
			.within = {1, 127},
			.action = BK_STEER_SKIP,
			.key = 1,
			.pause_ms = r->type == BK_HUB_REQ_PAUSE ?
			    BK_HUB_PAUSE_FOREVER :
			    0},
		    out));
	case BK_HUB_REQ_MATCH:
		return (bk_hub_match_request_put(
		    &(struct bk_hub_match_request){.id = 1,
			.mode = BK_HUB_CREATE_OR_ATTACH,
			.subscriber = bk_text_bytes("matcher")},
		    out));
	case BK_HUB_REQ_FOLLOW:
	case BK_HUB_REQ_INTEREST:
	case BK_HUB_REQ_CONFIRM:
		region_msg_put(&(struct region_msg){.region =
							bk_text_bytes("far")},
		    out);
		return (0);
	default:
		return (0);
	}
}

/* Append a valid request for the topic and its subscriber "s". */
static void
put_request(enum bk_hub_type type, const char *topic, struct bk_buf *out)
{
	struct bk_hub_request r = {.type = type,
	    .txn_id = REQUEST_TXN,
	    .topic = bk_text_bytes(topic),
	    .subscriber = bk_text_bytes("s"),
	    .message.body = bk_text_bytes("m"),
	    .mode = BK_HUB_CREATE_OR_ATTACH,
	    .consumed = 1,
	    .omits_first = true,
	    .ack_serial = 7};
	struct bk_buf parameter = {0};

	must(put_parameter(&r, &parameter));
	if (type == BK_HUB_REQ_RESUME)
		r.resume = bk_buf_content(&parameter);
	else if (type == BK_HUB_REQ_MATCH)
		r.match = bk_buf_content(&parameter);
	else if (type == BK_HUB_REQ_OUTCOMES)
		r.outcomes = bk_buf_content(&parameter);
	else if (bk_buf_len(&parameter) > 0)
		r.relay = bk_buf_content(&parameter);
	r.keep.count = type == BK_HUB_REQ_SET_RETENTION ? 5 : 0;
	r.credit_bytes = type == BK_HUB_REQ_CREDIT ? 4096 : 0;
	r.credit_messages = 8;
	must(bk_hub_request_encode(&r, out));
	bk_buf_fini(&parameter);
}

/* Talking to the hub. */

/* Connect to the hub from the address 127.0.0.`host`. */
static int
dial_from(uint32_t host)
{
	struct sockaddr_in a = {.sin_family = AF_INET,
	    .sin_addr.s_addr = htonl(INADDR_LOOPBACK - 1 + host)};
	int fd = socket(AF_INET, SOCK_STREAM, 0);

	must(fd);
	must(bind(fd, (struct sockaddr *)&a, sizeof(a)));
	a.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	a.sin_port = htons((uint16_t)hub.port);
	must(connect(fd, (struct sockaddr *)&a, sizeof(a)));
	return (fd);
}

/* Send the frames, and free them. */
static void
send_frames(int fd, struct bk_buf *frames)
{
	if (send(fd, bk_buf_head(frames), bk_buf_len(frames), MSG_NOSIGNAL) !=
	    (ssize_t)bk_buf_len(frames))
		err(1, "cannot send a request");
	bk_buf_fini(frames);
}

/* Return the next frame, which is valid until the next call. */
static struct bk_hub_response
receive(int fd)
{
	static uint8_t payload[BK_HUB_FRAME_MAX];
	struct bk_hub_response r;
	uint32_t len;

	if (recv(fd, payload, 4, MSG_WAITALL) != 4 ||
	    (len = bk_be32_get(payload)) > sizeof(payload) ||
	    recv(fd, payload, len, MSG_WAITALL) != (ssize_t)len ||
	    bk_hub_response_decode(payload, len, &r) != BK_OK)
		errx(1, "the hub sent no valid response");
	return (r);
}

static struct bk_hub_response
call(enum bk_hub_type type, const char *topic)
{
	struct bk_buf frames = {0};

	put_request(type, topic, &frames);
	send_frames(owner, &frames);
	return (receive(owner));
}

/* Send the frames with all rights, and expect `n` frames that report no error. */
static void
exchange(struct bk_buf *frames, int n)
{
	send_frames(owner, frames);
	*frames = (struct bk_buf){0};
	while (n-- > 0)
		if (receive(owner).code != BK_HUB_OK)
			errx(1, "cannot prepare a topic");
}

/* Create a topic with a subscription and one unfinished job. */
static void
prepare(const char *topic)
{
	struct bk_hub_request r = {.type = BK_HUB_REQ_SUBSCRIBE,
	    .txn_id = REQUEST_TXN,
	    .topic = bk_text_bytes(topic),
	    .subscriber = bk_text_bytes("s"),
	    .sub_flags = BK_SUB_EXTENDED,
	    .role = BK_ROLE_INDIVIDUAL};
	const struct bk_hub_outcome failed = {.id = 1,
	    .kind = BK_OUTCOME_TRIED,
	    .tries = 1};
	struct bk_buf frames = {0}, list = {0};

	must(bk_hub_request_encode(&r, &frames));
	put_request(BK_HUB_REQ_PUBLISH, topic, &frames);
	exchange(&frames, 3); /* The delivery is the third frame. */
	must(bk_hub_outcome_put(&list, &failed));
	r.type = BK_HUB_REQ_OUTCOMES;
	r.outcomes = bk_buf_content(&list);
	must(bk_hub_request_encode(&r, &frames));
	r.type = BK_HUB_REQ_CLOSE;
	must(bk_hub_request_encode(&r, &frames));
	exchange(&frames, 2);
	bk_buf_fini(&list);
}

/* Append all that the hub reports about a topic. */
static void
put_state(const char *topic, struct bk_buf *out)
{
	struct bk_hub_response r = call(BK_HUB_REQ_TOPIC, topic);

	must(bk_buf_put(out, r.result.data, r.result.len));
}

/* Send a request, and append the code of its response. A FLUSH follows the request,
 * and its response shows that the hub has served a request that has none. */
static void
put_response(int fd, enum bk_hub_type type, const char *topic,
    struct bk_buf *row)
{
	bool optional = bk_hub_types[type].is_silent ||
	    type == BK_HUB_REQ_INTEREST || type == BK_HUB_REQ_CONFIRM;
	bool responded = false, flushed = false;
	struct bk_buf frames = {0};

	put_request(type, topic, &frames);
	must(
	    bk_hub_request_encode(&(struct bk_hub_request){.type =
							       BK_HUB_REQ_FLUSH,
				      .txn_id = BARRIER_TXN},
		&frames));
	send_frames(fd, &frames);
	while (!flushed || (!responded && !optional)) {
		struct bk_hub_response r = receive(fd);

		flushed |= r.txn_id == BARRIER_TXN;
		if (r.txn_id != REQUEST_TXN)
			continue;
		responded = true;
		must(bk_buf_printf(row, " %d%s", (int)r.code,
		    r.forbidden ? "!" : ""));
	}
	if (!responded)
		must(bk_buf_printf(row, " -"));
}

static void
put_result(enum bk_hub_type type, size_t peer, struct bk_buf *row)
{
	struct bk_buf before = {0}, after = {0};
	int fd = dial_from((uint32_t)peer + 2);
	char topic[32];

	(void)snprintf(topic, sizeof(topic), "t%d.%zu", (int)type, peer);
	prepare(topic);
	put_state(topic, &before);
	put_response(fd, type, topic, row);
	put_state(topic, &after);
	if (!bk_bytes_equal(bk_buf_content(&before), bk_buf_content(&after)))
		must(bk_buf_printf(row, "*"));
	(void)close(fd);
	bk_buf_fini(&before);
	bk_buf_fini(&after);
}

/* Append a type's row of the data file, as a string. */
static void
put_row(enum bk_hub_type type, struct bk_buf *row)
{
	struct bk_buf frame = {0};

	must(bk_buf_printf(row, "%s", names[type]));
	for (size_t i = 0; i < NPEERS; i++)
		put_result(type, i, row);
	must(bk_buf_printf(row, " "));
	put_request(type, "t", &frame);
	for (size_t i = 0; i < bk_buf_len(&frame); i++)
		must(bk_buf_printf(row, "%02x", bk_buf_head(&frame)[i]));
	must(bk_buf_put_u8(row, '\0'));
	bk_buf_fini(&frame);
}

static const char *
recorded_row(char **lines, const char *name)
{
	size_t len = strlen(name);

	for (; *lines != NULL; lines++)
		if (strncmp(*lines, name, len) == 0 && (*lines)[len] == ' ')
			return (*lines);
	return ("no row");
}

static void
start_hub(const char *dir)
{
	char path[PATH_MAX + sizeof("/peers")];
	const char *const options[] = {"--shards", "1", "--peers-file", path,
	    NULL};
	FILE *f;

	(void)snprintf(path, sizeof(path), "%s/peers", dir);
	if ((f = fopen(path, "w")) == NULL)
		err(1, "%s", path);
	for (size_t i = 0; i < NPEERS; i++)
		(void)fprintf(f, "127.0.0.%zu plain %s\n", i + 2, peers[i]);
	(void)fprintf(f, "127.0.0.1 plain\nb1 plain\nb2 plain\nb3 plain\n");
	must(fclose(f));
	bookie_process_init(&hub, dir, "hub");
	hub_process_start(&hub, options);
	owner = dial_from(1);
}

static void
test_region_key(void)
{
	tap_case(
	    "a peer cannot replicate for a region that the peers file lacks");
	ok(bk_bytes_equal(call(BK_HUB_REQ_FOLLOW, "t").text,
	       bk_text_bytes(LINK_OTHER_KEY)),
	    "the hub refuses the peer");
}

static struct bk_hub_response
ask(int fd, const struct bk_hub_request *r)
{
	struct bk_buf frames = {0};

	must(bk_hub_request_encode(r, &frames));
	send_frames(fd, &frames);
	return (receive(fd));
}

static void
test_resume_list(void)
{
	static const char *const topics[] = {"secret", "other"};
	struct bk_hub_request r = {.type = BK_HUB_REQ_SUBSCRIBE,
	    .txn_id = REQUEST_TXN,
	    .subscriber = bk_text_bytes("resumer"),
	    .mode = BK_HUB_CREATE_OR_ATTACH,
	    .sub_flags = BK_SUB_EXTENDED};
	struct bk_buf list = {0};
	int fd = dial_from(1), resumed = 0;

	tap_case("a list resumes no topic that the peers file does not allow");
	for (size_t i = 0; i < 2; i++) {
		r.topic = bk_text_bytes(topics[i]);
		is_int(ask(fd, &r).code, BK_HUB_OK, "subscribe to %s",
		    topics[i]);
		must(bk_hub_resume_put(&list, r.topic, 0));
	}
	(void)close(fd);
	fd = dial_from(9); /* This client has the right subscribe=other. */
	r.type = BK_HUB_REQ_RESUME;
	r.resume = bk_buf_content(&list);
	r.sub_flags |= BK_SUB_RESUME;
	/* The hub may not have noticed the end of the first connection yet. */
	for (int tries = 0; resumed == 0 && tries < 10000; tries++) {
		struct bk_bytes result = ask(fd, &r).result;

		for (size_t i = 0; i < result.len; i++)
			resumed += __builtin_popcount(result.data[i]);
	}
	is_int(resumed, 1, "only one subscription is resumed");
	(void)close(fd);
	bk_buf_fini(&list);
}

int
main(int argc, char **argv)
{
	bool records = argc > 1 && strcmp(argv[1], "--record") == 0;
	char **lines = golden_lines("hub-rights.txt");
	struct bookie_process bookies[BOOKIES];
	char dir[PATH_MAX];

	test_dir_make(dir, sizeof(dir));
	for (int i = 0; i < BOOKIES; i++) {
		char id[16];

		(void)snprintf(id, sizeof(id), "b%d", i + 1);
		bookie_process_init(&bookies[i], dir, id);
		bookie_process_start(&bookies[i]);
	}
	start_hub(dir);
	if (!records)
		tap_case(
		    "each type of request needs the same rights as in the release");
	for (unsigned type = 0; type < BK_HUB_NTYPES; type++) {
		struct bk_buf row = {0};

		if (names[type] == NULL)
			errx(1, "the request type %u has no name here", type);
		put_row((enum bk_hub_type)type, &row);
		if (records)
			(void)puts((const char *)bk_buf_head(&row));
		else
			is_str((const char *)bk_buf_head(&row),
			    recorded_row(lines, names[type]),
			    "%s has the recorded results and frame",
			    names[type]);
		bk_buf_fini(&row);
	}
	if (!records) {
		test_region_key();
		test_resume_list();
	}
	(void)close(owner);
	bookie_process_stop(&hub, SIGKILL);
	for (int i = 0; i < BOOKIES; i++)
		bookie_process_stop(&bookies[i], SIGKILL);
	test_dir_remove(dir);
	golden_free(lines);
	return (records ? 0 : tap_done());
}
