/*
 * known.h - whom this program knows, as its options --key-file and --peers-file
 * say: one for all its connections.
 */
#ifndef BK_KNOWN_H
#define BK_KNOWN_H

#include "crypto/trust.h"

/* Read the files, once; later calls give the same. 0, or -1 after saying what is
 * wrong: the exit status is 78. *trust lives as long as the program. */
int bk_known_open(struct bk_trust **trust);
/* Read the peers again. 0, or -1 after saying why, and the old ones stay. */
int bk_known_reload(void);

/* --keygen FILE: make a key, print its public half. The exit status. */
int bk_known_keygen(const char *path);

#endif
