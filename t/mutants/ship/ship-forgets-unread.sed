# bk-add/bk-ship/source/source_position.c
# A position forgets no generation with unread lines.
# test: t/unit/add/file_reader.c
# case: a position forgets only old generations that are stored
# expect: one with unread lines
/^prune(/,/^}/s/!progress_has_unread(&g->p)/true/
