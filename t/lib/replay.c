/* replay.c - send captured requests to a bookie and compare its responses. */
#include "t/lib/replay.h"
#include "t/lib/golden.h"
#include "wire/bookie/bookie_msg.h"

#include <err.h>
#include <errno.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define RESPONSE_TIMEOUT 30000 /* ms to wait for an expected event */
#define SILENCE 500            /* ms to wait when no data is expected */
#define PENDING_MAX 64

struct frame {
	uint8_t *bytes; /* including the length prefix */
	size_t len;
};

enum arrival { FRAME, CLOSED, NOTHING };

/* One parsed line of a capture. */
struct step {
	bool send;
	int bookie, conn;
	const char *text; /* the text after ">" or "<" */
	size_t len;       /* length of text up to the first space */
};

struct run {
	struct replay *replay;
	char **lines; /* the lines of the current case */
	struct frame pending[PENDING_MAX];
	int pending_conn[PENDING_MAX];
	size_t npending;
	struct bk_buf verdict;
};

void
replay_init(struct replay *r, const struct bookie_process *bookies,
    char **whole)
{
	r->bookies = bookies;
	r->whole = whole;
	memset(r->conns, 0xff, sizeof(r->conns));
}

void
replay_close_all(struct replay *r)
{
	int *fd = &r->conns[0][0];

	for (; fd < &r->conns[0][0] + REPLAY_BOOKIES * REPLAY_CONNS; fd++) {
		if (*fd != -1)
			(void)close(*fd);
		*fd = -1;
	}
}

static bool
parse_step(const char *line, struct step *s)
{
	int used = 0;

	s->bookie = s->conn = 1;
	if (sscanf(line, "b%dc%d%n", &s->bookie, &s->conn, &used) == 2)
		line += used;
	if ((line[0] != '>' && line[0] != '<') || line[1] != ' ')
		return (false);
	if (s->bookie < 1 || s->bookie > REPLAY_BOOKIES || s->conn < 1 ||
	    s->conn > REPLAY_CONNS)
		errx(1, "bookie or connection number out of range: %.40s",
		    line);
	s->send = line[0] == '>';
	s->text = line + 2;
	s->len = strcspn(s->text, " ");
	return (true);
}

static int *
connection(struct replay *r, const struct step *s)
{
	int *fd = &r->conns[s->bookie - 1][s->conn - 1];

	if (*fd == -1)
		*fd = bookie_process_dial(&r->bookies[s->bookie - 1]);
	return (fd);
}

/* Rebuild a frame that the capture truncated. Use the full copy in r->whole if
 * there is one, and otherwise pad with zeros. */
static uint8_t *
completed(const struct replay *r, const char *prefix, size_t total, size_t *len)
{
	uint8_t *bytes, *all;
	char **line = r->whole;

	for (; line != NULL && *line != NULL; line++)
		if (strncmp(*line, prefix, strlen(prefix)) == 0)
			return (golden_bytes(strchr(*line, ' ') + 1, len));
	bytes = golden_bytes(prefix, len);
	if (*len > total || (all = calloc(1, total)) == NULL)
		err(1, "a frame of %zu bytes", total);
	memcpy(all, bytes, *len);
	free(bytes);
	*len = total;
	return (all);
}

/* Decode a step's bytes. If the capture truncated them, set *total to the
 * original length, and otherwise to 0. */
static uint8_t *
step_bytes(const struct replay *r, const struct step *s, size_t *len,
    size_t *total)
{
	char *hex = strndup(s->text, s->len), *cut = strstr(hex, "..(");
	uint8_t *bytes;

	*total = 0;
	if (cut != NULL) {
		*cut = '\0';
		*total = (size_t)strtoul(cut + 3, NULL, 10);
	}
	if (cut != NULL && s->send)
		bytes = completed(r, hex, *total, len);
	else
		bytes = golden_bytes(hex, len);
	free(hex);
	return (bytes);
}

static void
send_step(struct run *run, const struct step *s)
{
	size_t len, total, done = 0;
	uint8_t *bytes = step_bytes(run->replay, s, &len, &total);
	int fd = *connection(run->replay, s);
	ssize_t n;

	while (done < len) {
		n = send(fd, bytes + done, len - done, MSG_NOSIGNAL);
		if (n == -1 && errno == EINTR)
			continue;
		if (n == -1)
			/* Ignore the error here. The next step that expects a
			 * response will fail. */
			break;
		done += (size_t)n;
	}
	free(bytes);
}

static enum arrival
receive(int fd, uint8_t *p, size_t len, int timeout_ms)
{
	struct pollfd poller = {.fd = fd, .events = POLLIN};
	ssize_t n;

	while (len > 0) {
		if (poll(&poller, 1, timeout_ms) == 0)
			return (NOTHING);
		n = recv(fd, p, len, 0);
		if (n == -1 && errno == EINTR)
			continue;
		if (n <= 0)
			return (CLOSED);
		p += n;
		len -= (size_t)n;
	}
	return (FRAME);
}

