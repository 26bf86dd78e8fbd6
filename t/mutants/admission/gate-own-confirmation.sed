# bk-bookied/bk-gate/main.c
# A gate does not confirm a revocation for another gate with the same host name.
# test: t/system/bk-gate/serving.bats
# case: gates whose hosts have the same name confirm the admitted keys separately
# expect: both gates confirm as
s/randombytes_random()/0U/
