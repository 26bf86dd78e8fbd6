#!/usr/bin/env bats
# bk-bookied refuses directories that hold Apache BookKeeper's files.

load ../../lib/shell/common

# Both bookies write the same cookie, so --init provides Apache's.
setup() {
	enter_own_folder
	new_cluster
	bookie --init
}

bookie() {
	timeout 20 bk-bookied --id b1 --journal "$dir/b1/journal" \
	    --data "$dir/b1/data" "$@"
}

listing() {
	find b1 -printf '%p %s %T@\n' | sort
}

# refused FILE [OPTION...]: the bookie names the file and changes nothing.
refused() {
	local before
	before=$(listing)
	run -78 bookie "${@:2}"
	[[ $output == *"$1: written by Apache's bookie"*"bk-operate(7)"* ]]
	grep -qxF ".Sh ${output##*section }" "$top/man/bk-operate.7"
	[ "$(listing)" = "$before" ]
}

@test "each kind of Apache file is refused by -t and at startup" {
	for file in journal/current/18c2f3a9b01.txn journal/1a.txn data/0.log \
	    data/current/{0.log,lastMark,lastId,ledgers,locations,1.idx}; do
		printf BKLO >"b1/$file"
		refused "$file" -t
		refused "$file"
		rm "b1/$file"
	done
}

@test "every mode refuses Apache's directories" {
	touch b1/journal/current/1.txn
	for mode in --check --rebuild-index --upgrade --init --inspect --daemon \
	    --accept-damage --read-only "--add-dir=$dir/b1/more"; do
		refused 1.txn "$mode"
	done
	refused 1.txn --wipe -y
}

@test "--add-dir refuses to add one of Apache's directories" {
	mkdir -p b1/more/current
	touch b1/more/current/lastMark
	refused lastMark --add-dir "$dir/b1/more"
}

@test "the operator's own files are not mistaken for Apache's" {
	mkdir b1/journal/ledgers
	echo text >b1/data/b1.log
	bookie -t
}
