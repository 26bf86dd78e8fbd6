/* credentials.c - checks a ledger's password and derives its keys. */
#include "client/core/credentials.h"

#include "base/text/text.h"

enum bk_status
bk_ledger_keys_derive(const struct bk_ledger_meta *m,
    const struct bk_password *given, struct bk_ledger_keys *keys)
{
	const uint8_t *password = given != NULL ? given->data : NULL;
	size_t len = given != NULL ? given->len : 0;

	if (given != NULL && m->has_password &&
	    !bk_text_same_secret((struct bk_bytes){password, len},
		(struct bk_bytes){m->password, m->password_len}))
		return (BK_EUA);
	if (m->has_password) {
		password = m->password;
		len = m->password_len;
	}
	keys->quorum = (struct bk_quorum){m->ensemble_size, m->write_quorum,
	    m->ack_quorum};
	if (!bk_quorum_valid(&keys->quorum) || m->nfragments == 0 ||
	    bk_digester_init(&keys->digester, m->digest, password, len) != 0)
		return (BK_EBADMETA);
	bk_master_key(password, len, keys->key);
	return (BK_OK);
}
