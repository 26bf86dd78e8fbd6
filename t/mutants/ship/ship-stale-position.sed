# bk-add/bk-ship/files/resume_describe.c
# A shipper adds no ledger after a position that it has not seen.
# test: t/unit/add/resume.c
# case: no ledger follows a position that appeared after the search
# expect: the search must be repeated
s/if (!is_current(r, previous))/if (false)/
