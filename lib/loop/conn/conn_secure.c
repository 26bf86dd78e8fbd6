/* conn_secure.c - adds encryption to a connection, and ends it when its keys no longer apply. */
#include "loop/conn/conn_impl.h"
#include "loop/core/addr.h"

#include <sys/socket.h>

static void
on_handshake_timeout(void *arg)
{
	bk_conn_terminate(arg, BK_CONN_STALLED,
	    "timed out waiting for the encryption handshake");
}

/* After a reload, disconnect a peer that is no longer allowed and discard its
 * queued output. */
static void
peers_changed(void *arg)
{
	struct bk_conn *c = arg;
	const char *why = bk_secure_why_revoked(c->how, c->secure);

	if (why == NULL)
		return;
	before_write(c);
	bk_outq_fini(&c->out);
	bk_conn_begin_finish(c, BK_CONN_REFUSED, why);
}

void
bk_conn_secure(struct bk_conn *c, const struct bk_security *how)
{
	int r;

	if (how->trust == NULL || bk_addr_is_unix(c->fd))
		return;
	c->how = how;
	c->reloads = bk_trust_reloads(how->trust);
	bk_trust_watch(how->trust, &c->peers, peers_changed, c);
	r = bk_secure_new(how, &c->secure);
	if (r == 0 && c->secure == NULL)
		return;
	c->handshake = bk_timer_new(c->loop, on_handshake_timeout, c);
	if (r == -1 || c->handshake == NULL) {
		/* Encryption could not be set up. Shut down both directions, so
		 * that nothing is sent or received unencrypted. */
		(void)shutdown(c->fd, SHUT_RDWR);
		bk_conn_begin_finish(c, BK_CONN_ERROR, "out of memory");
		return;
	}
	if (bk_secure_is_handshaking(c->secure))
		bk_timer_set(c->handshake, HANDSHAKE_TIMEOUT);
	bk_conn_flush(c);
}

bool
bk_conn_end_if_outdated(struct bk_conn *c)
{
	if (!bk_conn_is_outdated(c))
		return (false);
	bk_conn_begin_finish(c, BK_CONN_OUTDATED,
	    "reconnecting with the changed key, peers or TLS files");
	return (true);
}

const uint8_t *
bk_conn_peer_key(const struct bk_conn *c)
{
	return (c->secure != NULL ? bk_secure_peer(c->secure) : NULL);
}

const char *
bk_conn_peer_name(const struct bk_conn *c)
{
	return (c->secure != NULL ? bk_secure_peer_name(c->secure) : NULL);
}
