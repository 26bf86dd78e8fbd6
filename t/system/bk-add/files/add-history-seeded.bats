#!/usr/bin/env bats
# An import stores each line once and in order through seeded kills, runs of logrotate
# and expiry. HISTORY_SEEDS selects other seeds.
# stores: local
# limit: 200 s

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and common.bash
load ../../../lib/shell/common
load ../../../lib/shell/rotation
load ../../../lib/shell/history

# write KIND N: appends N numbered lines to the file, and to the list of their kind.
write() {
	[ -s "$file" ] || ((seed % 2)) || echo header | tee -a header >>"$file"
	seq -f "$1 %g" $((written + 1)) $((written + $2)) | tee -a "$1" >>"$file"
	written=$((written + $2))
}

rotate_and_write() {
	rotate "${directives[@]}"
	write new $((1 + RANDOM % 20))
}

choose_directives() {
	local tools=(gzip zstd xz bzip2) suffixes=(gz zst xz bz2) i=$((seed % 4))
	directives=(create compress "compresscmd $(command -v "${tools[i]}")"
	    "compressext .${suffixes[i]}" 'compressoptions -1')
	((RANDOM % 3)) || directives[0]=copytruncate
	((RANDOM % 2)) || directives+=(delaycompress)
}

# Interrupts an import while it has old lines left.
interrupt_import() {
	local modes=(-F --wait)
	start_import $((1 + RANDOM % 600)) "${modes[RANDOM % 2]}" "${options[@]}"
	((RANDOM % 2)) || rotate_and_write
	stop add KILL
	run -1 grep -E 'missing|repeated|older|ignoring' add.log
}

play() {
	local seed=$1 written=0 directives kind options=()
	echo "seed $seed"
	RANDOM=$seed
	rm -f logs/* rotate.state
	truncate -s 0 old new header stored
	choose_directives
	((seed % 4 != 2)) || options=('--multiline=[0-8]$')
	for _ in {1..8}; do
		write old $((700 + RANDOM % 200))
		rotate "${directives[@]}"
	done
	write new 5
	for _ in 1 2 3 4; do
		interrupt_import
		((RANDOM % 2)) || rotate_and_write
		((RANDOM % 3)) || save_and_expire
	done
	resume
	save_and_expire
	rotate_and_write
	resume
	bk-read log >>stored
	for kind in old new header; do
		sed -n "/^$kind/p" stored | cmp - $kind
	done
	[ "$(wc -l <stored)" -eq "$(cat old new header | wc -l)" ]
	bk-ledger delete -y log
}

save_and_expire() {
	bk-add log </dev/null
	bk-read log >>stored
	expire
}

@test "an import stores each line once through kills, rotations and expiry" {
	local seed
	for seed in ${HISTORY_SEEDS:-1 2 3 4 6}; do
		play "$seed"
	done
}
