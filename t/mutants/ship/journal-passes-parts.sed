# bk-add/bk-journal/journal.c
# The position passes an oversized entry only with its last part.
# test: t/unit/add/journal_position.c
# case: the position passes an oversized entry only with its last part
# expect: the entry is not stored yet
s/if (bk_pending_at(pending, first + n - 1)->ended)/if (true)/
