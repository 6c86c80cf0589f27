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
import { runSubcommand, type Subcommands } from '../parts.ts'
import { decodeLatin1, parseInteger } from '../protocol/number.ts'
import { OK, Reply } from '../protocol/reply.ts'
import { replyWith } from '../script-reply.ts'
import type { Client } from '../server/client.ts'
import { type LoadedScript, SOURCE_BYTES_MAX } from '../server/script-cache.ts'
import { copyOf, decodeUtf8 } from '../values.ts'

/** Commands for Lua 5.1 scripts. A script runs atomically. */
export const SCRIPT_COMMANDS: Commands = {
  eval: { arity: -3, run: evaluateSource },
  evalsha: { arity: -3, run: evaluateDigest },
  eval_ro: { arity: -3, run: (client) => runReadOnly(client, evaluateSource) },
  evalsha_ro: { arity: -3, run: (client) => runReadOnly(client, evaluateDigest) },
  script: { arity: -2, run: (client) => runSubcommand(client, 'script', SUBCOMMANDS) },
  /** Loads a script that a client has loaded on another process. */
  'aether.script': {
    arity: 3,
    isLocal: true,
    isPeerOnly: true,
    run: (client) => {
      load(client, decodeUtf8(client.arg(2)), client.arg(1))
    },
  },
  /** Flushes a space's scripts after a client has sent SCRIPT FLUSH to another process. */
  'aether.flush-scripts': {
    arity: 2,
    isLocal: true,
    isPeerOnly: true,
    run: (client) => {
      client.service.scripts.flush(decodeUtf8(client.arg(1)))
      client.reply.raw(OK)
    },
  },
}

function evaluateSource(client: Client): undefined {
  const source = client.arg(1)
  const digest = computeDigest(source)
  const script = compileCached(client, client.space, source, digest)
  return typeof script === 'string' ? client.reply.error(script) : evaluate(client, script, digest)
}

function evaluateDigest(client: Client): undefined {
  const digest = decodeLatin1(client.arg(1)).toLowerCase()
  const cached = client.service.scripts.find(client.space, digest)
  if (cached !== undefined) return evaluate(client, cached, digest)
  return client.reply.error('NOSCRIPT No matching script. Please use EVAL.')
}

function runReadOnly(client: Client, run: (client: Client) => undefined): undefined {
  client.mayOnlyRead = true
  run(client)
  client.mayOnlyRead = false
}

const SUBCOMMANDS: Subcommands = {
  load: {
    arity: 3,
    usage: 'LOAD <script>',
    run: (client) => {
      const loaded = load(client, client.space, client.arg(2))
      if (loaded !== undefined) client.service.places?.shareScript(loaded)
    },
  },
  exists: {
    arity: -3,
    usage: 'EXISTS <sha1> [<sha1> ...]',
    run: (client) => {
      client.reply.array(client.count - 2)
      for (let at = 2; at < client.count; at++) {
        const digest = decodeLatin1(client.arg(at)).toLowerCase()
        client.reply.zeroOrOne(client.service.scripts.find(client.space, digest) !== undefined)
      }
    },
  },
  flush: {
    arity: -2,
    usage: 'FLUSH [ASYNC|SYNC]',
    run: (client) => {
      const mode = client.count === 2 ? 'sync' : decodeLatin1(client.arg(2))
      if (client.count > 3 || !/^a?sync$/i.test(mode)) {
        return client.reply.error('ERR SCRIPT FLUSH only support SYNC|ASYNC option')
      }
      client.service.scripts.flush(client.space)
      client.service.places?.broadcast('aether.flush-scripts', client.space)
      client.reply.raw(OK)
    },
  },
  kill: {
    arity: 2,
    usage: 'KILL (never needed: a script that takes too long is stopped and undone)',
    run: ({ reply }) => reply.error('NOTBUSY No scripts in execution right now.'),
  },
}

/** Loads a script, and replies with its digest. Returns it if it was not loaded before. */
function load(client: Client, space: string, source: Span): LoadedScript | undefined {
  const { reply, service } = client
  const digest = computeDigest(source)
  const result = compileCached(client, space, source, digest)
  if (typeof result === 'string') return reply.error(result)
  reply.text(digest)
  const loaded = { source: copyOf(source), space }
  return service.scripts.markLoaded(digest, loaded) ? loaded : undefined
}

