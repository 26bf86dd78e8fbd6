# completion.fish - fish completion for the program that the installed file is
# named after. The program computes the candidates when run with --complete.

function __bk_complete
    set -l typed (commandline -opc)
    set -l word (commandline -ct)
    set -l option (string match -r '^--[^=]*=' -- $word)
    set -l value (string replace -- "$option" '' "$word")
    for line in ($typed[1] --complete -- $typed[2..-1] "$word" 2>/dev/null)
        switch $line
            case \tFILE
                string join \n -- "$option"(__fish_complete_path "$value")
            case \tDIR
                string join \n -- "$option"(__fish_complete_directories "$value")
            case \tCOMMAND
                __fish_complete_command
            case '*'
                echo "$option$line"
        end
    end
end

complete -c (basename (status filename) .fish) -f -a '(__bk_complete)'
