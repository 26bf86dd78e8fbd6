/*
 * kv.c - a key-value server whose only storage is a replicated log.
 *
 *	cc -o kv kv.c $(pkg-config --cflags --libs bk)
 *	./kv LOG SOCKET [SETTINGS] &
 *	socat - UNIX-CONNECT:SOCKET,type=5
 *
 * Of the servers that share a log, one is the primary. The others are hot
 * standbys: they follow the log, and one takes over when the primary has died.
 * Each request and each response is a packet with one line:
 *
 *	set KEY VALUE, del KEY	"ok", once the update is durable
 *	get KEY			"ok [VALUE]", or "stale [VALUE]" from a standby
 *	promote			"ok", once this server has deposed the primary
 *
 * After the response "error TEXT", an update may or may not be stored. The
 * primary logs every request, and responds when that entry is durable. A deposed
 * primary cannot write to the log, so it acknowledges neither updates nor reads.
 */
#define _GNU_SOURCE 1
#include <bk.h>
#include <err.h>
#include <poll.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#define LINE 1024        /* The size limit of a packet. */
#define KEY 4            /* The offset of the key in a request. */
#define SNAPSHOT_GAP 500 /* The least number of entries between snapshots. */

enum { CLIENTS = 64, LISTENER = CLIENTS, LOG }; /* Indexes of `fds`. */

static struct pollfd fds[LOG + 1];
static struct response {
	char line[LINE]; /* Empty unless the response is waiting to be sent. */
	uint64_t ticket; /* The entry that must be durable first, or 0. */
} responses[CLIENTS];

static const char *log_name, *settings;
static struct bk_connection *cluster;
static struct bk_appender *appender; /* NULL on a standby. */
static struct bk_stream *stream;
static struct bk_position next = {-1, 0}; /* The first entry not yet applied. */
static void *table; /* A tree with the latest "set" request of each key. */
static uint64_t last_ticket, snapshot_due = SNAPSHOT_GAP;

static void
check(int result)
{
	if (result != BK_OK)
		errx(result, "%s", bk_error());
}

static int
is_valid(const char *line)
{
	if (strncmp(line, "set ", KEY) == 0)
		return (strchr(line + KEY, ' ') != NULL);
	return (!strncmp(line, "get ", KEY) || !strncmp(line, "del ", KEY));
}

static int
compare_keys(const void *left, const void *right)
{
	const char *a = (const char *)left + KEY,
		   *b = (const char *)right + KEY;
	size_t m = strcspn(a, " "), n = strcspn(b, " ");

	return (m != n ? (m > n) - (m < n) : memcmp(a, b, n));
}

/* Apply a request to the table. For "get", return a space and the value. */
static const char *
apply(const char *request)
{
	char **found = tfind(request, &table, compare_keys);
	char *old = found != NULL ? *found : NULL, *copy;

	if (request[0] == 'g')
		return (old != NULL ? strchr(old + KEY, ' ') : "");
	tdelete(request, &table, compare_keys);
	free(old);
	if (request[0] == 's' &&
	    (!(copy = strdup(request)) || !tsearch(copy, &table, compare_keys)))
		errx(1, "out of memory");
	return ("");
}

/* Apply entries until the stream ends or, with BK_FOLLOW, would have to wait. */
static int
replay(unsigned flags)
{
	const struct bk_item *item;
	int result = BK_OK;

	if (stream == NULL)
		result = bk_read_log(cluster, log_name,
		    next.ledger < 0 ? NULL : &next, flags, NULL, &stream);
	while (result == BK_OK &&
	    (result = bk_read(stream, flags ? 0 : -1, &item)) == BK_OK) {
		if (!is_valid(item->data))
			errx(1, "%s: an entry is not a request", log_name);
		apply(item->data);
		next = item->position;
		next.entry++;
	}
	if (result == BK_AGAIN)
		return (bk_stream_fd(stream, &fds[LOG].fd));
	bk_stream_close(stream);
	stream = NULL;
	fds[LOG].fd = -1;
	if (result != BK_TRUNCATED)
		return (result);
	/* The rest of the log contains a whole snapshot, so start again. */
	tdestroy(table, free);
	table = NULL;
	next.ledger = -1;
	return (replay(flags));
}

/* Become the primary: fence the previous one, and apply its last entries. */
static int
take_over(unsigned flags)
{
	int result =
	    bk_write_log(cluster, log_name, flags, settings, &appender);

	if (result != BK_OK)
		return (result);
	bk_stream_close(stream);
	stream = NULL;
	/* Only the new ledger is open, and it has no entry to confirm. */
	if ((result = replay(0)) != BK_END && result != BK_UNCONFIRMED)
		check(result);
	check(bk_appender_fd(appender, &fds[LOG].fd));
	warnx("this server is the primary");
	return (BK_OK);
}

