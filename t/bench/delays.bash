# delays.bash: one hub and one bookie with a million delayed log lines, all in one shard.
# It uses the helpers and BENCH_TOPICS of hubs.bash and connected.bash. Loaded by run.
# shellcheck shell=bash disable=SC2154

# Kills the hub, and sets $ms to the time until a new one has stored a message.
replace_hub() {
	local start=${EPOCHREALTIME/./}
	kill -9 "$hub"
	wait "$hub" 2>/dev/null
	start_hub h1
	hub=${pids[-1]}
	on_bench hub-pub -m probe later || die "hub-pub"
	ms=$(((${EPOCHREALTIME/./} - start) / 1000))
}

# Prints the longest time from the due time of five messages to their arrival, in ms.
lateness() {
	local due
	for _ in {1..5}; do
		due=$((EPOCHSECONDS + 2))
		on_bench hub-pub --at "@$due" -m due later || die "hub-pub"
		on_bench hub-sub -s x -c 1 later >/dev/null || die "hub-sub"
		echo $((${EPOCHREALTIME/./} / 1000 - due * 1000))
	done | sort -n | tail -n 1
}

# Prints the kB in the closed ledgers, once the hub has freed all that it can.
kept_kb() {
	on_bench hub-sub -s x --drain later >/dev/null || die "hub-sub"
	on_bench bk-ledger compact || die "bk-ledger compact"
	on_bench bk-ledger list -J | jq -s 'map(.length // 0) | add / 1000 | floor'
}

measure_delays() {
	local ms empty_ms memory alone part
	reset_servers
	restart
	access_log "$topics" >"$dir/messages"
	on_bench hub-sub -s x -c 0 later || die "hub-sub"
	replace_hub
	empty_ms=$ms memory=$(resident "$hub")
	on_bench hub-pub --delay 400d later "$dir/messages" || die "hub-pub"
	report "bytes of memory per delayed message" \
	    $((($(resident "$hub") - memory) / topics)) "<= 100"
	replace_hub
	[ "$(hub_metric h1 delayed_messages)" = "$topics" ] || die "messages are missing"
	report "ms of failover without delayed messages" "$empty_ms"
	# A result must be positive, but noise can hide the whole difference.
	report "ms that $topics delayed messages add" \
	    $((ms > empty_ms ? ms - empty_ms : 1)) "<= 3000"
	alone=$(kept_kb)
	report "ms late, $topics others waiting" "$(lateness)" "<= 1000"

	# The same messages now alternate with twice as many that get consumed.
	on_bench hub-pub --cancel all -y later || die "hub-pub"
	split -n l/100 "$dir/messages" "$dir/part."
	for part in "$dir"/part.*; do
		on_bench hub-pub --delay 400d later "$part" || die "hub-pub"
		on_bench hub-pub later "$part" "$part" || die "hub-pub"
		rm "$part"
	done
	on_bench hub-sub -s x --drain later >/dev/null || die "hub-sub"
	on_bench bk-ledger compact || die "bk-ledger compact"
	replace_hub
	compare "kB kept among consumed messages" "delayed only" "$(kept_kb)" "$alone" "<= 1.1"
	kill_bookies
}
