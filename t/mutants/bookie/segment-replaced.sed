# bk-bookied/jobs/verify.c
# A segment with another key is damage.
# test: t/unit/bookie/files/file_loss.c
# case: a start notices another bookie's journal segment
# expect: the start is refused
/^check_segment(/,/^}/s/f->seed != segment_fingerprint(s)/false/
