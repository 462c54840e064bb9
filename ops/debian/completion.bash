# Bash completion for actorha(8). The program itself suggests the words; where it has none, Bash offers file names.
_actorha() {
  local word=${COMP_WORDS[COMP_CWORD]} line="${COMP_WORDS[*]:1:COMP_CWORD}" suggestion
  COMPREPLY=()
  while IFS= read -r suggestion; do
    case $suggestion in
      /* | '' | '-?') ;;
      -*) [[ $word == -* && $suggestion == "$word"* ]] && COMPREPLY+=("$suggestion") ;;
      "$word"*) COMPREPLY+=("$suggestion") ;;
    esac
  done < <(actorha "[suggest:${#line}]" "$line" 2>/dev/null)
  return 0
}
complete -o default -F _actorha actorha