/* Follow the log, and check once a second whether the primary has died. */
static int
stand_by(void)
{
	static time_t checked;
	int result;

	replay(BK_FOLLOW); /* After a failure, the next call starts again. */
	if (checked == time(NULL))
		return (BK_OK);
	result = take_over(0);
	checked = time(NULL);
	if (result == BK_BUSY || result == BK_FENCED)
		return (BK_OK); /* Another server is the primary. */
	return (result == BK_UNAVAILABLE ? BK_OK : result);
}

static uint64_t
submit(const char *request)
{
	check(bk_submit(appender, request, strlen(request), -1, &last_ticket));
	return (last_ticket);
}

static void
submit_node(const void *node, VISIT visit, int depth)
{
	(void)depth;
	if (visit == postorder || visit == leaf)
		submit(*(char *const *)node);
}

/* Write the whole table to the log, which makes all older entries obsolete. */
static void
snapshot(void)
{
	uint64_t previous = last_ticket;
	struct bk_position start;

	twalk(table, submit_node);
	snapshot_due = last_ticket + (last_ticket - previous) + SNAPSHOT_GAP;
	check(bk_wait(appender, last_ticket, -1, NULL));
	check(bk_wait(appender, previous, -1, &start));
	if (bk_truncate_log(cluster, log_name, &start) != BK_OK)
		warnx("%s", bk_error());
}

static void
execute(const char *request, struct response *response)
{
	const char *word = "error ", *text = "";

	if (strcmp(request, "promote") == 0) {
		if (appender != NULL || take_over(BK_FENCE) == BK_OK)
			word = "ok";
		else
			text = bk_error();
	} else if (!is_valid(request)) {
		text = "invalid request";
	} else if (appender == NULL && request[0] != 'g') {
		text = "this server is a standby";
	} else {
		word = appender != NULL ? "ok" : "stale";
		response->ticket = appender != NULL ? submit(request) : 0;
		text = apply(request);
	}
	snprintf(response->line, LINE, "%s%.1016s\n", word, text);
}

/* Send a response as soon as the outcome of its entry is known. */
static void
respond(struct pollfd *client, struct response *response)
{
	char *line = response->line;
	int result = BK_OK;

	if (response->ticket != 0)
		result = bk_wait(appender, response->ticket, 0, NULL);
	client->events = result == BK_AGAIN ? 0 : POLLIN;
	if (result == BK_AGAIN)
		return;
	if (result != BK_OK)
		snprintf(line, LINE, "error %.1016s\n", bk_error());
	if (send(client->fd, line, strlen(line), MSG_NOSIGNAL | MSG_DONTWAIT) <
	    0)
		shutdown(client->fd, SHUT_RDWR);
	line[0] = '\0';
}

/* Execute a client's next request, or close its connection at the end. */
static void
receive(struct pollfd *client, struct response *response)
{
	char request[LINE + 1] = "";
	ssize_t size = recv(client->fd, request, LINE, 0);

	*response = (struct response){0};
	if (size <= 0) {
		close(client->fd);
		*client = (struct pollfd){.fd = -1, .events = POLLIN};
		return;
	}
	/* An oversized request becomes empty, and therefore invalid. */
	request[size < LINE - 8 ? strcspn(request, "\n") : 0] = '\0';
	execute(request, response);
}

/* Wait for the log or a client. New clients wait while no slot is free. */
static void
serve(void)
{
	int slot = 0;

	while (slot < CLIENTS && fds[slot].fd != -1)
		slot++;
	fds[LISTENER].events = slot < CLIENTS ? POLLIN : 0;
	if (poll(fds, LOG + 1, appender != NULL ? -1 : 200) <= 0)
		return;
	for (int i = 0; i < CLIENTS; i++)
		if (fds[i].revents != 0)
			receive(&fds[i], &responses[i]);
	if (fds[LISTENER].revents != 0)
		fds[slot].fd = accept(fds[LISTENER].fd, NULL, NULL);
}

int
main(int argc, char **argv)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	int fd = socket(AF_UNIX, SOCK_SEQPACKET, 0);

	if (argc < 3 || argc > 4 || strlen(argv[2]) >= sizeof(address.sun_path))
		errx(64, "usage: kv LOG SOCKET [SETTINGS]");
	log_name = argv[1];
	memcpy(address.sun_path, argv[2], strlen(argv[2]));
	/* Truncation deletes only whole ledgers, so keep them small. */
	settings = argc > 3 ? argv[3] : "roll-size 1M";
	if (bind(fd, (struct sockaddr *)&address, sizeof(address)) != 0 ||
	    listen(fd, CLIENTS) != 0)
		err(1, "%s", argv[2]);
	for (int i = 0; i <= LOG; i++)
		fds[i] = (struct pollfd){i == LISTENER ? fd : -1, POLLIN, 0};
	check(bk_connect(NULL, &cluster));
	for (;; serve()) {
		int result = appender ? bk_durable(appender, NULL) : stand_by();

		for (int i = 0; i < CLIENTS; i++)
			if (responses[i].line[0] != '\0')
				respond(&fds[i], &responses[i]);
		check(result); /* A primary that cannot write must exit. */
		if (last_ticket >= snapshot_due)
			snapshot();
	}
}
