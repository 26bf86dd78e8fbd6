# hub-relay/region/repl_source_request.c
# A region that was saved before the first remote message gets all messages again.
# test: t/unit/hub/regions/hub_resumption.c
# case: a region restored to the start of the log gets all of it
# expect: the stream starts at the right position
s/!bk_restore_id_is_restored(req->restore_id))/true)/
