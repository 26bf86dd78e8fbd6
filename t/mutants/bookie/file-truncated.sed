# bk-bookied/jobs/verify.c
# A file that is shorter than the manifest says is damage.
# test: t/unit/bookie/files/file_loss.c
# case: a start notices a truncated entry log
# expect: the ledger is in limbo
/^check_content(/,/^}/s/st\.st_size < (off_t)f->size/false/
