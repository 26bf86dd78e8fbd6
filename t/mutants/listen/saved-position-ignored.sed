# bk-add/bk-listen/replay.c
# A replay continues after the lines that an earlier one has stored.
# test: t/system/bk-add/listen-saved.bats
# case: a kill and a second outage during the replay neither lose nor repeat a line
# expect: lines are lost or repeated
s/at.file == saved_file_short_id(f)/false/
