/*
 * trust_config.h - the trust configuration from --key-file,
 * --peers-file and the TLS options, which all connections of a profile (profile.h) share.
 */
#ifndef BK_TRUST_CONFIG_H
#define BK_TRUST_CONFIG_H

#include "base/log/log.h"
#include "client/hub/hub_plaintext.h"
#include "crypto/trust.h"

struct bk_common;

/* Set *trust to this program's key and trusted peers, which live as long
 * as the profile. The first call loads the files. They are reloaded if they have
 * changed when a server refuses this program, or this program a server. Returns 0,
 * or -1 after logging an error; the caller should then exit with EX_CONFIG. */
int bk_trust_config_open(struct bk_trust **trust);
/* Load the files that `settings` names, and report problems as
 * bk_trust_config_open() does, but at `level`. Returns NULL on failure. */
struct bk_trust *bk_trust_config_load(const struct bk_common *settings,
    enum bk_severity level);
/* Apply the key, peers and TLS settings in `settings`, rereading their files,
 * and copy them to bk_common. Returns 0, or -1 after logging an error. After an
 * error, the previous settings and contents stay in effect. */
int bk_trust_config_reload(const struct bk_common *settings);
/* Return how to treat an unencrypted TCP connection to a hub, since hubs have no TLS.
 * It is refused if this program alone has a TLS option, and causes a warning if all
 * programs share one, because that may be meant only for the bookies. */
enum bk_hub_plaintext bk_trust_config_plaintext(void);
/* Return bk_tls_expiry() for the TLS files that are loaded, if any. */
struct bk_tls_expiry bk_trust_config_expiry(void);

/* Create a key file and print its public key, for --keygen. Returns the exit
 * status. */
int bk_keygen(const char *path);

#endif
