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
      const matching = candidates(program, before, word).filter(([name]) => name.startsWith(word))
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
  const pendingOption = findOptionWithValue(options, before.at(-1))
  if (pendingOption !== undefined) return choicesOf(pendingOption)
  if (word.startsWith('-')) {
    return options.map(({ long, flags, description }) => [long ?? flags, description])
  }
  if (command.commands.length > 0) {
    const subcommands = help.visibleCommands(command)
    return subcommands.map((child) => [child.name(), help.subcommandDescription(child)])
  }
  const commandIndex = before.findIndex((arg) => namesOf(command).includes(arg))
  const position = countPositionals(before.slice(commandIndex + 1), options)
  return choicesOf(command.registeredArguments[position])
}

/** Counts the arguments that are neither options nor option values. */
function countPositionals(args: readonly string[], options: readonly Option[]): number {
  const positionals = args.filter((arg, index) => {
    const isOptionValue = findOptionWithValue(options, args[index - 1]) !== undefined
    return !arg.startsWith('-') && !isOptionValue
  })
  return positionals.length
}

/** Finds the option that `flag` names, if that option requires a value. */
function findOptionWithValue(
  options: readonly Option[],
  flag: string | undefined,
): Option | undefined {
  if (flag === undefined) return undefined
  return options.find(({ required, long, short }) => required && (flag === long || flag === short))
}

function choicesOf(parameter: Argument | Option | undefined): Candidate[] {
  return (parameter?.argChoices ?? []).map((choice) => [choice, ''])
}
