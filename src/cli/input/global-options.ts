/**
 * How a command declares which options of the program it uses. The program parses them all, since
 * they may stand before the command's name too.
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

/** Declares a command that asks no server, and so uses neither `--server` nor `--token`. */
export function withoutServer(command: Command): Command {
  WITHOUT_SERVER.add(command)
  return command
}

export function asksServer(command: Command): boolean {
  return !WITHOUT_SERVER.has(command)
}

/** How many of `--repository` the command has declared. */
export function repositoriesOf(command: Command): 'none' | 'one' | 'several' {
  const option = command.options.find(({ long }) => long === '--repository')
  if (option === undefined) return 'none'
  return option.parseArg === undefined ? 'one' : 'several'
}
