/*
 * rack_map.c - decodes the JSON in which Apache Pulsar records the rack of each
 * bookie.
 */
#include "meta/bookie/rack_map.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Both members are JSON objects that map to rack names. `by_bookie` is keyed by
 * bookie id, and `by_host` by the host part of the id. */
struct bk_rack_map {
	json_t *by_bookie;
	json_t *by_host;
};

/* Add the bookies from one group (a top-level member) of Pulsar's rack map.
 * Return false if the group is invalid or memory runs out. */
static bool
add_group(struct bk_rack_map *map, json_t *group)
{
	const char *bookie, *colon, *name;
	json_t *info, *rack;

	json_object_foreach(group, bookie, info)
	{
		rack = json_object_get(info, "rack");
		name = json_string_value(rack);
		if (name == NULL || name[strspn(name, "/")] == '\0')
			continue;
		colon = strrchr(bookie, ':');
		if (json_object_set(map->by_bookie, bookie, rack) == -1 ||
		    (colon != NULL &&
			json_object_setn(map->by_host, bookie,
			    (size_t)(colon - bookie), rack) == -1))
			return (false);
	}
	return (json_is_object(group));
}

struct bk_rack_map *
bk_rack_map_decode(struct bk_bytes data)
{
	json_t *groups = json_loadb((const char *)data.data, data.len, 0, NULL);
	struct bk_rack_map *map = malloc(sizeof(*map));
	bool is_valid = map != NULL && json_is_object(groups);
	const char *name;
	json_t *group;

	if (map != NULL)
		*map = (struct bk_rack_map){json_object(), json_object()};
	json_object_foreach(groups, name, group)
	{
		is_valid = is_valid && add_group(map, group);
	}
	json_decref(groups);
	if (is_valid)
		return (map);
	bk_rack_map_free(map);
	return (NULL);
}

void
bk_rack_map_free(struct bk_rack_map *map)
{
	if (map == NULL)
		return;
	json_decref(map->by_bookie);
	json_decref(map->by_host);
	free(map);
}

const char *
bk_rack_map_find(const struct bk_rack_map *map, const char *bookie_id,
    const struct bk_endpoint *endpoint)
{
	char address[sizeof(endpoint->host) + sizeof(":65535")];
	const json_t *rack;

	rack = json_object_get(map->by_bookie, bookie_id);
	if (rack == NULL && endpoint != NULL) {
		(void)snprintf(address, sizeof(address), "%s:%u",
		    endpoint->host, endpoint->port);
		rack = json_object_get(map->by_bookie, address);
		if (rack == NULL)
			rack = json_object_get(map->by_host, endpoint->host);
	}
	return (json_string_value(rack));
}