static enum arrival
receive_frame(int fd, struct frame *f, int timeout_ms)
{
	uint8_t head[4];
	enum arrival a = receive(fd, head, sizeof(head), timeout_ms);

	if (a != FRAME)
		return (a);
	f->len = (size_t)bk_be32_get(head) + 4;
	f->bytes = malloc(f->len);
	if (f->bytes == NULL)
		err(1, "a frame of %zu bytes", f->len);
	memcpy(f->bytes, head, 4);
	a = receive(fd, f->bytes + 4, f->len - 4, RESPONSE_TIMEOUT);
	if (a != FRAME)
		free(f->bytes);
	return (a);
}

/*
 * Re-encode a response into `out`, with fixed values for the fields that vary
 * between bookies. Return false if the response cannot be decoded.
 */
static bool
normalize(const uint8_t *frame, size_t len, struct bk_buf *out)
{
	struct bk_response resp;

	if (len < 4 || bk_response_decode(frame + 4, len - 4, &resp) != BK_OK)
		return (false);
	resp.lac_time_ms = 0;
	resp.total_space = resp.free_space = 1;
	return (bk_response_encode(&resp, out) == 0);
}

static bool
same_normalized(const struct frame *f, const uint8_t *want, size_t len)
{
	struct bk_buf a, b;
	bool same;

	bk_buf_init(&a);
	bk_buf_init(&b);
	same = normalize(f->bytes, f->len, &a) && normalize(want, len, &b) &&
	    bk_buf_len(&a) == bk_buf_len(&b) &&
	    memcmp(bk_buf_head(&a), bk_buf_head(&b), bk_buf_len(&a)) == 0;
	bk_buf_fini(&a);
	bk_buf_fini(&b);
	return (same);
}

/*
 * Return whether the frame has `total` bytes and starts with `want`, either as
 * received or after normalize().
 */
static bool
same_prefix(const struct frame *f, const uint8_t *want, size_t len,
    size_t total)
{
	struct bk_buf a;
	bool same;

	bk_buf_init(&a);
	same = (f->len == total && memcmp(f->bytes, want, len) == 0) ||
	    (normalize(f->bytes, f->len, &a) && bk_buf_len(&a) == total &&
		memcmp(bk_buf_head(&a), want, len) == 0);
	bk_buf_fini(&a);
	return (same);
}

static bool
matches_step(const struct replay *r, const struct frame *f,
    const struct step *s)
{
	size_t len, total;
	uint8_t *want = step_bytes(r, s, &len, &total);
	bool same;

	if (total != 0)
		same = same_prefix(f, want, len, total);
	else
		same = (f->len == len && memcmp(f->bytes, want, len) == 0) ||
		    same_normalized(f, want, len);
	free(want);
	return (same);
}

static bool
is_frame_step(const struct step *s)
{
	return (!s->send && strncmp(s->text, "closed", 6) != 0 &&
	    strncmp(s->text, "nothing", 7) != 0);
}

/*
 * Return whether `f` is the response that step `s` waits for. That is so if it
 * has the expected nonzero transaction id, even if its contents differ, or if
 * it has the expected contents.
 */
static bool
answers_step(const struct replay *r, const struct frame *f,
    const struct step *s)
{
	struct bk_response got, expected;
	size_t len, total;
	uint8_t *want = step_bytes(r, s, &len, &total);
	bool same = total == 0 && len >= 4 &&
	    bk_response_decode(f->bytes + 4, f->len - 4, &got) == BK_OK &&
	    bk_response_decode(want + 4, len - 4, &expected) == BK_OK &&
	    got.txn_id != 0 && got.txn_id == expected.txn_id;

	free(want);
	return (same || matches_step(r, f, s));
}

/* Return whether a later step on the same connection expects this frame. */
static bool
awaited_later(const struct run *run, char **from, const struct frame *f,
    const struct step *now)
{
	struct step s;

	for (; *from != NULL && **from != '#'; from++)
		if (parse_step(*from, &s) && is_frame_step(&s) &&
		    s.bookie == now->bookie && s.conn == now->conn &&
		    answers_step(run->replay, f, &s))
			return (true);
	return (false);
}

static int
conn_number(const struct step *s)
{
	return (s->bookie * REPLAY_CONNS + s->conn);
}

/*
 * If the frame that step `s` expects has already arrived out of order, move it
 * to *f and return true.
 */
