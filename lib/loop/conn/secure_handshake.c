/* secure_handshake.c - exchanges the handshake's frames, and explains each refusal of a peer. */
#include "crypto/channel.h"
#include "loop/conn/key_advice.h"
#include "loop/conn/secure_impl.h"

#include <errno.h>
#include <string.h>

#define FIRST_MAX 4096 /* Frame size limit before authentication. */

static const char *
file(const struct bk_secure *s)
{
	const char *name = bk_trust_file(s->how->trust);

	return (name != NULL ? name : "the peers file");
}

/* Refuse a peer whose key is not trusted. */
static void
refuse_key(struct bk_secure *s)
{
	const struct bk_security *how = s->how;
	char key[BK_PUBLIC_KEY_TEXT];

	bk_public_key_print(bk_channel_peer(s->channel), key);
	/* A line in the peers file would have all rights, and could not be revoked. */
	if (how->accepts &&
	    bk_trust_why_absent(how->trust, bk_channel_peer(s->channel)) ==
		BK_KEY_UNADMITTED)
		(void)bk_secure_refuse(s,
		    "unknown peer key %s; admit its machine with 'bk-server admit'",
		    key);
	else if (how->accepts)
		(void)bk_secure_refuse(s,
		    "unknown peer key; to accept it, choose a NAME for "
		    "the peer and add this line to %s: NAME %s",
		    file(s), key);
	else if (bk_trust_transport(how->trust, how->name) ==
	    BK_TRANSPORT_ENCRYPTED)
		(void)bk_secure_refuse(s,
		    "the peer's key %s does not match the key in %s; "
		    "another host may be impersonating the peer",
		    key, file(s));
	else
		(void)bk_secure_refuse(s,
		    "unknown peer key; to trust it, add this line to %s: "
		    "%s %s",
		    file(s), how->name, key);
}

/* Queue the response that tells a client that it is refused. Returns false. */
static bool
reject_client(struct bk_secure *s, struct bk_bytes frame)
{
	/* Ignore a failure to queue the refusal. The client then sees the
	 * connection close without an explanation. */
	(void)s->how->envelope->wrap_response(frame, (struct bk_bytes){NULL, 0},
	    &s->unsent);
	return (false);
}

/* Refuse a client whose key is not trusted. Returns false. */
static bool
reject_key(struct bk_secure *s, struct bk_bytes frame)
{
	switch (
	    bk_trust_why_absent(s->how->trust, bk_channel_peer(s->channel))) {
	case BK_KEY_UNDECIDED:
		/* A client retries if the connection closes without a refusal. */
		return (bk_secure_refuse(s,
		    "cannot check the peer's key, because the list of admitted keys is not current; the peer will retry"));
	case BK_KEY_REVOKED:
		(void)bk_secure_refuse(s, REVOKED);
		break;
	case BK_KEY_UNKNOWN:
	case BK_KEY_UNADMITTED:
		refuse_key(s);
		break;
	}
	return (reject_client(s, frame));
}

static void
refuse_plain(struct bk_secure *s)
{
	if (bk_secure_tls_is_required(s->how))
		(void)bk_secure_refuse(s,
		    "the peer does not use TLS, which --tls-only or "
		    "--tls-client-auth requires");
	else
		(void)bk_secure_refuse(s,
		    "the peer does not use encryption, and %s has no 'plain' "
		    "line that allows this peer to connect unencrypted",
		    file(s));
}

/* On the server, handle a frame that arrives before the handshake is complete.
 * Returns false if no further frames should be delivered: for example, the
 * client was rejected, or the rest of the input is encrypted. */
static bool
on_client_frame(struct bk_secure *s, struct bk_bytes frame)
{
	const struct bk_envelope *envelope = s->how->envelope;
	uint8_t reply[BK_HANDSHAKE_MAX];
	struct bk_bytes message;
	size_t len;

	if (s->stage == START && bk_secure_tls_on_request(s, frame))
		return (false);
	if (!envelope->unwrap_request(frame, &message)) {
		if (s->stage == START && bk_secure_may_be_plain(s->how)) {
			s->stage = PLAIN;
			return (
			    s->frame(s->arg, (uint8_t *)frame.data, frame.len));
		}
		refuse_plain(s);
		return (reject_client(s, frame));
	}
	s->stage = HANDSHAKE;
	if (bk_channel_handshake(s->channel, message, reply, &len) != BK_OK)
		return (bk_secure_refuse(s,
		    "the peer sent an invalid encryption handshake"));
	if (bk_channel_peer(s->channel) != NULL && !bk_secure_is_trusted(s))
		return (reject_key(s, frame));
	if (envelope->wrap_response(frame, (struct bk_bytes){reply, len},
		&s->unsent) == -1)
		return (bk_secure_refuse(s, "%s", strerror(errno)));
	if (!bk_channel_can_receive(s->channel))
		return (true);
	s->stage = OPEN;
	s->epoch = bk_trust_epoch(s->how->trust);
	bk_trust_connected(s->how->trust, bk_channel_peer(s->channel));
	s->is_observed = bk_trust_observe_open(s->how->trust, s->how->name,
	    bk_channel_peer(s->channel));
	return (false);
}

