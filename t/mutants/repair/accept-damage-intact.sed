# bk-ledger/bookies/accept_damage.c
# Damage is not accepted for a bookie that is up and has reported none.
# test: t/system/bk-ledger/repair/accept-damage.bats
# case: for a bookie that is up and intact, the command changes nothing and says so
# expect: grep 'reported no damage'
s/&& is_known_intact(s, id)/\&\& is_known_intact(s, id) \&\& false/
