/**
 * Warns about options that a command accepts but ignores. They are not errors, because a script
 * may pass the same global options to every command.
 */
import type { Command } from 'commander'
import { repositoryArity, usesServer } from './global-options.ts'

/** Installs the hook that prints the warnings. Call it after all commands are defined. */
export function warnOfUnusedOptions(program: Command, warn: (text: string) => void): void {
  const repeated = new Set<string>()
  watchRepeated(program, repeated)
  program.hook('preAction', (_program, command) => {
    const fullName = `${program.name()} ${commandPath(command)}`
    const { server, token, repository = [] } = program.opts()
    const arity = repositoryArity(command)
    const isLocal = !usesServer(command)
    if (arity === 'one' && new Set(repository).size > 1) repeated.add('--repository')
    if (arity === 'none' && repository.length > 0) {
      warn(`--repository has no effect on ${fullName}`)
    }
    if (isLocal && server !== undefined) warn(`--server has no effect on ${fullName}`)
    if (isLocal && token !== undefined) warn(`--token has no effect on ${fullName}`)
    for (const flag of repeated)
      warn(`${fullName} accepts ${flag} only once; the last value is used`)
  })
}

/** Returns a command's name with its parents but without the program name, such as `trash list`. */
export function commandPath(command: Command): string {
  const { parent } = command
  return parent?.parent ? `${commandPath(parent)} ${command.name()}` : command.name()
}

/**
 * Adds to `repeated` each single-value option that is given several times with different values.
 */
function watchRepeated(command: Command, repeated: Set<string>): void {
  for (const option of command.options) {
    if (!option.required || option.variadic) continue
    const values = new Set<string>()
    command.on(`option:${option.name()}`, (value: string) => {
      values.add(value)
      const isList = Array.isArray(command.getOptionValue(option.attributeName()))
      if (values.size > 1 && !isList) repeated.add(`--${option.name()}`)
    })
  }
  for (const child of command.commands) watchRepeated(child, repeated)
}
