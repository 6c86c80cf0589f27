import { createHash } from 'node:crypto'
import { bytesOfText } from '../byte-text.ts'
import { integerArg, textArg } from './arguments.ts'
import { ScriptFault } from './fault.ts'
import { frozen } from './library.ts'
import { generalText } from './number-text.ts'
import type { Run } from './run.ts'
import { Table } from './table.ts'
import { type Native, NOTHING, type Value } from './values.ts'

/** The server behind a script's `redis` table. */
export type Host = {
  /** Redis version that clients see, such as `7.2.0`. */
  readonly version: string
  /** Runs a command. An error is returned as a table with an `err` field. */
  request(run: Run, args: readonly string[]): Value
}

/** Creates the `redis` table for scripts. */
export function redisLibrary(host: Host): Table {
  const [major = 0, minor = 0, patch = 0] = host.version.split('.').map(Number)
  return frozen({
    call: (run, args) => {
      const value = runCommand(host, run, args)
      const isError = value instanceof Table && value.get('err') !== undefined
      if (isError) throw new ScriptFault(value, run.site.line)
      return value
    },
    pcall: (run, args) => runCommand(host, run, args),
    error_reply: (_, args) => {
      const [text] = args
      if (typeof text !== 'string' || args.length > 1) return wrongArgumentsError()
      const message = text.replace(/^-/, '')
      return errorTable(message.includes(' ') ? message : `ERR ${message}`)
    },
    status_reply: (_, args) => {
      const [text] = args
      return typeof text === 'string' && args.length === 1
        ? Table.of({ ok: text })
        : wrongArgumentsError()
    },
    sha1hex: (run, args) => {
      if (args.length !== 1) throw errorFault(run, 'wrong number of arguments')
      run.spend(HASH_STEPS)
      return createHash('sha1')
        .update(bytesOfText(textArg(run, args, 0)))
        .digest('hex')
    },
    log: (run, args) => {
      if (args.length < 2) throw errorFault(run, 'redis.log() requires two arguments or more.')
      const level = integerArg(run, args, 0)
      if (level < 0 || level > 3) throw errorFault(run, 'Invalid debug level.')
      return NOTHING
    },
    setresp: (run, args) => {
      if (args.length !== 1) throw errorFault(run, 'redis.setresp() requires one argument.')
      const version = integerArg(run, args, 0)
      if (version !== 2 && version !== 3) throw errorFault(run, 'RESP version must be 2 or 3.')
      run.protocol = version
      return NOTHING
    },
    replicate_commands: () => true,
    acl_check_cmd: () => true,
    set_repl: () => NOTHING,
    breakpoint: () => false,
    debug: () => NOTHING,
    LOG_DEBUG: 0,
    LOG_VERBOSE: 1,
    LOG_NOTICE: 2,
    LOG_WARNING: 3,
    REPL_NONE: 0,
    REPL_AOF: 1,
    REPL_SLAVE: 2,
    REPL_REPLICA: 2,
    REPL_ALL: 3,
    REDIS_VERSION: host.version,
    REDIS_VERSION_NUM: (major << 16) | (minor << 8) | patch,
  } satisfies Record<string, Value | Native>)
}

function runCommand(host: Host, run: Run, args: readonly Value[]): Value {
  if (args.length === 0) {
    return errorTable('ERR Please specify at least one argument for this redis lib call')
  }
  const commandArgs: string[] = []
  for (const arg of args) {
    if (typeof arg === 'string') commandArgs.push(arg)
    else if (typeof arg === 'number') commandArgs.push(exactText(arg))
    else return errorTable('ERR Lua redis lib command arguments must be strings or integers')
  }
  return host.request(run, commandArgs)
}

const HASH_STEPS = 200

/** Formats a number with full precision, unlike `tostring`, which rounds to 14 digits. */
function exactText(number: number): string {
  return Number.isSafeInteger(number) ? `${number}` : generalText(number, 17)
}

export function errorTable(message: string): Table {
  return Table.of({ err: message })
}

function errorFault(run: Run, message: string): ScriptFault {
  return new ScriptFault(errorTable(`ERR ${message}`), run.site.line)
}

const wrongArgumentsError = () => errorTable('ERR wrong number or type of arguments')
