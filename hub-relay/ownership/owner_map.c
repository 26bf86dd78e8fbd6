/*
 * owner_map.c - reports the owners of shards to clients and to other regions.
 */
#include "hub-relay/ownership/ownership_impl.h"

#include "base/xalloc.h"
#include "hub-relay/persistence/cache.h"
#include "hub-relay/persistence/log.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#define NOBODY 0xffff

/* Return a shard's owner if it is registered and responsive, and otherwise
 * NULL. */
static const struct bk_hub_info *
reachable_owner(const struct slot *s)
{
	const struct ownership *o = s->ownership;
	const struct bk_hub_info *info = bk_hub_list_find(o->list, s->owner);
	enum peer_state state = peers_state(o->peers, s->owner);

	return (state == PEER_DEAD || state == PEER_SILENT ? NULL : info);
}

enum ownership_state
ownership_find(struct ownership *o, uint32_t shard, struct shard **ours,
    const char **address)
{
	struct slot *s = &o->slots[shard];
	const struct bk_hub_info *info;

	fitness_note_request(o);
	if (o->is_cut_off)
		return (OWNER_CHANGING);
	if (s->state == SLOT_OURS) {
		*ours = s->shard;
		return (OWNER_SELF);
	}
	if (s->state != SLOT_OTHER || s->owner[0] == '\0' ||
	    strcmp(s->owner, o->self.id) == 0 ||
	    (info = reachable_owner(s)) == NULL)
		return (OWNER_CHANGING);
	/* Apache's client splits the address at every colon, so it cannot use
	 * IPv6. */
	if (info->tcp[0] != '\0' && info->tcp[0] != '[')
		(void)snprintf(o->address, sizeof(o->address), "%s:-1",
		    info->tcp);
	else if (info->unix_path[0] != '\0')
		(void)snprintf(o->address, sizeof(o->address), "unix:%s",
		    info->unix_path);
	else
		o->address[0] = '\0';
	*address = o->address;
	return (OWNER_OTHER);
}

void
ownership_refresh(struct ownership *o, uint32_t shard)
{
	slot_read(&o->slots[shard]);
}

/* Return the version of the list of shard owners. It grows by one whenever a
 * shard is acquired or released. Hubs that have read the same shard metadata
 * compute the same version. */
static uint64_t
version(const struct ownership *o)
{
	uint64_t sum = 0;
	uint32_t i;

	for (i = 0; i < o->hub->region.nshards; i++)
		sum += 2 * o->slots[i].epoch + (o->slots[i].owner[0] == '\0');
	return (sum);
}

static void
put_hubs(const struct ownership *o, bool outside, struct bk_buf *hubs)
{
	size_t i;

	for (i = 0; i < bk_hub_list_count(o->list); i++) {
		const struct bk_hub_info *h = bk_hub_list_at(o->list, i);

		if (outside && h->outside[0] != '\0') {
			xbuf_printf(hubs, "tcp://%s\n", h->outside);
		} else if (h->tcp[0] != '\0') {
			xbuf_printf(hubs, "tcp://%s\n", h->tcp);
		} else {
			xbuf_printf(hubs, "unix:%s\n", h->unix_path);
		}
	}
}

static void
put_blocked(const struct ownership *o, struct bk_buf *ids)
{
	for (size_t i = 0; i < bk_hub_list_count(o->list); i++) {
		const char *id = bk_hub_list_at(o->list, i)->id;

		if (peers_is_blocked(o->peers, id))
			xbuf_printf(ids, "%s\n", id);
	}
}

/* Return a hub's index in the list of hubs, or NOBODY. */
static uint16_t
hub_index(const struct ownership *o, const char *id)
{
	size_t i;

	for (i = 0; i < bk_hub_list_count(o->list) && i < NOBODY; i++)
		if (strcmp(bk_hub_list_at(o->list, i)->id, id) == 0)
			return ((uint16_t)i);
	return (NOBODY);
}

/* Return the index of a shard's owner in the list of hubs, or NOBODY if no
 * reachable hub is known to serve the shard. For example, the result is NOBODY
 * after this hub has lost the shard, until it reads the shard's metadata again.
 * If this hub failed to open the shard, return this hub's own index, so that
 * clients connect to it and get the error. */
static uint16_t
owner_index(const struct slot *s)
{
	if (s->state != SLOT_OURS &&
	    (s->state != SLOT_OTHER ||
		strcmp(s->owner, s->ownership->self.id) == 0 ||
		reachable_owner(s) == NULL))
		return (ownership_error(s->ownership, slot_number(s)) != NULL ?
			hub_index(s->ownership, s->ownership->self.id) :
			NOBODY);
	return (hub_index(s->ownership, s->owner));
}

static void
put_owners(const struct ownership *o, struct bk_buf *owners)
{
	uint32_t i;

	for (i = 0; i < o->hub->region.nshards; i++)
		xbuf_put_u16(owners, owner_index(&o->slots[i]));
}

static int64_t
idle_time(const struct slot *s, int64_t shared)
{
	if (s->state == SLOT_OURS || s->state == SLOT_LEAVING)
		return (shard_idle_time(s->shard, shared));
	return (slot_is_coming(s) ? shared : BK_FOREVER);
}

/* Encode bk_hub_owners.idle, which stays empty without slow transfers. */
static void
put_idle_times(const struct ownership *o, struct bk_buf *times)
{
	int64_t shared =
	    logs_idle_time(&o->hub->runtime->client, cache_load(o->hub->cache));
	bool has_progress = false;

	/* A shard without a ledger also needs the metadata store. */
	if (o->store_silence >= CUT_OFF_TICKS)
		shared = BK_FOREVER;
	for (uint32_t i = 0; i < o->hub->region.nshards && !o->is_cut_off;
	     i++) {
		int64_t idle = idle_time(&o->slots[i], shared);
		uint8_t byte = (uint8_t)(idle <= BK_HUB_IDLE_MAX ?
			howmany(MAX(idle, 0), BK_HUB_IDLE_UNIT) :
			BK_HUB_IDLE_NONE);

		has_progress |= byte != BK_HUB_IDLE_NONE;
		xbuf_put(times, &byte, 1);
	}
	if (!has_progress)
		bk_buf_consume(times, SIZE_MAX);
}

void
ownership_map(struct ownership *o, bool outside, struct bk_buf *result)
{
	const struct bk_region *region = &o->hub->region;
	uint16_t self = hub_index(o, o->self.id);
	struct bk_buf owners, hubs, idle = {0}, blocked = {0};

	bk_buf_init(&owners);
	bk_buf_init(&hubs);
	put_owners(o, &owners);
	put_hubs(o, outside, &hubs);
	put_blocked(o, &blocked);
	if (!outside)
		put_idle_times(o, &idle);
	xcheck(bk_hub_owners_put(
	    &(struct bk_hub_owners){
		.region = bk_text_bytes(region->name),
		.key = {region->key, sizeof(region->key)},
		.nshards = region->nshards,
		.version = version(o),
		.self = self == NOBODY ? 0 : self + 1U,
		.features = BK_HUB_FEATURES,
		.owners = bk_buf_content(&owners),
		.hubs = bk_buf_content(&hubs),
		.idle = bk_buf_content(&idle),
		.bookie_outage = ownership_bookie_outage(o),
		.blocked = bk_buf_content(&blocked),
		.is_stale = o->store_silence >= CUT_OFF_TICKS,
		.restore_id = region->restore_id,
	    },
	    result));
	bk_buf_fini(&owners);
	bk_buf_fini(&hubs);
	bk_buf_fini(&idle);
	bk_buf_fini(&blocked);
}
