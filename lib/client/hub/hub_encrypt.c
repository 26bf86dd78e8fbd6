/* hub_encrypt.c - encrypts and decrypts the bodies of hub messages. */
#include "client/hub/hub_encrypt.h"

int
bk_hub_encrypt(struct bk_keyring *keyring, struct bk_bytes topic,
    struct bk_bytes header, struct bk_bytes *body)
{
	return (bk_encrypt_message(keyring, topic, bk_hub_properties(header),
	    *body, body));
}

enum bk_status
bk_hub_decrypt(struct bk_keyring *keyring, struct bk_bytes topic,
    struct bk_hub_message *m)
{
	bool encrypted = bk_hub_header_encrypted(m->header);

	if (keyring == NULL)
		return (encrypted ? BK_ESEALED : BK_OK);
	if (!encrypted)
		return (BK_EPLAIN);
	return (bk_decrypt_message(keyring, topic, bk_hub_properties(m->header),
	    m->body, &m->body));
}
