/**
 * Options that a command accepts and that would have no effect. They get a warning, not a refusal,
 * since scripts may have passed them to an earlier release.
 */
import type { Command } from 'commander'
import { asksServer, repositoriesOf } from './global-options.ts'

/** Call it when all commands are defined. */
export function warnOfUnusedOptions(program: Command, warn: (text: string) => void): void {
  const repeated = new Set<string>()
  watchRepeated(program, repeated)
  program.hook('preAction', (_program, command) => {
    const fullName = `${program.name()} ${pathOf(command)}`
    const { server, token, repository = [] } = program.opts()
    const takes = repositoriesOf(command)
    const isLocal = !asksServer(command)
    if (takes === 'one' && new Set(repository).size > 1) repeated.add('--repository')
    if (takes === 'none' && repository.length > 0) {
      warn(`--repository has no effect on ${fullName}`)
    }
    if (isLocal && server !== undefined) warn(`--server has no effect on ${fullName}`)
    if (isLocal && token !== undefined) warn(`--token has no effect on ${fullName}`)
    for (const flag of repeated)
      warn(`${fullName} accepts ${flag} only once; the last value is used`)
  })
}

/** `trash list` */
export function pathOf(command: Command): string {
  const { parent } = command
  return parent?.parent ? `${pathOf(parent)} ${command.name()}` : command.name()
}

/** Adds each option that is given with different values and does not collect them. */
function watchRepeated(command: Command, repeated: Set<string>): void {
  for (const option of command.options) {
    if (!option.required || option.variadic) continue
    const given = new Set<string>()
    command.on(`option:${option.name()}`, (value: string) => {
      given.add(value)
      const isList = Array.isArray(command.getOptionValue(option.attributeName()))
      if (given.size > 1 && !isList) repeated.add(`--${option.name()}`)
    })
  }
  for (const child of command.commands) watchRepeated(child, repeated)
}
