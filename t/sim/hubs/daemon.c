/*
 * daemon.c - runs the hub daemon on a simulated machine. The functions at the end
 * replace those that need a real process. Only the hub sees them; see t/programs.mk.
 */
#include "t/sim/hubs/world.h"

#include "crypto/trust.h"
#include "daemon/process/process.h"
#include "hub-relay/daemon/relay_impl.h"
#include "t/lib/hub_rules.h"

#include <errno.h>
#include <malloc.h>
#include <signal.h>
#include <string.h>

static void
format_peer(const struct site *s, struct bk_buf *out)
{
	(void)bk_buf_printf(out, "%s", s->name);
	FOREACH(h, s->hubs, s->nhubs)
		(void)bk_buf_printf(out, "%c%s", h == s->hubs ? '=' : ',',
		    h->address);
	(void)bk_buf_put_u8(out, 0);
}

void
host_main(struct program *p)
{
	static const struct bk_inherited inherited = {.how = BK_START_PLAIN};
	struct hub_host *h = p->arg;
	const struct world *w = h->site->world;
	struct bk_buf text = {0};
	const char *peer;
	struct options o = {.advertise = h->address + strlen("tcp://"),
	    .region = h->site->name,
	    .peers = {&peer, (size_t)w->nsites - 1},
	    .peer_keep = 7 * DAY,
	    .shards = w->nshards,
	    .memory = 1 << 20,
	    .ledger_size = w->ledger_size,
	    .max_connections = 1000,
	    .session_timeout = 5 * BK_SECOND,
	    .run.ready_fd = -1};
	int status;

	format_peer(&w->sites[1 - h->site->number], &text);
	peer = (const char *)bk_buf_head(&text);
	status = relay_run(&o, &inherited);
	if (h->relay != NULL) {
		if (status != 0 && !p->node->dead)
			life_fail(w->life, "progress: %s exits %d",
			    h->machine.name, status);
		listener_stop(&h->machine.port, h->machine.state != RUNNING);
	}
	h->relay = NULL;
	node_loop_cancel(p->loop, &h->signal);
	bk_buf_fini(&text);
}

/* A second SIGTERM would end the simulator's own process. */
static void
deliver_signal(void *arg)
{
	struct hub_host *h = arg;

	if (!h->relay->is_stopping)
		relay_signal(h->relay, h->signo);
}

void
host_signal(struct hub_host *h, int signo)
{
	if (h->relay == NULL)
		return;
	h->signo = signo;
	h->signal.fn = deliver_signal;
	h->signal.arg = h;
	node_loop_post(h->program->loop, &h->signal);
}

bool
host_is_drained(const struct hub_host *h)
{
	return (h->relay != NULL && h->relay->is_drained);
}

const char *
host_problem(const struct hub_host *h)
{
	return (
	    h->relay != NULL ? relay_pages.unready(h->relay) : "not running");
}

int
host_shards(const struct hub_host *h)
{
	int n = 0;

	FOREACH(t, h->site->tenures, SHARDS)
		n +=
		    h->relay != NULL && strcmp(t->owner, h->relay->hub.id) == 0;
	return (n);
}

void
host_check_rules(const struct hub_host *h)
{
	const struct world *w = h->site->world;
	const char *address, *rule;
	struct shard *shards[SHARDS];
	size_t n = 0;

	for (int i = 0; i < w->nshards && h->relay != NULL; i++)
		if (ownership_find(h->relay->hub.ownership, (uint32_t)i,
			&shards[n], &address) == OWNER_SELF)
			n++;
	if ((rule = hub_broken_rule(shards, n)) != NULL)
		life_fail(w->life, "safety: %s broke a rule: %s",
		    h->machine.name, rule);
}

static void
on_accept(void *arg, int fd)
{
	struct bk_conn_set *set = arg;

	if (set->stopped != NULL)
		(void)node_conn_close(fd);
	else
		(void)bk_conn_set_adopt(set, fd);
}

int
bk_conn_set_listen(struct bk_conn_set *set, const struct bk_sockets *s)
{
	static const struct listener_events events = {.accept = on_accept};
	struct hub_host *h = program_current()->arg;
	struct listener *port = &h->machine.port;

	h->relay =
	    (struct relay *)((uintptr_t)s - offsetof(struct relay, sockets));
	/* The number of compression threads would depend on the real machine. */
	h->relay->hub.runtime->client.thread_loop = NULL;
	port->events = &events;
	port->arg = set;
	listener_start(port, set->loop);
	tcp_unplug(port->host, h->machine.state != RUNNING);
	return (0);
}

int
bk_daemon_bind(const struct bk_daemon_options *o, const struct bk_inherited *in,
    const char *fallback, struct bk_sockets *s, struct bk_sockets *web)
{
	(void)o;
	(void)in;
	(void)fallback;
	s->n = web->n = 0;
	return (0);
}

int
bk_daemon_check_ports_file(const struct bk_daemon_options *o)
{
	(void)o;
	return (0);
}

int
bk_daemon_check_guards(const struct bk_sockets *s, struct bk_guards g)
{
	(void)s;
	(void)g;
	return (0);
}

int
bk_daemon_test(const struct bk_daemon_options *o, struct bk_guards g)
{
	(void)o;
	(void)g;
	return (0);
}

int
bk_daemon_announce(const struct bk_daemon_options *o,
    const struct bk_sockets *s, const char *who)
{
	const struct machine *m = program_current()->machine;

	(void)o;
	(void)s;
	life_trace(m->life, "%s is ready as %s", m->name, who);
	return (0);
}

long
bk_daemon_raise_descriptors(void)
{
	return (4096);
}

struct bk_web *
bk_web_new(struct bk_loop *loop, const struct bk_sockets *s,
    const struct bk_web_pages *pages, void *arg)
{
	(void)loop;
	(void)s;
	(void)pages;
	(void)arg;
	errno = 0;
	return (NULL);
}

void
bk_web_free(struct bk_web *w)
{
	(void)w;
}

/* A simulated process has no peers file, and so trusts every region. */
enum bk_transport
bk_trust_transport(const struct bk_trust *t, const char *name)
{
	(void)t;
	(void)name;
	return (BK_TRANSPORT_PLAIN);
}

sighandler_t
signal(int sig, sighandler_t handler)
{
	(void)sig;
	return (handler);
}

#ifdef __GLIBC__
int
malloc_trim(size_t pad)
{
	(void)pad;
	return (0);
}
#endif
