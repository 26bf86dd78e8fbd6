# bk-add/bk-ship/source/dormancy.c
# A newer file whose name is known from earlier rotations shows that an idle file was not reused.
# test: t/system/bk-add/files/add-dormant.bats
# case: newer rotated files with known names show that an idle file may have lost its end
# expect: cannot resume at byte 2
s/source_names_version(s, candidate_name(c))/c->relation >= RELATION_LIKELY/