static bool
take_early(struct run *run, const struct step *s, struct frame *f)
{
	for (size_t i = 0; i < run->npending; i++) {
		if (run->pending_conn[i] != conn_number(s) ||
		    !answers_step(run->replay, &run->pending[i], s))
			continue;
		*f = run->pending[i];
		run->npending--;
		run->pending[i] = run->pending[run->npending];
		run->pending_conn[i] = run->pending_conn[run->npending];
		return (true);
	}
	return (false);
}

static void
keep(struct run *run, const struct step *s, struct frame f)
{
	if (run->npending == PENDING_MAX)
		errx(1, "more than %d frames arrived out of order",
		    PENDING_MAX);
	run->pending_conn[run->npending] = conn_number(s);
	run->pending[run->npending++] = f;
}

static void
add_verdict(struct run *run, const char *word)
{
	(void)bk_buf_printf(&run->verdict, "%s%s",
	    bk_buf_len(&run->verdict) > 0 ? " " : "", word);
}

/* The maximum number of bytes of an unexpected frame that are printed in the
 * result of a case. */
#define SHOWN 400

/*
 * Append a frame in hex to the verdict, the text that reports the result of the
 * current case. Fields that vary between bookies get fixed values.
 */
static void
add_frame_verdict(struct run *run, const struct frame *f)
{
	const uint8_t *bytes = f->bytes;
	size_t len = f->len;
	struct bk_buf normalized;

	bk_buf_init(&normalized);
	if (normalize(f->bytes, f->len, &normalized)) {
		bytes = bk_buf_head(&normalized);
		len = bk_buf_len(&normalized);
	}
	add_verdict(run, "");
	for (size_t i = 0; i < len && i < SHOWN; i++)
		(void)bk_buf_printf(&run->verdict, "%02x", bytes[i]);
	if (len > SHOWN)
		(void)bk_buf_printf(&run->verdict, "..(%zu)", len);
	bk_buf_fini(&normalized);
}

static void
await_frame(struct run *run, char **next, const struct step *s)
{
	int fd = *connection(run->replay, s);
	struct frame f;
	enum arrival a;

	while (!take_early(run, s, &f)) {
		a = receive_frame(fd, &f, RESPONSE_TIMEOUT);
		if (a != FRAME) {
			add_verdict(run, a == CLOSED ? "closed" : "open");
			return;
		}
		if (answers_step(run->replay, &f, s) ||
		    !awaited_later(run, next, &f, s))
			break;
		keep(run, s, f);
	}
	if (matches_step(run->replay, &f, s))
		add_verdict(run, "=");
	else
		add_frame_verdict(run, &f);
	free(f.bytes);
}

/*
 * If `closed` is true, check that the bookie closes the connection. Otherwise
 * check that the connection stays open and nothing arrives.
 */
static void
await_state(struct run *run, const struct step *s, bool closed)
{
	int *fd = connection(run->replay, s);
	enum arrival a;
	struct frame f;

	a = receive_frame(*fd, &f, closed ? RESPONSE_TIMEOUT : SILENCE);
	if (a == FRAME) {
		add_frame_verdict(run, &f);
		free(f.bytes);
	} else if ((a == CLOSED) == closed) {
		add_verdict(run, "=");
	} else {
		add_verdict(run, a == CLOSED ? "closed" : "open");
	}
	if (a == CLOSED) {
		(void)close(*fd);
		*fd = -1;
	}
}

static void
do_step(struct run *run, char **next, const struct step *s)
{
	if (s->send)
		send_step(run, s);
	else if (is_frame_step(s))
		await_frame(run, next, s);
	else
		await_state(run, s, strncmp(s->text, "closed", 6) == 0);
}

/* Close a connection on a line "bXcY closed by ..." or "bXcY reset by ...". */
static void
end_connection(struct replay *r, const char *line)
{
	int b, c, *fd;

	if (sscanf(line, "b%dc%d", &b, &c) != 2 ||
	    (strstr(line, " closed by ") == NULL &&
		strstr(line, " reset by ") == NULL))
		return;
	fd = &r->conns[b - 1][c - 1];
	if (*fd != -1)
		(void)close(*fd);
	*fd = -1;
}

char **
replay_case(struct replay *r, char **lines, char **verdict)
{
	struct run run = {.replay = r, .lines = lines};
	struct step s;

	bk_buf_init(&run.verdict);
	for (; *lines != NULL && **lines != '#'; lines++) {
		if (parse_step(*lines, &s))
			do_step(&run, lines + 1, &s);
		else
			end_connection(r, *lines);
	}
	while (run.npending > 0)
		free(run.pending[--run.npending].bytes);
	(void)bk_buf_put_u8(&run.verdict, '\0');
	*verdict = strdup((const char *)bk_buf_head(&run.verdict));
	bk_buf_fini(&run.verdict);
	return (lines);
}
