/**
 * Shell completion. The scripts call `aether complete` for each completion, so they remain correct
 * after an upgrade. If there are no candidates, the shell completes file names.
 */

import { Argument, type Command, type Option } from 'commander'
import { withoutServer } from '../input/global-options.ts'
import { findCommand, namesOf } from './help.ts'

const SCRIPTS = {
  bash: `_aether() {
  local IFS=$'\\n'
  COMPREPLY=($(aether complete --word="$2" -- "\${COMP_WORDS[@]:1:COMP_CWORD-1}" | cut -f1))
}
complete -o default -F _aether aether
`,
  zsh: `#compdef aether
_aether() {
  local -a found
  found=(\${(f)"$(aether complete --word="$PREFIX" -- "\${(@)words[2,CURRENT-1]}")"})
  found=("\${(@)found/$'\\t'/:}")
  if (( $#found )); then _describe aether found; else _files; fi
}
if [[ $funcstack[1] == _aether ]]; then _aether "$@"; else compdef _aether aether; fi
`,
  fish: `function __aether_complete
  set -l word (commandline --current-token --cut-at-cursor)
  set -l before (commandline --current-process --cut-at-cursor --tokenize)
  set -e before[1]
  aether complete --word="$word" -- $before | string match '*'; or __fish_complete_path "$word"
end
complete --command aether --no-files --arguments '(__aether_complete)'
`,
  powershell: `Register-ArgumentCompleter -Native -CommandName aether -ScriptBlock {
  param($word, $ast, $cursor)
  $before = @($ast.CommandElements | Select-Object -Skip 1 |
    Where-Object { $_.Extent.EndOffset -lt $cursor } | ForEach-Object { $_.Extent.Text })
  aether complete "--word=$word" '--' @before | ForEach-Object {
    $name, $description = $_ -split "\`t"
    [System.Management.Automation.CompletionResult]::new($name, $name, 'ParameterValue', "$name $description")
  }
}
`,
}

type Candidate = readonly [word: string, description: string]

export function defineCompletion(program: Command, write: (text: string) => void): void {
  withoutServer(program.command('completion'))
    .description('print a shell completion script for commands and options')
    .addArgument(new Argument('<shell>', 'your shell').choices(Object.keys(SCRIPTS)))
    .action((shell: keyof typeof SCRIPTS) => write(SCRIPTS[shell]))
  program
    .command('complete [before...]', { hidden: true })
    .option('--word <text>', 'the part of the word that was typed so far', '')
    .action((before: string[], { word }: { word: string }) => {
      const matching = candidates(program, before, word).filter(([it]) => it.startsWith(word))
      write(matching.map((candidate) => `${candidate.join('\t')}\n`).join(''))
    })
}

function candidates(program: Command, before: readonly string[], word: string): Candidate[] {
  // Arguments after `--` belong to another program.
  if (before.includes('--')) return []
  const command = findCommand(program, before)
  const help = command.createHelp()
  const inherited = program.options.filter(({ long }) => long !== '--repository')
  const options = [...help.visibleOptions(command), ...(command === program ? [] : inherited)]
  const optionWithValue = (flag: string | undefined) =>
    options.find((it) => it.required && flag !== undefined && isNamed(it, flag))
  const option = optionWithValue(before.at(-1))
  if (option !== undefined) return choicesOf(option)
  if (word.startsWith('-')) return options.map((it) => [it.long ?? it.flags, it.description])
  if (command.commands.length > 0) {
    return help.visibleCommands(command).map((it) => [it.name(), help.subcommandDescription(it)])
  }
  const positionals = before
    .slice(before.findIndex((it) => namesOf(command).includes(it)) + 1)
    .filter(
      (it, index, all) => !it.startsWith('-') && optionWithValue(all[index - 1]) === undefined,
    )
  return choicesOf(command.registeredArguments[positionals.length])
}

function isNamed({ long, short }: Option, flag: string): boolean {
  return flag === long || flag === short
}

function choicesOf(parameter: Argument | Option | undefined): Candidate[] {
  return (parameter?.argChoices ?? []).map((choice) => [choice, ''])
}
