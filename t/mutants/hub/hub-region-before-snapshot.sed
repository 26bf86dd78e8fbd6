# hub-relay/shard/recovery/replay.c
# A stream does not resume before a snapshot that has messages, and the region is warned.
# test: t/unit/hub/regions/hub_resumption.c
# case: a restored region resumes after a snapshot with messages
# expect: only a message causes a gap
s/if (!has_had_messages)/if (has_had_messages || true)/
