#!/usr/bin/env bats
# What --omit and --mask do to a file, as bk-ship --preview shows it without a cluster.
# sanitizers

# shellcheck disable=SC2154 # variables of bats and common.bash
load ../../../lib/shell/common

setup() {
	enter_own_folder
	export BK_CLUSTER=local:$dir/absent
	token='token=\K[^&"\s]+'
}

# previews INPUT OUTPUT OPTION...: both texts are formats of printf.
# shellcheck disable=SC2059
previews() {
	printf "$1" >input
	bk-ship --preview "${@:3}" input >output 2>errors
	printf "$2" | cmp - output || fail "unexpected preview: $(cat -v output)"
}

# bats test_tags=quick
@test "the preview counts the entries of each rule, and keeps a stack trace with its line" {
	local t='2026-01-01 10:00:00'
	previews "$t ping\n$t token=ab token=c\n$t ping\n\tat A.b(A.java:1) token=d\n$t ok\n" \
	    "$t token=** token=*\n$t ping\n\tat A.b(A.java:1) token=*\n$t ok\n" \
	    --omit ping --omit '' --mask "$token" --mask never
	diff - errors <<-END
	1 entry omitted by --omit ping
	2 entries masked by --mask $token
	0 entries masked by --mask never
	END
	gzip -k input
	bk-ship --preview --omit ping --mask "$token" input.gz | cmp - output
	run -66 bk-ship --preview missing
	[ ! -e absent ]
}

# bats test_tags=ci
@test "each mask sees each unmasked line, whatever its bytes" {
	previews 'token=ab\n' '********\n' --mask 'token=' --mask "$token"
	previews 'axxb\n\n' 'a**b\n\n' --mask 'x*'
	previews 'a secret 12\n\n' 'a ****** **\n' --mask '\d*|secret' --omit '^$'
	previews 'k=ab\r\nping\r\n' 'k=**\r\n' --mask '^k=\K\w+$' --omit 'ping$'
	previews '\377\0 token=\376a\n' '\377\0 token=**\n' --mask "$token"
	previews 'k\0=\0a\0b\0\n' 'k\0=\0*\0*\0\n' --mask 'k=\K\w+'
	previews 'ping\nk=a\nb\0ping\0' 'ping\nk=*\nb\0' -0 --mask 'k=\K[^&]+' --omit ping
}

# bats test_tags=ci
@test "a rule finds a line that lacks the last letter of its expression" {
	previews 'PING\nKEY\nab\nok\n' '***\n**\nok\n' --omit '(?i)ping' --mask '(?i:key)' --mask 'abc?|xyz'
}

# bats test_tags=quick
@test "a class of one letter's two cases matches both" {
	previews 'pin=1\nPIN=2\nok\nOK\nx\n' 'pin=*\nPIN=*\nx\n' \
	    --mask '[Pp][Ii][Nn]\W\K\d+' --omit '[oO][kK]'
}

# bats test_tags=ci
@test "each of a container's lines is judged by its own decoded text" {
	local a='{"log":"2026-01-01 10:00:00 ' z='\\n","stream":"stdout","time":"2026-01-01T10:00:00Z"}\n'
	previews "${a}ok$z${a}\\\\u0070ing$z${a}token\\\\u003da$z${a}ok$z${a}ping$z${a}token=b$z" \
	    "${a}ok$z${a}token\\\\u003d*$z${a}ok$z${a}token=*$z" --container --omit ping --mask "$token"
}

# bats test_tags=ci
@test "an expression with a non-ASCII character or a property matches characters" {
	previews 'Ключ=яд x\n' 'Ключ=**** x\n' --mask '(?i)ключ=\K\w+'
	previews 'é\nö\nk=Jü\n' 'é\nk=***\n' --omit '[äö]' --mask 'k=\K\p{L}+'
	previews 'é=a\377b c\n' 'é=*** c\n' --mask 'é=\K\S+'
}

