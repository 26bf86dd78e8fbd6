# hub-relay/region/repl_receiver.c
# A message that another region sends again is stored only once.
# test: t/unit/hub/regions/hub_region_syncs.c
# case: a remote message is stored once, and confirmed after its sync
# expect: it is delivered once
s/m.id <= region_last(f->region, a->topic) || //
