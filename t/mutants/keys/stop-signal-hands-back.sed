# lib/api/python/bk/_failures.py
# An exception from the handler of a stop signal does not count as a failed try.
# test: t/system/libbk/python-jobs.bats
# case: an exception from a stop signal's handler hands Python's job back
# expect: in check_handed_back
s/if follows_stop_signal(error):/if False:/
