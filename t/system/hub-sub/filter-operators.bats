#!/usr/bin/env bats
# hub-sub --where refuses the operators of other tools, with which it would discard every job.
# stores: local
# files: in memory

# shellcheck disable=SC2154 # variables of bats and of common.bash
load ../../lib/shell/common
load ../../lib/shell/acceptance
load ../../lib/shell/subs

@test "the values of --where stay literal" {
	local pair n=0
	minimal_region
	for pair in 'id=<ann@example.org>' 'key=YQ==' 'k=a=>b' 'k=a or b=1' 'k=5xx' 'a~b=c~' 'k=' "k='a'"; do
		sub -s "x$((++n))" --where "$pair" -c 0 t
		hub-pub -H k=other -m other t
		hub-pub -H "$pair" -m "$n" t
		[ "$(sub -s "x$n" -c 1 t | cat)" = "$n" ]
	done
}

# bats test_tags=quick
@test "--where refuses the operators of other tools, and keeps the stored filter" {
	minimal_region
	sub -s x --where kind=mail -c 0 t
	hub-pub -H kind=mail -m kept t
	for sign in '==' '=~' '~=' '=>' '=<'; do
		run -64 sub -y -s x --where a=1 --where "kind${sign}mail" -c 0 t
		[[ $output = *"$sign is not an operator"*"as in 'kind=mail'"* ]]
	done
	[ "$(sub -s x -c 1 t | cat)" = kept ]
}

@test "a stored filter whose value begins with = keeps working" {
	minimal_region
	# This request subscribes x to t with the filter k==v.
	exec 7<>"/dev/tcp/127.0.0.1/${port[h1]}"
	printf '%b' '\0\0\0\x2c\x08\x01\x10\x01\x20\x01\x28\0\x32\x01t\xaa\x03\x1e\x12\x01x\x18\x02\x20\x01' \
	    '\x32\x15\x0a\x09\x0a\x07\x0a\x01k\x12\x02=v\x1a\x08bk.equal' >&7
	timeout 60 head -c 4 <&7 >response
	exec 7>&-
	hub-pub -H k=v -m skipped t
	hub-pub -H k==v -m wanted t
	[ "$(sub -s x -c 1 t | cat)" = wanted ]
}
