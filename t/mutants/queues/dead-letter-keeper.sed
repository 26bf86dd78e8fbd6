# lib/client/worker/dead_letter.c
# Dead letters are kept for the subscription dead-letter even if the topic has others.
# test: t/system/hub-sub/jobs/letters.bats
# case: dead letters stay after an alert has seen them, and status counts them
# expect: dead_letters
s/(!move->lacks_keeper || d->is_passed_on)/true/
