# hub-relay/region/repl_source.c
# A requeued job is not replicated.
# test: t/unit/hub/regions/hub_two_regions.c
# case: a requeued job stays in its region
# expect: only the published message is sent
/bk_hub_has_recipient(m\[i\].body) ||/d
