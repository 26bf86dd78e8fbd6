#!/usr/bin/env bats
# A linked region resends the messages that a restored region has lost, and no others.
# stores: local
# files: in memory

load ../../../lib/shell/common
load ../../../lib/shell/regions

start_ams() {
	start_region_hub ams h1 --peer "fra=$fra"
}

start_fra() {
	start_region_hub fra h1 --peer "ams=$ams"
}

# publish_round TEXT: publishes in fra to 40 topics, which cover most shards.
publish_round() {
	sed "s/$/ $1/" topics | in_region fra hub-pub -i '%t %s'
}

# link_regions: links both regions, and subscribes ams to the topics.
link_regions() {
	seq -f 't%g' 40 >topics
	start_ams
	start_fra
	in_region ams hub-sub -s x -c 0 --topics topics
	wait_until 60 is_caught_up fra ams
}

# receives TEXT...: ams gets exactly these rounds on each topic, and warns of no gap.
receives() {
	publish_round last
	in_region ams timeout 60 hub-sub -s x -c $((40 * ($# + 1))) --topics topics \
	    -o '%t %s\n' >got
	diff <(sort -s -k 1,1 got) <(sort topics | while read -r topic; do
		printf "$topic %s\n" "$@" last
	done)
	run ! grep 'may be missing' ams-h1.log
}

@test "a region that was saved before the first remote message gets all of them again" {
	two_regions
	link_regions
	in_region ams bk-ledger backup saved
	publish_round confirmed
	wait_until 60 is_caught_up fra ams
	restore_region ams saved
	start_ams
	receives confirmed
}

# restore_both: saves fra, and restores it together with the older backup of ams.
restore_both() {
	wait_until 60 is_caught_up fra ams
	in_region fra bk-ledger backup newer
	restore_region ams older
	restore_region fra newer
	start_ams
	start_fra
}

@test "after both regions are restored, the older one gets what the newer one has" {
	two_regions
	link_regions
	publish_round both
	wait_until 60 is_caught_up fra ams
	in_region ams bk-ledger backup older
	# A hub saves the first confirmation in a new ledger at once.
	stop fra-h1 KILL
	start_fra
	publish_round newer
	restore_both
	receives both newer
}

@test "after both regions are restored, the older one warns of what it cannot get" {
	two_regions
	link_regions
	in_region ams bk-ledger backup older
	publish_round newer
	wait_until 60 is_caught_up fra ams
	# An orderly stop writes a snapshot, before which no stream can resume.
	stop fra-h1
	start_fra
	restore_both
	wait_until 60 grep -q 'region fra: .* may be missing' ams-h1.log
}

@test "a restored region gets no warning if its peer had restarted without any messages" {
	two_regions
	link_regions
	in_region ams bk-ledger backup saved
	stop fra-h1
	start_fra
	in_region fra hub-sub -s x -c 0 unused
	in_region fra hub-relay --delete unused --yes
	wait_until 60 is_caught_up fra ams
	restore_region ams saved
	start_ams
	receives
}

@test "a restored region gets no messages from before its first link" {
	two_regions
	seq -f 't%g' 40 >topics
	start_region_hub ams h1
	start_region_hub fra h1
	in_region ams hub-sub -s x -c 0 --topics topics
	in_region fra hub-sub -s x -c 0 --topics topics
	publish_round unlinked
	in_region ams bk-ledger backup saved
	restore_region ams saved
	stop fra-h1
	start_ams
	start_fra
	receives
}
