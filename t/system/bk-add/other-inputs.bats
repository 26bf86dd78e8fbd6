#!/usr/bin/env bats
# bk-add only stores its input, and names the program for any other kind of input.
# stores: local
# files: in memory

# shellcheck disable=SC2154 # variables of bats and of common.bash
load ../../lib/shell/common

# bats test_tags=quick
@test "an option of a shipper or of the receiver is refused, and its program is named" {
	local program words
	echo line >app.log
	while read -r program words; do
		# shellcheck disable=SC2086 # several words
		run -64 bk-add $words <app.log
		[[ $output = *"use '$program "* ]] || fail "$words: $output"
	done <<-'END'
		bk-ship -F app app.log
		bk-ship -qF app app.log
		bk-ship app app.log --foll
		bk-ship --follow app app.log
		bk-ship --resume --line-time app app.log
		bk-ship --match=app.log --resume app.%f
		bk-ship --history app app.log
		bk-ship --exclude x app
		bk-ship --rotated old app
		bk-ship --linger 1s app
		bk-ship --metrics unix:http app
		bk-ship -F app -- --journal
		bk-journal --journal app
		bk-journal -F --linger 250ms --journal app
		bk-journal --resume --j app -- -u ssh
		bk-listen --listen unix:socket app
		bk-listen --metrics unix:http --lis=unix:socket app
		bk-listen --framing lines app
		bk-listen --max-connections 1 app
		bk-listen --with-sender app
	END
	[ ! -e "$XDG_STATE_HOME/bk" ]
	[ ! -e socket ]
}

@test "a value or an operand that looks like such an option is stored" {
	echo line >./-F
	bk-add -m --resume app
	bk-add app -- -F
	POSIXLY_CORRECT=1 bk-add app -F
	[ "$(bk-read app | xargs)" = '--resume line line' ]
}

@test "bk-ship obeys the settings of bk-add" {
	echo 'bk-add.keep-time 1h' >config
	echo line >app.log
	bk-ship -C config app app.log
	[ "$(bk-ledger logs -o %a app)" = 3600000 ]
}
