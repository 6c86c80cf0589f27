/**
 * Lets a command declare which global options it uses. The root program parses all global options,
 * because they may also appear before the command name.
 */
import { type Command, Option } from 'commander'
import { collect } from './collect.ts'

const WITHOUT_SERVER = new WeakSet<Command>()

export function repositoryOption(description = 'only this repository'): Option {
  return new Option('--repository <name>', description)
}

export function repositoriesOption(): Option {
  return new Option('--repository <name>', 'only this repository; repeatable').argParser(collect)
}

/** Marks a command as local: it contacts no server, and ignores `--server` and `--token`. */
export function withoutServer(command: Command): Command {
  WITHOUT_SERVER.add(command)
  return command
}

export function usesServer(command: Command): boolean {
  return !WITHOUT_SERVER.has(command)
}

/** Returns how many `--repository` values the command accepts. */
export function repositoryArity(command: Command): 'none' | 'one' | 'several' {
  const option = command.options.find(({ long }) => long === '--repository')
  if (option === undefined) return 'none'
  return option.parseArg === undefined ? 'one' : 'several'
}
