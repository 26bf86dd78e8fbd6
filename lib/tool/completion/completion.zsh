#compdef bk-add bk-read bk-ledger bk-bookied hub-pub hub-sub hub-relay
# completion.zsh - completion of all programs for zsh. The program itself says
# what a word may become: --complete, see complete.h.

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
