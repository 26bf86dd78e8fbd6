# hub-relay/region/repl_receiver.c
# A region confirms messages only after it has stored them.
# test: t/unit/hub/regions/hub_region_syncs.c
# case: a remote message is stored once, and confirmed after its sync
# expect: the message is not confirmed yet
s/f->ticket == 0 || f->ticket > ticket/f->ticket == 0/
