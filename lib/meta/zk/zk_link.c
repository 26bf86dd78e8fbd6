/* zk_link.c - opens and closes the connection of a link; see zk_link.h. */
#include "env/fiber.h"
#include "meta/zk/meta_zk.h"

#include <bsd/string.h>
#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* How long the socket of an ended session stays open for the server's response. */
#define LINGER (500 * BK_MS)

static void
explain_outage(const struct meta_zk *via, struct bk_zk_link *link)
{
	if (bk_zk_hosts_survey(via->hosts).serves_others)
		bk_zk_hosts_explain(via->hosts, link->failure,
		    sizeof(link->failure));
	else
		(void)strlcpy(link->failure,
		    "its ZooKeeper server is stopped or has no quorum",
		    sizeof(link->failure));
}

enum bk_status
bk_zk_link_start(struct meta_zk *m)
{
	const struct meta_zk *via = (const struct meta_zk *)m->link->via;
	clientid_t id = {.client_id = (int64_t)m->link->session};

	*m->link->failure = '\0';
	if (!via->connected) {
		explain_outage(via, m->link);
		return (BK_ESTORE);
	}
	if (via->auth != NULL && (m->auth = strdup(via->auth)) == NULL)
		return (BK_ENOMEM);
	memcpy(id.passwd, m->link->password, sizeof(id.passwd));
	/* The client cannot parse the "[ADDRESS]:PORT" of its own zoo_get_current_server(). */
	bk_zk_open_client(m, bk_zk_hosts_current(via->hosts), &id);
	return (BK_OK);
}

void
bk_zk_link_lost(struct meta_zk *m, int rc)
{
	const struct meta_zk *via = (const struct meta_zk *)m->link->via;
	bool is_refused =
	    rc == ZCONNECTIONLOSS && m->session == 0 && via->connected;

	bk_zk_fail(m, rc == ZSESSIONEXPIRED ? BK_ESESSION : BK_ESTORE,
	    is_refused ?
		"the server closes new connections; check whether the gate's "
		"clients reach ZooKeeper's limit, maxClientCnxns" :
		zerror(rc));
}

void
bk_zk_link_connected(struct meta_zk *m)
{
	m->link->session = m->session;
	memcpy(m->link->password, zoo_client_id(m->zh)->passwd,
	    sizeof(m->link->password));
	m->link->timeout = m->lease;
	m->link->ephemeral_bytes = &m->ephemerals.bytes;
}

/* The ZooKeeper client would end the session when it is closed, and block until the
 * server has responded. A shut-down socket prevents either. */
void
bk_zk_link_drop_socket(struct meta_zk *m)
{
	if (m->ends_session)
		m->ending_fd = fcntl(m->dup, F_DUPFD_CLOEXEC, 0);
	(void)shutdown(m->dup, m->ends_session ? SHUT_RD : SHUT_RDWR);
}

static void
linger(void *arg)
{
	(void)bk_sleep(bk_fiber_env(), LINGER);
	(void)close((int)(intptr_t)arg);
}

/* ZooKeeper logs a stack trace if the socket is closed before it has responded. */
void
bk_zk_link_fini(struct meta_zk *m)
{
	if (m->ending_fd != -1 &&
	    bk_fiber_detach(m->q.base.env, linger,
		(void *)(intptr_t)m->ending_fd) != BK_OK)
		(void)close(m->ending_fd);
}
