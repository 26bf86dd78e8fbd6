/*
 * mixed_log.c - "mixed_log MEGABYTES" prints the synthetic log of a ticket service.
 *
 * The output is the same on every run. A request has a random id, up to three
 * application lines with times in milliseconds, and a line in the format of an access
 * log. One request in 150 fails with a stack trace. A few clients and events are popular.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sysexits.h>
#include <time.h>

#define LENGTH(array) (sizeof(array) / sizeof(*(array)))
#define AT(array, n) ((array)[(n) % LENGTH(array)])
#define START_US INT64_C(1767225600000000) /* 2026-01-01T00:00:00Z */
#define SESSIONS 64

struct request {
	char id[33], iso_time[40], access_time[32];
	uint64_t client;
	unsigned user, event, thread;
	int failed;
};

static const char *const browsers[] = {
    "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/128.0.0.0 Safari/537.36",
    "Mozilla/5.0 (iPad; CPU OS 17_5 like Mac OS X) AppleWebKit/605.1.15 (KHTML, like Gecko) Version/17.5 Mobile/15E148 Safari/604.1",
    "Mozilla/5.0 (Windows NT 10.0; Win64; x64; rv:128.0) Gecko/20100101 Firefox/128.0",
    "Mozilla/5.0 (Linux; Android 13; Pixel 7) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/127.0.0.0 Mobile Safari/537.36",
    "tickets-android/3.9.1 okhttp/4.11.0",
    "tickets-ios/3.8.4 CFNetwork/1496.0.7 Darwin/23.5.0",
    "Wget/1.21.3",
    "Java-http-client/21.0.4",
};
static const char *const genres[] = {"opera", "jazz", "football", "ballet",
    "comedy", "circus", "tennis", "cinema", "museum", "rock", "lecture",
    "hockey", "musical", "festival", "choir", "rugby", "poetry", "zoo"};
static const char *const modules[] = {"basket", "venue", "booking", "billing",
    "listing", "login", "seating", "mail"};
static const char *const roles[] = {"Manager", "Endpoint", "Store", "Proxy",
    "Interceptor", "Converter", "Checker"};
static const char *const verbs[] = {"run", "fetch", "dispatch", "intercept",
    "submit", "update", "accept", "find", "process"};
static const char *const exceptions[] = {
    "java.net.ConnectException: Connection refused",
    "java.util.concurrent.TimeoutException: no response from the bank within 20000 ms",
    "java.lang.IllegalArgumentException: the seat is already taken",
    "java.lang.NullPointerException: the booking has no venue",
};

static uint64_t
scramble(uint64_t x)
{
	for (int i = 0; i < 3; i++)
		x = (x ^ (x >> 32)) * UINT64_C(0xd6e8feb86659fd93);
	return (x ^ (x >> 32));
}

static uint64_t
draw(void)
{
	static uint64_t counter;

	return (scramble(++counter));
}

static unsigned
uniform(unsigned limit)
{
	return ((unsigned)(draw() % limit));
}

/* Return a number below `limit`. Small numbers are far more likely. */
static unsigned
popular(unsigned limit)
{
	for (int i = 0; i < 3; i++)
		limit = uniform(limit) + 1;
	return (limit - 1);
}

static void
begin_request(struct request *r, int64_t us)
{
	static unsigned sessions[SESSIONS];
	unsigned *session = &sessions[uniform(SESSIONS)];
	time_t seconds = (time_t)(us / 1000000);
	uint64_t id = draw();
	struct tm tm;
	size_t n;

	if (*session == 0 || uniform(8) == 0)
		*session = 1 + popular(2000000);
	r->client = scramble(~(uint64_t)*session);
	r->user = (unsigned)(1000000 + r->client % 9000000);
	r->event = 100000 + popular(400000);
	r->thread = 1 + uniform(48);
	r->failed = uniform(150) == 0;
	(void)snprintf(r->id, sizeof(r->id), "%016" PRIx64 "%016" PRIx64, id,
	    draw());
	(void)gmtime_r(&seconds, &tm);
	n = strftime(r->iso_time, sizeof(r->iso_time), "%FT%T", &tm);
	(void)snprintf(r->iso_time + n, sizeof(r->iso_time) - n, ".%03dZ",
	    (int)(us / 1000 % 1000));
	(void)strftime(r->access_time, sizeof(r->access_time),
	    "%d/%b/%Y:%T +0000", &tm);
}

/* The functions below return the number of bytes that they have printed. */

