#!/usr/bin/env bats
# bk-tour(7), typed as it stands there: each command, in order, and what it says.
# limit: 180 s

load ../lib/shell/common
load ../lib/shell/examples

# part TITLE...: the displays under these headings, one after the other.
part() {
	local title n text
	for title; do
		for ((n = 1; ; n++)); do
			text=$(display bk-tour.7 "$title" $n)
			[ -n "$text" ] || break
			printf '%s\n' "$text"
		done
	done
}

# columns: blanks as on a page, where tabs are none.
columns() {
	tr -s '\t ' ' '
}

# says_as_printed: the commands of "printed" say what stands there, in that order.
says_as_printed() {
	commands <printed >script
	bash script 2>&1 | columns >said
	grep -v '^\$ ' printed | columns | sed "s,~/.local/state,$XDG_STATE_HOME,
	    s,^10\.0\.0\..:3181,ADDRESS," >want
	sed -i -E 's,^[0-9.]+:[0-9]+ (up|down)$,ADDRESS \1,' said
	diff want said
}

@test "one machine" {
	part 'Lines in, lines out' 'Names and ledgers' Follow 'Kill a bookie' \
	    'What is stored, and what is not' Topics >printed
	says_as_printed
}

# service NAME TITLE N OPTION...: a daemon of the page, as on a machine of its
# own; the page's three ZooKeeper servers are one here.
service() {
	local name=$1
	display bk-tour.7 "$2" "$3" | commands |
	    sed "s,^,exec ,; s,//one\,two\,three/,//$ZK/,; s,/srv/bk,$dir/$name,
	    s|\$| ${*:4}|" >"$name.service"
	start "$name" bash "$name.service"
}

bookies_are() {
	[ "$(bk-ledger bookies -o '%s\n' | grep -cx up)" -eq "$1" ]
}

is_written() {
	bk-ledger list million 2>/dev/null | grep -q OPEN
}

@test "three machines" {
	has_displays bk-tour.7 13
	start_zookeeper
	display bk-tour.7 'The cluster' 1 | sed "s,//one\,two\,three/,//$ZK/," \
	    >printed
	export BK_CLUSTER=zk://$ZK/ledgers
	says_as_printed
	local b
	for b in one two three; do
		port["$b"]=$(free_port)
		service $b 'The cluster' 2 --listen "127.0.0.1:${port[$b]}"
	done
	wait_until 60 bookies_are 3
	display bk-tour.7 'The cluster' 3 >printed
	says_as_printed

	# The plug is pulled while the page's million is written.
	# The second half of the input waits for that, so the ledger stays open.
	declare -f wait_until fail >script
	cat >>script <<-'END'
		seq() {
			command seq "$1" $(($2 / 2))
			wait_until 120 test -e killed
			command seq $(($2 / 2 + 1)) "$2"
		}
	END
	display bk-tour.7 'Lose one' 1 | commands >>script
	start million bash -e script
	wait_until 60 is_written
	stop two KILL
	touch killed
	wait_until 60 has_ended "${pid[million]}"
	[ "$(cat million.out)" = $'stored\nall there' ]
	service two 'The cluster' 2 --listen "127.0.0.1:${port[two]}"
	wait_until 60 bookies_are 3
	display bk-tour.7 'Lose one' 2 >printed
	says_as_printed

	service hub 'Topics there' 1 --listen 127.0.0.1:0
	part Topics >printed
	wait_until 60 hub-pub --probe health
	says_as_printed
}