/** Compiles a script and caches it, unless it is already cached. Returns the script or an error. */
function compileCached(
  { service }: Client,
  space: string,
  source: Span,
  digest: string,
): Script | string {
  const sourceBytes = source.end - source.start
  if (sourceBytes > SOURCE_BYTES_MAX) {
    return `ERR the script is longer than ${SOURCE_BYTES_MAX} bytes`
  }
  try {
    return service.scripts.add(space, digest, () => compileScript(decodeLatin1(source)))
  } catch (cause) {
    const fault = toScriptFault(cause)
    return `ERR Error compiling script (new function): ${fault.message}`
  }
}

function computeDigest({ bytes, start, end }: Span): string {
  return createHash('sha1').update(bytes.subarray(start, end)).digest('hex')
}

function evaluate(client: Client, script: Script, digest: string): undefined {
  const keyCount = parseInteger(client.arg(2))
  if (keyCount === undefined) return client.reply.error(NO_INTEGER)
  if (keyCount < 0) return client.reply.error("ERR Number of keys can't be negative")
  if (keyCount > client.count - 3) {
    return client.reply.error("ERR Number of keys can't be greater than number of args")
  }
  const { args, count } = client
  const keysAndArgs = args.slice(3, count).map(decodeLatin1)
  const globals = new Table()
  globals.set('KEYS', new Table(keysAndArgs.slice(0, Number(keyCount))))
  globals.set('ARGV', new Table(keysAndArgs.slice(Number(keyCount))))
  globals.set('redis', libraryOf(client))
  const { service, reply, database } = client
  const run = newRun(globals, service.scriptGuard?.())
  const start = reply.size
  service.beginUndoable()
  try {
    replyWith(run, reply, runScript(script, run))
  } catch (cause) {
    const fault = toScriptFault(cause)
    const isUndone = isAtLimit(fault)
    reply.remove(start, reply.size)
    const losesWrites = isUndone && client.hasWritten
    reply.error(formatError(fault, digest, losesWrites))
    // Only reaching a limit undoes the script's writes. As in Redis, any other error keeps them.
    if (isUndone) service.undo()
  }
  // Restore the database and the request, which the script's commands have replaced.
  if (client.database !== database) client.select(database)
  client.args = args
  client.count = count
  return undefined
}

/** Returns the client's `redis` Lua library, which is created on first use. */
function libraryOf(client: Client): Table {
  const cached = LIBRARIES.get(client)
  if (cached !== undefined) return cached
  const reply = new Reply()
  const library = redisLibrary({
    version: client.service.redisVersion,
    request: (run, args) => runCommand(client, reply, run, args),
  })
  LIBRARIES.set(client, library)
  return library
}

const LIBRARIES = new WeakMap<Client, Table>()

/**
 * Runs a command for a script, and returns its result as a Lua value. All of a client's calls reuse
 * the same `reply` buffer.
 */
function runCommand(client: Client, reply: Reply, run: Run, args: readonly string[]): Value {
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

/** Error tables from commands that reached a limit. A script may rethrow them. */
const LIMIT_ERRORS = new WeakSet<Table>()

/** Steps charged per command, for the garbage strings and arrays that it creates. */
const COMMAND_STEPS = 20
/** Maximum size of the reply buffer that a client keeps between script commands. */
const KEPT_REPLY_BYTES = 64 * 1_024

/** Reports whether the script was stopped by a script limit or by a command's limit. */
function isAtLimit(fault: ScriptFault): boolean {
  if (fault instanceof LimitFault) return true
  return fault.value instanceof Table && LIMIT_ERRORS.has(fault.value)
}

/** Formats a script error with the wording of Redis. */
function formatError({ value, line }: ScriptFault, digest: string, losesWrites: boolean): string {
  const error = errorText(value)
  const text = losesWrites ? `${error}; its writes were undone` : error
  return line === 0 ? text : `${text} script: ${digest}, on @user_script:${line}.`
}

/** Converts a value that a script has thrown to an error reply. */
function errorText(thrown: unknown): string {
  const message = thrown instanceof Table ? thrown.get('err') : thrown
  // The text in an error table supplies its own error code.
  if (thrown instanceof Table && typeof message === 'string') return message
  if (typeof message === 'string' || typeof message === 'number') return `ERR ${message}`
  return 'ERR unknown error'
}

/**
 * Converts an exception to a script error. A `RangeError` means that a deeply nested script or
 * result has overflowed the stack. Any other exception is a bug, and is rethrown.
 */
function toScriptFault(cause: unknown): ScriptFault {
  if (cause instanceof ScriptFault) return cause
  if (cause instanceof LimitError) return new LimitFault(Table.of({ err: cause.message }))
  if (cause instanceof RangeError) return new LimitFault('stack overflow')
  throw cause
}
