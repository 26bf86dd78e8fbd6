#compdef bk-add bk-ship bk-journal bk-listen bk-read bk-web bk-ledger bk-bookied bk-gate hub-pub hub-sub hub-relay
# completion.zsh - zsh completion for all programs.
# The program computes the candidates when it is run with --complete.

local line
local -a offered
local -a typed=("${(@Q)words[2,CURRENT]}")
typed[-1]=${(Q)PREFIX}

compset -P '--*='
while IFS= read -r line; do
	case $line in
	$'\t'FILE) _files ;;
	$'\t'DIR) _files -/ ;;
	$'\t'COMMAND) _command_names -e ;;
	*) offered+=("${${line%%$'\t'*}//:/\\:}:${line#*$'\t'}") ;;
	esac
done < <(_call_program bk ${(q)words[1]} --complete -- ${(qq)typed})
(( $#offered == 0 )) || _describe word offered
