import { createHash } from 'node:crypto'
import { bytesOfText } from '../../byte-text.ts'
import { type Span, spanOf } from '../../engine.ts'
import {
  compileScript,
  LimitFault,
  newRun,
  ReplyReader,
  type Run,
  redisLibrary,
  runScript,
  type Script,
  ScriptFault,
  Table,
  type Value,
} from '../../lua/index.ts'
import { LimitError } from '../../undo-log.ts'
import type { Commands } from '../command.ts'
import { NO_INTEGER } from '../errors.ts'
import { answerPart, type Parts } from '../parts.ts'
import { integerIn, textOf } from '../protocol/number.ts'
import { OK, Reply } from '../protocol/reply.ts'
import { replyWith } from '../script-reply.ts'
import type { Client } from '../server/client.ts'
import type { ServerState } from '../server/server-state.ts'
import { copyOf } from '../values.ts'

/** Scripts in Lua 5.1, whose commands nothing comes between. */
export const SCRIPT_COMMANDS: Commands = {
  eval: { arity: -3, run: evaluateText },
  evalsha: { arity: -3, run: evaluateKnown },
  eval_ro: { arity: -3, run: (client) => reading(client, evaluateText) },
  evalsha_ro: { arity: -3, run: (client) => reading(client, evaluateKnown) },
  script: { arity: -2, run: (client) => answerPart(client, 'script', PARTS) },
  /** A script that a client has loaded on another process. */
  'aether.script': {
    arity: 2,
    isLocal: true,
    isPeerOnly: true,
    run: (client) => {
      load(client, client.arg(1))
    },
  },
  /** A client of another process has sent SCRIPT FLUSH. */
  'aether.flush-scripts': {
    arity: 1,
    isLocal: true,
    isPeerOnly: true,
    run: ({ service, reply }) => {
      forget(service)
      reply.ready(OK)
    },
  },
}

function evaluateText(client: Client): undefined {
  const source = client.arg(1)
  const digest = digestOf(source)
  const script = keep(client, source, digest)
  return typeof script === 'string' ? client.reply.error(script) : evaluate(client, script, digest)
}

function evaluateKnown(client: Client): undefined {
  const digest = textOf(client.arg(1)).toLowerCase()
  const known = client.service.scripts.get(digest)
  if (known !== undefined) return evaluate(client, known, digest)
  return client.reply.error('NOSCRIPT No matching script. Please use EVAL.')
}

function reading(client: Client, run: (client: Client) => undefined): undefined {
  client.mayOnlyRead = true
  run(client)
  client.mayOnlyRead = false
}

const PARTS: Parts = {
  load: {
    arity: 3,
    usage: 'LOAD <script>',
    run: (client) => {
      const loaded = load(client, client.arg(2))
      if (loaded !== undefined) client.service.places?.broadcast('aether.script', loaded)
    },
  },
  exists: {
    arity: -3,
    usage: 'EXISTS <sha1> [<sha1> ...]',
    run: (client) => {
      client.reply.array(client.count - 2)
      for (let at = 2; at < client.count; at++) {
        client.reply.isTrue(client.service.scripts.has(textOf(client.arg(at)).toLowerCase()))
      }
    },
  },
  flush: {
    arity: -2,
    usage: 'FLUSH [ASYNC|SYNC]',
    run: (client) => {
      const mode = client.count === 2 ? 'sync' : textOf(client.arg(2))
      if (client.count > 3 || !/^a?sync$/i.test(mode)) {
        return client.reply.error('ERR SCRIPT FLUSH only support SYNC|ASYNC option')
      }
      forget(client.service)
      client.service.places?.broadcast('aether.flush-scripts')
      client.reply.ready(OK)
    },
  },
  kill: {
    arity: 2,
    usage: 'KILL (never needed: a script that takes too long is stopped and undone)',
    run: ({ reply }) => reply.error('NOTBUSY No scripts in execution right now.'),
  },
}

/** Answers with the digest. Returns the text if it was not loaded before. */
function load(client: Client, source: Span): Uint8Array | undefined {
  const { reply, service } = client
  const digest = digestOf(source)
  const kept = keep(client, source, digest)
  if (typeof kept === 'string') return reply.error(kept)
  reply.text(digest)
  if (service.loadedScripts.has(digest)) return
  const text = copyOf(source)
  service.loadedScripts.set(digest, text)
  return text
}

function forget({ scripts, loadedScripts }: ServerState<Client>): void {
  scripts.clear()
  loadedScripts.clear()
}

