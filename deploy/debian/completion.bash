# Completes crema's commands and options, as `crema … --help` lists them, and the names of settings after --set.
_crema() {
  local word=$2 help commands=()
  COMPREPLY=()
  case $3 in
    --set)
      mapfile -t COMPREPLY < <(compgen -W "$(crema config explain --json 2>/dev/null | sed -n 's/^ *"name": "\(.*\)",*$/\1=/p')" -- "$word")
      compopt -o nospace
      return ;;
    --config | --data) return ;;
  esac
  for help in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    [[ $help == -* ]] && break
    commands+=("$help")
  done
  help=$(crema "${commands[@]}" --help 2>/dev/null) || return
  # Long option names, then the first word of each subcommand, and the allowed values of positional arguments.
  mapfile -t COMPREPLY < <(compgen -W "$(sed -n \
    -e 's/^  \(-.,\)\{0,1\}\(--[a-z-]*\).*/\2/p' \
    -e '/commands:$/,/^$/s/^  \([a-z]*\) .*/\1/p' \
    -e '/^Positionals:/,/^$/s/^  .*:{\(.*\)}.*/\1/p' <<<"$help" | tr , ' ')" -- "$word")
}
complete -o default -F _crema crema
