/*
 * conversion.h - the nodes of a secured cluster that is not yet converted to gates; see
 * bk-disk(5).
 */
#ifndef BK_CONVERSION_H
#define BK_CONVERSION_H

/* This node exists as long as a daemon accepts the keys that all clients share. */
#define BK_CONVERSION_PATH "-bk/conversion"

#endif
