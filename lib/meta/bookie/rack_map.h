/*
 * rack_map.h - decodes the rack map of Apache Pulsar.
 *
 * "pulsar-admin bookies set-bookie-rack" stores the map in the node "bookies"
 * next to the ledgers root, as JSON of this form:
 *
 *	{"GROUP": {"BOOKIE": {"rack": "/rack1", "hostname": "h"}, ...}, ...}
 */
#ifndef BK_RACK_MAP_H
#define BK_RACK_MAP_H

#include "meta/bookie/registry.h"

struct bk_rack_map;

/* Return the decoded map, or NULL if `data` is invalid or memory runs out. */
struct bk_rack_map *bk_rack_map_decode(struct bk_bytes data);
/* Free the map, which may be NULL. */
void bk_rack_map_free(struct bk_rack_map *map);
/* Return the rack of a bookie, or NULL if the map does not list the bookie.
 * Like Pulsar, look up the bookie's id first, then the "host:port" of
 * `endpoint`, and finally its host alone. `endpoint` may be NULL. */
const char *bk_rack_map_find(const struct bk_rack_map *map,
    const char *bookie_id, const struct bk_endpoint *endpoint);

#endif
