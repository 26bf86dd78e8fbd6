/* name_params.h - what a name says of its ledgers, and what the command of its
 * writer says. Private to lib/client. */
#ifndef BK_NAME_PARAMS_H
#define BK_NAME_PARAMS_H

#include "client/name/name.h"

/* Put what the name says where the command says nothing (0), and where that is
 * nothing either what the client does. */
void bk_name_params_settle(struct bk_name_params *p, const struct bk_chain *c,
    const struct bk_client *client);
/* The settings of a new name: what the command says. */
struct bk_chain bk_name_params_chain(const struct bk_name_params *p);

#endif
