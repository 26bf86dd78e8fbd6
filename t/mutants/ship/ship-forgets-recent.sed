# bk-add/bk-ship/source/source_position.c
# A position keeps each generation that a later scan would mistake for a new one.
# test: t/unit/add/file_reader.c
# case: a position forgets only old generations that are stored
# expect: one beyond the horizon
s/is_behind_horizon = g->p.mtime < s->horizon.modified/is_behind_horizon = true/
