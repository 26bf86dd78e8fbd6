# Helpers that send raw operations as the machine web; see t/lib/helper/raw-client.c.
# shellcheck shell=bash disable=SC2034,SC2154 # variables of common.bash and of the tests

# two_machines [BOOKIES [RIGHT...]]: starts a cluster in which web and db have one log each,
# with one closed ledger. Sets $chain and $closed for app.web, $db_chain and $db_ledger for
# app.db, the bookies' ids $b1 to $b3, and the time $now in milliseconds.
two_machines() {
	new_gated_cluster "${1:-1}"
	echo "db $(new_machine db) own" >>server.peers
	list_machine web own "${@:2}"
	seq 3 | on db bk-add app.db
	seq 3 | on web bk-add --ensemble "${1:-1}" --write-quorum "${1:-1}" app.web
	chain=$(chain_of app.web) closed=$(last_ledger app.web)
	db_chain=$(chain_of app.db) db_ledger=$(last_ledger app.db)
	b1=127.0.0.1:${port[b1]} b2=127.0.0.1:${port[b2]:-} b3=127.0.0.1:${port[b3]:-}
	now=$((EPOCHSECONDS * 1000 + 1000))
	# These commands make the loaded ledger that of a new, open one of app.web.
	blank=("load $closed" 'field state 1' 'field last -1' 'field length 0')
}

# Lets the server's programs write to a single bookie.
with_one_copy() {
	printf '%s 1\n' ensemble write-quorum ack-quorum >>server.conf
}

# raw_as MACHINE COMMAND...: sends the commands over one connection.
raw_as() {
	printf '%s\n' "${@:2}" |
	    raw-client "bk://127.0.0.1:${port[gate]}" "$1.key" client.peers 2>>raw.log
}

raw() {
	raw_as web "$@"
}

# stored PATH: prints a node as the server sees it, in the notation of raw-client.
stored() {
	raw_as server "get $1" | sed 's/^OK //'
}

chain_of() {
	stored "-bk/names/$1"
}

last_ledger() {
	bk-ledger list -o '%l\n' "$1" | tail -n 1
}

# answers STATUS COMMAND...: the last response has this status, and all others are OK.
answers() {
	local got
	got=$(raw "${@:2}" | cut -d ' ' -f 1 | tr '\n' ' ')
	[[ $got =~ ^(OK )*$1\ $ ]] || fail "expected $1 for '${*: -1}', but got: $got"
}

refused() {
	answers EACCESS "$@"
}

# new_ledger [COMMAND...]: edits and creates an unlisted ledger of app.web, and sets $new.
new_ledger() {
	local output
	output=$(raw id "${blank[@]}" "$@" 'create $ .')
	[[ $output =~ ^OK\ ([0-9]+).OK$ ]] || fail "cannot create a ledger: $output" || return
	new=${BASH_REMATCH[1]}
}

# open_ledger [COMMAND...]: appends such a ledger as $open, with the confirmed entries a, b
# and c on all bookies. Their times are $now and the next two seconds.
open_ledger() {
	local name commands=()
	new_ledger "$@"
	open=$new
	for name in b1 b2 b3; do
		if [[ -z ${pid[$name]:-} ]] || has_ended "${pid[$name]}"; then
			continue
		fi
		commands+=("add ${!name} $open - -1 0 $now a"
		    "add ${!name} $open - 0 1 $((now + 1000)) b"
		    "add ${!name} $open - 1 2 $((now + 2000)) c" "lac ${!name} $open - 2")
	done
	answers OK "append $chain $open" "load $open" "${commands[@]}"
}

# closes STATUS LAST [COMMAND...]: tries to close $open at this entry.
closes() {
	answers "$1" "load $open" 'field state 3' "field last $2" 'field length 3' "${@:3}" \
	    "set $open ."
}

# has_lines LINES [OPTION...]: bk-read prints these lines of app.web.
has_lines() {
	local got
	got=$(bk-read "${@:2}" app.web | tr '\n' ' ')
	[ "$got" = "$1 " ] || fail "the log shows '$got' instead of '$1'"
}

# since MILLISECONDS: prints the option that selects the entries from that time on.
since() {
	echo "--since=@$(($1 / 1000))"
}
