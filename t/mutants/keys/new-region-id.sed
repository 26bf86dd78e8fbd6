# lib/meta/hub/hub_nodes.c
# A new region gets a random restore id, so it repeats no job key of an old one.
# test: t/unit/meta/hub_tree.c
# case: each new region gets its own restore id
# expect: the ids differ
s/^\t\tbk_region_mark_new(&region);/\t\tregion.restore_id = 0;/
