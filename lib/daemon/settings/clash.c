/* clash.c - compares the addresses, directories and ids that the configuration
 * gives to each daemon. */
#include "daemon/settings/clash.h"

#include "base/file/path.h"
#include "config/opt/config_table.h"
#include "loop/core/addr.h"
#include "meta/gate/gate_wire.h"

#include <netdb.h>
#include <stdio.h>
#include <string.h>

#define DAEMONS_MAX 64
#define RESERVATIONS_MAX 512

enum kind { BOUND, ADVERTISED, DIRECTORY, ID };

/* A value that a daemon needs for itself. */
struct reservation {
	const char *who;
	enum kind kind;
	const char *value;
	const struct bk_config_entry *entry; /* NULL for a default. */
};

struct reservations {
	const char *daemons[DAEMONS_MAX];
	size_t ndaemons;
	struct reservation all[RESERVATIONS_MAX];
	size_t n;
};

static const struct {
	const char *name;
	enum kind kind;
} exclusive[] = {{"listen", BOUND}, {"metrics", BOUND},
    {"advertise", ADVERTISED}, {"data", DIRECTORY}, {"journal", DIRECTORY},
    {"id", ID}};

static void
add_reservation(struct reservations *c, struct reservation reservation)
{
	if (c->n < RESERVATIONS_MAX)
		c->all[c->n++] = reservation;
}

/* Return the port on which a daemon listens by default, or NULL. */
static const char *
default_port(const char *who)
{
	const struct bk_config_entry *e = bk_config_next(who, "cluster", NULL);
	const char *at = strchr(who, '@');

	if (strcmp(who, "bk-gate") == 0)
		return (BK_GATE_PORT);
	if (e == NULL || strncmp(e->line.value, "local:", 6) == 0)
		return (NULL);
	if (strcmp(who, "hub-relay") == 0)
		return (BK_HUB_PORT);
	return (
	    at != NULL && bk_config_is_port(at + 1) ? at + 1 : BK_BOOKIE_PORT);
}

static void
add_daemon(struct reservations *c, const char *who)
{
	bool is_bookie = strncmp(who, "bk-bookied", strlen("bk-bookied")) == 0;
	const char *port = default_port(who);

	for (size_t i = 0; i < c->ndaemons; i++)
		if (strcmp(c->daemons[i], who) == 0)
			return;
	if (c->ndaemons == DAEMONS_MAX)
		return;
	c->daemons[c->ndaemons++] = who;
	for (size_t i = 0; i < sizeof(exclusive) / sizeof(*exclusive); i++) {
		const struct bk_config_entry *e = NULL;

		if (!is_bookie && exclusive[i].kind >= DIRECTORY)
			break;
		while ((e = bk_config_next(who, exclusive[i].name, e)) != NULL)
			add_reservation(c,
			    (struct reservation){who, exclusive[i].kind,
				e->line.value, e});
	}
	if (port != NULL && bk_config_next(who, "listen", NULL) == NULL)
		add_reservation(c,
		    (struct reservation){who, BOUND, port, NULL});
}

static bool
resolve_alike(const char *host_a, const char *host_b)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	struct addrinfo *as, *bs;
	bool found = false;

	if (getaddrinfo(host_a, NULL, &hints, &as) != 0)
		return (false);
	if (getaddrinfo(host_b, NULL, &hints, &bs) == 0) {
		for (const struct addrinfo *a = as; a != NULL; a = a->ai_next)
			for (const struct addrinfo *b = bs; b != NULL && !found;
			     b = b->ai_next)
				found = a->ai_addrlen == b->ai_addrlen &&
				    memcmp(a->ai_addr, b->ai_addr,
					a->ai_addrlen) == 0;
		freeaddrinfo(bs);
	}
	freeaddrinfo(as);
	return (found);
}

static const char *
setting_name(const struct reservation *c)
{
	return (c->entry != NULL ? c->entry->setting->name : "listen");
}

/* One daemon competes with itself only for its listen and metrics addresses. */
static bool
compete(const struct reservation *a, const struct reservation *b)
{
	return (a->kind == b->kind &&
	    (a->who != b->who ||
		(a->kind == BOUND &&
		    strcmp(setting_name(a), setting_name(b)) != 0)));
}

static bool
overlap(const struct reservation *a, const struct reservation *b)
{
	char host_a[256], host_b[256];
	uint16_t port_a, port_b;

	if (a->kind == DIRECTORY)
		return (bk_same_path(a->value, b->value));
	if (a->kind == ID || bk_addr_unix_path(a->value) != NULL)
		return (strcmp(a->value, b->value) == 0);
	return (bk_addr_split(a->value, host_a, sizeof(host_a), &port_a) == 0 &&
	    bk_addr_split(b->value, host_b, sizeof(host_b), &port_b) == 0 &&
	    port_a == port_b && port_a != 0 &&
	    (strcmp(host_a, host_b) == 0 || bk_addr_is_wildcard(host_a) ||
		bk_addr_is_wildcard(host_b) || resolve_alike(host_a, host_b)));
}

static void
report(const struct reservation *a, const struct reservation *b,
    enum bk_severity severity)
{
	const struct reservation *set = b->entry != NULL ? b : a;
	bool is_own = a->who == b->who;

	bk_log(severity,
	    "%s: %s and %s would both use %s; give each its own value, in lines "
	    "such as '%s.%s VALUE'",
	    set->entry != NULL ? set->entry->line.where : "default port",
	    is_own ? "listen" : a->who, is_own ? "metrics" : b->who, set->value,
	    set->who, setting_name(set));
}

int
bk_clashes_report(const char *who, enum bk_severity severity)
{
	static struct reservations c;
	int found = 0;

	c.n = c.ndaemons = 0;
	if (bk_config_has_bookie())
		add_daemon(&c, "bk-bookied");
	for (const struct bk_config_entry *e = bk_config_entries(); e != NULL;
	     e = e->next)
		if (strchr(e->scope, '@') != NULL ||
		    strcmp(e->scope, "bk-gate") == 0)
			add_daemon(&c, e->scope);
		else if (strcmp(e->scope, "hub-relay") == 0 ||
		    strcmp(e->setting->programs, "hub-relay") == 0)
			add_daemon(&c, "hub-relay");
	if (who != NULL)
		add_daemon(&c, who);
	for (const struct reservation *a = c.all; a < c.all + c.n; a++)
		for (const struct reservation *b = a + 1; b < c.all + c.n;
		     b++) {
			if (!compete(a, b) || !overlap(a, b) ||
			    (who != NULL && strcmp(a->who, who) != 0 &&
				strcmp(b->who, who) != 0))
				continue;
			report(a, b, severity);
			found++;
		}
	return (found);
}
