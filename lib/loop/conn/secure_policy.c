/* secure_policy.c - decides whether a connection needs encryption, and whether its peer is allowed. */
#include "base/log/log.h"
#include "crypto/channel.h"
#include "loop/conn/secure_impl.h"

#define REMOVED "the peer was removed from the peers file"

static bool
needs_channel(const struct bk_security *how)
{
	switch (bk_trust_transport(how->trust, how->name)) {
	case BK_TRANSPORT_ENCRYPTED:
		return (true);
	case BK_TRANSPORT_PLAIN:
		return (false);
	case BK_TRANSPORT_UNLISTED:
		break;
	}
	return (how->strict || bk_trust_file(how->trust) != NULL);
}

bool
bk_secure_may_encrypt(const struct bk_security *how)
{
	if (bk_secure_tls_applies(how))
		return (true);
	if (!how->accepts)
		return (needs_channel(how));
	return (
	    bk_trust_has_key(how->trust) || bk_trust_file(how->trust) != NULL);
}

bool
bk_secure_may_be_plain(const struct bk_security *how)
{
	if (bk_secure_tls_is_required(how))
		return (false);
	if (bk_trust_file(how->trust) == NULL)
		return (!how->strict);
	return (bk_trust_find(how->trust, how->name, NULL) != NULL);
}

bool
bk_secure_is_trusted(const struct bk_secure *s)
{
	const uint8_t *key;

	if (s->tls != NULL)
		return (bk_secure_tls_is_listed(s));
	key = bk_channel_peer(s->channel);
	if (s->how->accepts)
		return (bk_trust_find(s->how->trust, NULL, key) != NULL);
	return (bk_trust_expects(s->how->trust, s->how->name, key));
}

/* Return why a client that has authenticated with a key must be disconnected, or
 * NULL. If its rights have changed, it reconnects and repeats its requests. */
static const char *
why_key_ended(const struct bk_secure *s)
{
	const uint8_t *key = bk_channel_peer(s->channel);
	const struct bk_peer_line *line =
	    bk_trust_find(s->how->trust, NULL, key);

	if (line != NULL)
		return (line->since > s->epoch ?
			"the peer's rights have changed" :
			NULL);
	return (bk_trust_why_absent(s->how->trust, key) == BK_KEY_REVOKED ?
		REVOKED :
		REMOVED);
}

const char *
bk_secure_why_revoked(const struct bk_security *how, const struct bk_secure *s)
{
	if (s != NULL && s->stage != OPEN)
		return (NULL);
	if (s == NULL && !how->accepts)
		return (bk_secure_may_encrypt(how) ?
			"the reloaded settings require an encrypted connection" :
			NULL);
	if (s != NULL ? s->tls != NULL && !bk_secure_tls_is_current(s) :
			bk_secure_tls_is_required(how))
		return (BK_SECURE_TLS_REVOKED);
	if (s != NULL && s->tls == NULL && how->accepts)
		return (why_key_ended(s));
	if (s != NULL ? bk_secure_is_trusted(s) : bk_secure_may_be_plain(how))
		return (NULL);
	return (REMOVED);
}

void
bk_secure_warn_of_near_miss(const struct bk_security *how)
{
	static bool has_warned;
	const struct bk_peer_line *line;

	if (how->accepts || has_warned ||
	    (line = bk_trust_near_miss(how->trust, how->name)) == NULL)
		return;
	has_warned = true;
	bk_log(BK_LOG_WARNING,
	    "%s:%u: this line does not apply to %s, so the connection is not "
	    "encrypted; a server's line needs its port, and a hub needs a key",
	    bk_trust_file(how->trust), line->number, how->name);
}

bool
bk_secure_is_handshaking(const struct bk_secure *s)
{
	return (s->stage == HANDSHAKE ||
	    (s->stage == START && !bk_secure_may_be_plain(s->how)));
}

const uint8_t *
bk_secure_peer(const struct bk_secure *s)
{
	const uint8_t *key = s->tls == NULL && s->channel != NULL ?
	    bk_channel_peer(s->channel) :
	    NULL;
	/* A server proves its key before it can reject the client's. */
	bool was_rejected = key != NULL && s->stage == REFUSED &&
	    !s->how->accepts && bk_secure_is_trusted(s);

	return (s->stage == OPEN || was_rejected ? key : NULL);
}