static bool
handshake_declined(struct bk_secure *s)
{
	char key[BK_PUBLIC_KEY_TEXT];

	if (bk_channel_peer(s->channel) == NULL &&
	    bk_trust_transport(s->how->trust, s->how->name) ==
		BK_TRANSPORT_ENCRYPTED) {
		/* The peers file lists a key for this peer, which makes
		 * encryption mandatory. Do not suggest adding a "plain" line
		 * (permission to connect unencrypted) to that file, because the
		 * line would have no effect. */
		(void)bk_secure_refuse(s,
		    "the peer does not offer encryption, although %s "
		    "lists a key for it",
		    file(s));
	} else if (bk_channel_peer(s->channel) == NULL) {
		(void)bk_secure_refuse(s,
		    "the peer does not offer encryption; to connect "
		    "without it, add this line to %s: %s plain",
		    file(s), s->how->name);
	} else if (bk_advises_admission()) {
		(void)bk_secure_refuse(s,
		    "the peer rejected this program's key, which is unknown or "
		    "revoked; get a new one with 'bk-server admit' on the server");
	} else {
		bk_public_key_print(bk_trust_self(s->how->trust)->public, key);
		(void)bk_secure_refuse(s,
		    "the peer rejected this program's key; add this "
		    "public key to the peers file on the peer's host: %s",
		    key);
	}
	return (false);
}

/* On the client, handle a handshake message from the server. The client's next
 * message reveals its public key, so that message is sent only if the server's
 * key is trusted. */
static bool
on_server_frame(struct bk_secure *s, struct bk_bytes frame)
{
	const struct bk_envelope *envelope = s->how->envelope;
	uint8_t next[BK_HANDSHAKE_MAX];
	struct bk_bytes message;
	size_t len;

	if (s->channel == NULL) {
		bk_secure_tls_on_response(s, frame);
		return (false);
	}
	if (!envelope->unwrap_response(frame, &message))
		return (handshake_declined(s));
	if (bk_channel_handshake(s->channel, message, next, &len) != BK_OK)
		return (bk_secure_refuse(s,
		    "the peer sent an invalid encryption handshake"));
	if (bk_channel_can_receive(s->channel)) {
		s->stage = OPEN;
		return (false);
	}
	if (!bk_secure_is_trusted(s)) {
		refuse_key(s);
		return (false);
	}
	if (envelope->wrap_request((struct bk_bytes){next, len}, &s->unsent) ==
	    -1)
		return (bk_secure_refuse(s, "%s", strerror(errno)));
	return (true);
}

static bool
on_first_frames(void *arg, uint8_t *payload, size_t len)
{
	struct bk_secure *s = arg;

	if (s->stage == PLAIN)
		return (s->frame(s->arg, payload, len));
	return (s->how->accepts ?
		on_client_frame(s, (struct bk_bytes){payload, len}) :
		on_server_frame(s, (struct bk_bytes){payload, len}));
}

enum bk_inq_result
bk_secure_read_handshake(struct bk_secure *s, int fd)
{
	size_t max_frame = s->in->max_frame;
	enum bk_inq_result r;

	if (bk_secure_is_handshaking(s) && max_frame > FIRST_MAX)
		s->in->max_frame = FIRST_MAX;
	r = fd == -1 ? bk_inq_resume(s->in, on_first_frames, s) :
		       bk_inq_read(s->in, fd, on_first_frames, s);
	s->in->max_frame = max_frame;
	/* A first frame larger than FIRST_MAX cannot be a handshake message. If
	 * its length is within the normal frame limit, it is an ordinary
	 * request from a client that does not use encryption. Reject the client
	 * without waiting for the rest of the frame. */
	if (r == BK_INQ_OVERSIZE && s->stage == START &&
	    bk_be32_get(bk_buf_head(&s->in->buffered)) < max_frame) {
		refuse_plain(s);
	}
	return (r);
}

int
bk_secure_start(struct bk_secure *s)
{
	const struct bk_security *how = s->how;
	uint8_t first[BK_HANDSHAKE_MAX];
	size_t len;

	s->stage = how->accepts ? START : HANDSHAKE;
	if (!how->accepts && bk_secure_tls_applies(how))
		return (bk_secure_tls_request(s));
	s->channel = bk_channel_new(!how->accepts, bk_trust_self(how->trust),
	    how->envelope->protocol);
	if (s->channel == NULL)
		return (-1);
	if (how->accepts)
		return (0);
	if (bk_channel_handshake(s->channel, (struct bk_bytes){NULL, 0}, first,
		&len) != BK_OK)
		return (-1);
	return (how->envelope->wrap_request((struct bk_bytes){first, len},
	    &s->unsent));
}
