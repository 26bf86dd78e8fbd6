/*
 * trust_config.h - the process-wide trust configuration from --key-file,
 * --peers-file and the TLS options, which all connections of a program share.
 */
#ifndef BK_TRUST_CONFIG_H
#define BK_TRUST_CONFIG_H

#include "base/log.h"
#include "crypto/trust.h"

/* Set *trust to this program's key and trusted peers, which live until the
 * program exits. The first call loads the files. Returns 0, or -1 after
 * logging an error; the caller should then exit with EX_CONFIG. */
int bk_trust_config_open(struct bk_trust **trust);
/* Reload the peers file and the TLS files. Returns 0, or -1 after logging an
 * error. After an error, the previous contents of the files stay in effect. */
int bk_trust_config_reload(void);
/* If the loaded TLS certificate has expired or is not yet valid, log that at
 * `level` and return -1. Otherwise return 0. */
int bk_trust_config_check_dates(enum bk_severity level);

/* Create a key file and print its public key, for --keygen. Returns the exit
 * status. */
int bk_keygen(const char *path);

#endif
