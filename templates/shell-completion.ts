// Shell completion scripts. Each press of Tab runs `quorate __complete WORD…`, which prints one candidate per line,
// followed by a tab and its description. A line that begins with a tab tells the shell to complete file or folder names
// itself.

export const shells = ['bash', 'zsh', 'fish'] as const;
type Shell = (typeof shells)[number];

export const completionSubcommand = '__complete';

export const completionScripts: Readonly<Record<Shell, string>> = {
  bash: `# Completion of quorate for bash: source <(quorate completion bash)
_quorate() {
  local line typed=\${COMP_WORDS[COMP_CWORD]}
  [[ $typed == = ]] && typed=
  COMPREPLY=()
  while IFS= read -r line; do
    case $line in
      $'\\tfiles') compopt -o filenames; mapfile -t COMPREPLY < <(compgen -f -- "$typed") ;;
      $'\\tfolders') compopt -o filenames; mapfile -t COMPREPLY < <(compgen -d -- "$typed") ;;
      *) COMPREPLY+=("\${line%%$'\\t'*}") ;;
    esac
  done < <("$1" ${completionSubcommand} "\${COMP_WORDS[@]:1:COMP_CWORD-1}" "$typed" 2>/dev/null)
}
complete -F _quorate quorate
`,
  zsh: `#compdef quorate
# Completion of quorate for zsh: source <(quorate completion zsh), after compinit
_quorate() {
  local line value
  local -a candidates
  while IFS= read -r line; do
    case $line in
      $'\\tfiles') _files; return ;;
      $'\\tfolders') _files -/; return ;;
      *) value=\${line%%$'\\t'*}; candidates+=("\${value//:/\\\\:}:\${line#*$'\\t'}") ;;
    esac
  done < <("\${words[1]}" ${completionSubcommand} "\${(@)words[2,CURRENT]}" 2>/dev/null)
  _describe quorate candidates
}
if [[ \${funcstack[1]} == _quorate ]]; then _quorate "$@"; else compdef _quorate quorate; fi
`,
  fish: `# Completion of quorate for fish: quorate completion fish > ~/.config/fish/completions/quorate.fish
function __quorate_complete
    set -l words (commandline -opc)
    for line in ($words[1] ${completionSubcommand} $words[2..-1] (commandline -ct) 2>/dev/null)
        switch $line
            case \\tfiles
                __fish_complete_path (commandline -ct)
            case \\tfolders
                __fish_complete_directories (commandline -ct) ''
            case '*'
                echo $line
        end
    end
end
complete -c quorate -f -a '(__quorate_complete)'
`,
};