/** The compiled script, or why it cannot run. */
function keep({ service }: Client, source: Span, digest: string): Script | string {
  const { scripts } = service
  const known = scripts.get(digest)
  if (known !== undefined) return known
  const letters = source.end - source.start
  if (letters > LETTERS_MAX) return `ERR the script is longer than ${LETTERS_MAX} bytes`
  try {
    const compiled = compileScript(textOf(source))
    const kept = [...scripts.values()].reduce((sum, script) => sum + script.sourceLength, letters)
    // A client that needs an evicted script sends it again.
    if (kept > KEPT_LETTERS_MAX || scripts.size >= SCRIPTS_MAX) forget(service)
    scripts.set(digest, compiled)
    return compiled
  } catch (cause) {
    const fault = faultIn(cause)
    return `ERR Error compiling script (new function): ${fault.message}`
  }
}

/**
 * Several times the longest script of a queue. Compiled ones take up to 200 bytes for each letter.
 */
const LETTERS_MAX = 256 * 1_024
/** Twice all those of a queue. */
const KEPT_LETTERS_MAX = 3 * LETTERS_MAX
const SCRIPTS_MAX = 1_000

function digestOf({ bytes, start, end }: Span): string {
  return createHash('sha1').update(bytes.subarray(start, end)).digest('hex')
}

function evaluate(client: Client, script: Script, digest: string): undefined {
  const keyCount = integerIn(client.arg(2))
  if (keyCount === undefined) return client.reply.error(NO_INTEGER)
  if (keyCount < 0) return client.reply.error("ERR Number of keys can't be negative")
  if (keyCount > client.count - 3) {
    return client.reply.error("ERR Number of keys can't be greater than number of args")
  }
  const { args, count } = client
  const given = Array.from({ length: count - 3 }, (_, at) => textOf(client.arg(at + 3)))
  const globals = new Table()
  globals.set('KEYS', new Table(given.slice(0, Number(keyCount))))
  globals.set('ARGV', new Table(given.slice(Number(keyCount))))
  globals.set('redis', libraryOf(client))
  const { service, reply, database } = client
  const run = newRun(globals, service.scriptGuard?.())
  const start = reply.size
  service.beginUndoable()
  try {
    replyWith(run, reply, runScript(script, run))
  } catch (cause) {
    const fault = faultIn(cause)
    const isUndone = isAtLimit(fault)
    reply.remove(start, reply.size)
    reply.error(describe(fault, digest, isUndone && client.hasWritten))
    // As in Redis, the writes before any other error stay.
    if (isUndone) service.undo()
  }
  if (client.database !== database) client.select(database)
  client.args = args
  client.count = count
  return undefined
}

/** Made once for each client that runs scripts. */
function libraryOf(client: Client): Table {
  const known = LIBRARIES.get(client)
  if (known !== undefined) return known
  const reply = new Reply()
  const library = redisLibrary({
    version: client.service.redisVersion,
    request: (run, args) => request(client, reply, run, args),
  })
  LIBRARIES.set(client, library)
  return library
}

const LIBRARIES = new WeakMap<Client, Table>()

/** Runs a command of a script. The reply is always the same one, and is read at once. */
function request(client: Client, reply: Reply, run: Run, args: readonly string[]): Value {
  run.spend(COMMAND_STEPS)
  for (const arg of args) run.chargeString(arg.length)
  if (reply.size > KEPT_REPLY_BYTES) reply.renew()
  reply.size = 0
  reply.hasReachedLimit = false
  reply.version = run.protocol
  client.serveInScript(
    args.map((arg) => spanOf(bytesOfText(arg))),
    reply,
  )
  run.checkTime()
  const value = new ReplyReader(run, reply.bytes).value()
  if (reply.hasReachedLimit && value instanceof Table) LIMIT_ERRORS.add(value)
  return value
}

/** The errors that scripts got from commands that reached a limit. A script may rethrow them. */
const LIMIT_ERRORS = new WeakSet<Table>()

/** For the texts and lists that a command leaves to the collector. */
const COMMAND_STEPS = 20
/** Each client that runs scripts may hold on to so much. */
const KEPT_REPLY_BYTES = 64 * 1_024

/** Checks whether a limit stopped the script: a limit of scripts, or a limit of a command. */
function isAtLimit(fault: ScriptFault): boolean {
  if (fault instanceof LimitFault) return true
  return fault.value instanceof Table && LIMIT_ERRORS.has(fault.value)
}

/** As Redis words it. */
function describe({ value, line }: ScriptFault, digest: string, isUndone: boolean): string {
  const given = value instanceof Table ? value.get('err') : value
  const message =
    typeof given === 'string' || typeof given === 'number' ? `${given}` : 'unknown error'
  const error = value instanceof Table && message === given ? message : `ERR ${message}`
  const text = isUndone ? `${error}; its writes were undone` : error
  return line === 0 ? text : `${text} script: ${digest}, on @user_script:${line}.`
}

/** Other errors are ours, but for a script or result so deep that no room is left for calls. */
function faultIn(cause: unknown): ScriptFault {
  if (cause instanceof ScriptFault) return cause
  if (cause instanceof LimitError) return new LimitFault(Table.of({ err: cause.message }))
  if (cause instanceof RangeError) return new LimitFault('stack overflow')
  throw cause
}