# bats test_tags=quick
@test "every match of characters is masked, before and after invalid bytes" {
	local rule=(--mask '(?i)ключ=\K\p{L}+') in='Ключ=я КЛЮЧ=юг' out='Ключ=** КЛЮЧ=****'
	previews "$in $in\n" "$out $out\n" "${rule[@]}"
	previews "$in\377$in \200\200 $in\321\n" "$out\377$out \200\200 $out\321\n" "${rule[@]}"
	previews "$in é\377$in é\n" "$out **\377$out **\n" "${rule[@]}" --mask '(?i)É'
	# An invalid byte is not the start or the end of a line.
	previews 'a é\377aé é\n' '* é\377*é **\n' --mask '(?i)a|É$'
	previews 'aé\377aé\n' '***\377*é\n' --mask '(?i)a|(?<=^a)É'
	previews 'aé\377aé\n' '***\377*é\n' --mask '(?i)a|(?<=\Aa)É'
}

# bats test_tags=ci
@test "the attributes of Docker's envelope are masked" {
	local start='{"log":"a\\n","stream":"stdout","attrs":{"A":"b","URL":"?token='
	local end='\\""},"time":"2026-01-01T10:00:00Z"}\n'
	previews "${start}ab$end" "$start**$end" --container --mask "$token"
}

# bats test_tags=quick
@test "an envelope's other strings are masked, and so is the text that follows it" {
	local own='"log":"a\\n","stream":"stdout","time":"2026-01-01T10:00:00Z"' line
	for line in "{$own,"'"url":"?token=@"}' '{"url":"?token\\u003d@",'"$own}" \
	    "{$own,"'"pod":{"time":["b","token=@"]}}' "{$own} token=@" "{$own} {token=@ }"; do
		previews "${line/@/xy}\n" "${line/@/**}\n" --container --mask "$token"
	done
	previews "{$own,"'"url" : "stdout 2026"}\n' "{$own,"'"url" : "****** ****"}\n' --container \
	    --mask 'stdout|2026|url'
}

# bats test_tags=quick
@test "the parts of a container's line are one line, and its envelopes stay valid" {
	local out='2026-01-01T10:00:00Z stdout' err='2026-01-01T10:00:00Z stderr'
	local end='","stream":"stdout","time":"2026-01-01T10:00:00Z"}\n'
	previews "$out P tok\n$err F en=x\n$out P en=a\n$out F b c\n$out P pi\n$out F ng\n" \
	    "$out P tok\n$err F en=x\n$out P en=*\n$out F * c\n" --container --mask "$token" --omit ping
	previews "$out P pi\n$err F crash\n$out F ng\n" "$out P pi\n$err F crash\n$out F ng\n" \
	    --container --omit ping
	previews '{"log":"token\\u003da\\\\\\ud83d\\ude00\\"é\\n'"$end" \
	    '{"log":"token\\u003d***************\\"**\\n'"$end" --container --mask "$token" --mask '\xa9'
	previews '{"log":"a\\"b\\n'"$end" '{"log":"****\\n'"$end" --container --mask '.*'
	previews "$out F one\n$out P token=a\n" "$out F one\n" --container --mask "$token"
	grep -q 'withholding the last line' errors
}

# bats test_tags=quick
@test "an oversized line is never omitted, and is masked on each side of the cut" {
	perl -e 'print "ping", "x" x 6000000, "\nnext\n"' >input
	bk-ship --preview --omit 'ping|x' --mask "$token" input >output
	[ "$(tr -s 'x*' <output)" = 'pingx*x' ]
	[ "$(tr -cd '*' <output | wc -c)" = 2048 ]
}

# bats test_tags=quick
@test "a failing expression masks the whole line, and no diagnostic quotes an expression" {
	local line=aaaaaaaaaaaaaaaaaaaaaaaaaaaaaa-b costly='(*NO_JIT)(*LIMIT_MATCH=100)^c|(a+)+b'
	previews "c$line\nok\n$line\n" "${line//?/*}*\nok\n${line//?/*}\n" --mask "$costly"
	[ "$(grep -c 'cannot match a line' errors)" = 1 ]
	[ "$(grep -c aaa errors)" = 0 ]
	previews "$line\n" "$line\n" --omit "$costly"
	run -64 bk-ship --mask a --mask 'hunter2(' app input
	[[ $output = *'--mask, expression 2: missing closing'* && $output != *hunter2* ]]
}