static int
print_prefix(const struct request *r)
{
	return (printf("%s [web-pool-%u] request_id=%s ", r->iso_time,
	    r->thread, r->id));
}

static int
print_message(const struct request *r)
{
	unsigned amount = popular(900), percent = uniform(100);
	unsigned kind = uniform(25);

	if (kind < 9)
		return (printf(
		    "INFO o.e.t.listing.EventCache - cache %s for event %u in %u ms\n",
		    percent < 80 ? "hit" : "miss", r->event, amount / 20));
	if (kind < 15)
		return (printf(
		    "INFO o.e.t.login.TokenChecker - accepted the token of user=%u scope=[buy]\n",
		    r->user));
	if (kind < 21)
		return (printf(
		    "DEBUG o.e.t.seating.SeatStore - query on free_seats found %u rows in %u.%02u ms\n",
		    percent / 8, amount / 30, percent));
	if (kind < 23)
		return (printf(
		    "INFO o.e.t.basket.BasketManager - user=%u reserved event %u seats=%u\n",
		    r->user, r->event, 1 + percent / 30));
	if (kind < 24)
		return (printf("INFO o.e.t.booking.BookingManager - booking "
			       "%016" PRIx64 " confirmed, price=%u.%02u EUR\n",
		    draw(), amount + 8, percent));
	return (printf(
	    "WARN o.e.t.billing.BankProxy - timeout after %u ms, attempt %u\n",
	    1000 + 10 * amount, 1 + percent % 3));
}

/* Traces of different causes share their outer frames. */
static int
print_failure(void)
{
	unsigned cause = popular(40);
	int n = printf("ERROR o.e.t.web.Dispatcher - request failed\n%s\n",
	    AT(exceptions, cause));

	for (unsigned depth = 1; depth <= 12 + cause % 24; depth++) {
		uint64_t frame = scramble(depth + (depth < 6 ? cause << 8 : 0));
		const char *role = AT(roles, frame >> 8);

		n += printf(
		    "\tat org.example.tickets.%s.Basic%s.%s(Basic%s.java:%u)\n",
		    AT(modules, frame), role, AT(verbs, frame >> 16), role,
		    (unsigned)(15 + (frame >> 32) % 600));
	}
	return (n);
}

static int
print_path(const struct request *r)
{
	unsigned kind = uniform(20);

	if (kind < 9)
		return (printf("GET /api/v1/events/%u", r->event));
	if (kind < 13)
		return (printf("GET /find?genre=%s&page=%u",
		    genres[popular(LENGTH(genres))], kind - 8));
	if (kind < 17)
		return (printf("GET /assets/posters/%u-%u.jpg", r->event,
		    200 * (kind - 12)));
	return (printf("POST /api/v1/%s", modules[popular(LENGTH(modules))]));
}

static int
print_access(const struct request *r)
{
	unsigned size = 200 + popular(90000), ms = 2 + popular(1500);
	unsigned luck = uniform(25), address = (unsigned)(r->client >> 24);
	int status = luck < 22 ? 200 : luck < 24 ? 304 : 404;
	int n = printf("%u.%u.%u.%u - - [%s] \"", 11 + (address >> 24) % 210,
	    address >> 16 & 255, address >> 8 & 255, address & 255,
	    r->access_time);

	n += print_path(r);
	return (n +
	    printf(" HTTP/1.1\" %d %u \"https://tickets.example/%s\" \"%s\" "
		   "rt=%u.%03u request_id=%s\n",
		r->failed ? 500 : status, size, AT(genres, r->client >> 12),
		AT(browsers, r->client >> 56), ms / 1000, ms % 1000, r->id));
}

int
main(int argc, char **argv)
{
	int64_t left = argc == 2 ? strtoll(argv[1], NULL, 10) * 1000000 : 0;
	struct request r;

	if (left <= 0) {
		(void)fputs("usage: mixed_log MEGABYTES\n", stderr);
		return (EX_USAGE);
	}
	for (int64_t us = START_US; left > 0 && !ferror(stdout);
	     us += uniform(40000)) {
		begin_request(&r, us);
		for (unsigned n = uniform(4); n > 0; n--) {
			left -= print_prefix(&r);
			left -= print_message(&r);
		}
		if (r.failed) {
			left -= print_prefix(&r);
			left -= print_failure();
		}
		left -= print_access(&r);
	}
	return (fflush(stdout) == 0 && !ferror(stdout) ? EX_OK : EX_IOERR);
}
