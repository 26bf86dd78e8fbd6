# bk-add/bk-ship/follow/follow_deleted.c
# The release of a deleted file with unread lines is reported.
# test: t/unit/add/file_reader.c
# case: the release of a deleted file with unread lines is a loss
# expect: the loss is reported
s/^\t\treport_release(s, d->file, end);/\t\t(void)end;/
