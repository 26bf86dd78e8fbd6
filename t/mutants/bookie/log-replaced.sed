# bk-bookied/jobs/verify.c
# An entry log with another seed is damage.
# test: t/unit/bookie/files/file_loss.c
# case: a start notices another bookie's entry log
# expect: the ledger is in limbo
/^check_content(/,/^}/s/seed != f->seed &&/false \&\&/
