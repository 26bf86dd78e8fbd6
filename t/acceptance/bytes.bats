#!/usr/bin/env bats

# shellcheck disable=SC2030,SC2031,SC2154 # variables of bats and of lib
load ../lib/shell/common
load ../lib/shell/acceptance

# comes_back NAME OPTION... <INPUT: what is added comes back the same.
comes_back() {
	local name=$1
	shift
	cat >in
	bk-add "$@" "$name" <in
	bk-read "$@" "$name" | cmp - in
}

# As perl's random numbers have it, with a seed that is told.
random_bytes() {
	perl -e 'srand $ARGV[0]; print pack "C*", map { int rand 256 } 1 .. $ARGV[1]' \
	    "$seed" "$1"
}

@test "1: any bytes come back, in every framing, at any length" {
	cluster
	local n size seed
	for size in 0 1 2 511 4096 70000 1048576; do
		n=$((n + 1))
		seed=$RANDOM
		echo "seed $seed"
		random_bytes $size >bytes
		comes_back raw$n --raw <bytes
		bk-add --raw=1000 chunks$n <bytes
		bk-read --raw chunks$n | cmp - bytes
		bk-add -w whole$n <bytes
		bk-read --raw whole$n | cmp - bytes
		bk-read -r whole$n | comes_back framed$n -r
		tr '\n' '\0' <bytes >nuls
		[ $size -eq 0 ] || printf '\0' >>nuls
		comes_back null$n -0 <nuls
		# Lines: a last newline is all that may be added.
		bk-add lines$n <bytes
		[ $size -eq 0 ] || [ "$(tail -c 1 bytes | xxd -p)" = 0a ] ||
		    echo >>bytes
		bk-read lines$n | cmp - bytes
		[ $size -eq 0 ] || printf 'ab' >>bytes
		comes_back delim$n -d ab <bytes
	done
}
