# completion.bash - bash completion for all programs.
# The program computes the candidates when it is run with --complete.
# shellcheck shell=bash

# _bk PROGRAM WORD: the completion function. Bash passes only the part of the
# word after the last "=" or ":", and replaces only that part.
_bk() {
	local words line word last lead
	read -ra words <<<"${COMP_LINE:0:COMP_POINT}"
	[[ ${COMP_LINE:0:COMP_POINT} != *[[:blank:]] ]] || words+=('')
	last=${words[-1]}
	[[ $last != --*=* ]] || last=${last#*=}
	lead=${last%"${2#=}"}
	COMPREPLY=()
	while IFS= read -r line; do
		word=${line%%$'\t'*}
		case $line in
		$'\t'FILE) compopt -o default ;;
		$'\t'DIR) compopt -o dirnames ;;
		$'\t'COMMAND) mapfile -t COMPREPLY < <(compgen -c -- "$2") ;;
		*)
			# Quote the word: topic names are untrusted.
			printf -v word %q "${word#"$lead"}"
			COMPREPLY+=("$word")
			;;
		esac
	done < <("$1" --complete -- "${words[@]:1}" 2>/dev/null)
}

complete -F _bk bk-add bk-ship bk-journal bk-listen bk-read bk-web bk-ledger bk-bookied bk-gate hub-pub hub-sub hub-relay
