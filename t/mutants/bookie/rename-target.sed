# bk-bookied/cluster/identity/cookie.c
# A rename applies only to the new id that it names.
# test: t/unit/bookie/cluster/dir_rules.c
# case: a renamed bookie takes its records to its new id
# expect: another new id is refused
s/bk_bytes_equal(now.data, bk_text_bytes(k->subject->bookie_id))/true/
