/* missing_rights.h - names the rights that a peer lacks, for a refusal. */
#ifndef BK_MISSING_RIGHTS_H
#define BK_MISSING_RIGHTS_H

#include "daemon/conn/server_conn.h"

/* A set of rights has one bit for each. */
#define BK_RIGHT_BIT(right) (1U << (right))

/* Return the rights of the set `wanted` that the peer lacks for the topic or log `name`. */
unsigned bk_missing_rights(struct bk_server_conn *c, unsigned wanted,
    struct bk_bytes name);
/* Write a phrase such as "the rights 'add=kv' and 'read=kv'" for a set of rights. Each is
 * limited to `name`, if that is possible and `name` is not empty. */
void bk_right_phrase(unsigned rights, struct bk_bytes name, char *out,
    size_t size);
/* Write the text of a hub's refusal. It ends with the rights as "bk-server admit" takes them. */
#define BK_HUB_DENIAL_SIZE 2200
void bk_hub_denial(unsigned rights, struct bk_bytes topic,
    char text[BK_HUB_DENIAL_SIZE]);

#endif
