/**
 * Lets a process without privileges act as the users of slices. `aether-isolation@.service` creates
 * a user namespace in which the node's own user has id 0, and only the ids of slices exist besides.
 * Single commands enter it, so the kernel confines them to the files and processes of those users.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { accessSync, constants, openSync } from 'node:fs'
import { connect } from 'node:net'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import type { User } from './users.ts'

/** The node's own user in the namespace, where it may change and delete the files of slices. */
export const NAMESPACE_OWNER: User = { uid: 0, gid: 0, isInNamespace: true }

type Command = {
  readonly command: string
  readonly args: readonly string[]
  readonly env?: Readonly<Record<string, string>>
  readonly cwd?: string
}

/** The arguments for `spawn` or `execFile`. */
export type Invocation = {
  readonly command: string
  readonly args: readonly string[]
  readonly options: { env: Record<string, string>; cwd: string; uid?: number; gid?: number }
}

const SOCKET = '/run/aether-isolation.socket'

/** Reports whether this process needs a namespace to act as other users, and may ask for one. */
export function isNamespaceOffered(): boolean {
  try {
    accessSync(SOCKET, constants.W_OK)
    return process.getuid?.() !== 0
  } catch {
    return false
  }
}

/** Reports whether this process has a namespace, and asks for one if necessary. */
export async function hasNamespace(): Promise<boolean> {
  return isNamespaceOffered() && (await openNamespace().catch(() => undefined)) !== undefined
}

/** Returns how to start a command as `user`, or as this process's user if that is undefined. */
export async function commandAs(user: User | undefined, command: Command): Promise<Invocation> {
  if (user?.isInNamespace) {
    return commandInNamespace(`/proc/${process.pid}/fd/${await openNamespace()}`, user, command)
  }
  const { env = {}, cwd = '/' } = command
  // Setting uid and gid also clears the supplementary groups, and drops root's capabilities.
  return { ...command, options: { env, cwd, ...(user && { uid: user.uid, gid: user.gid }) } }
}

/** Runs a command as a user in the namespace. Resolves with its output, or rejects with its errors. */
export async function runAs(user: User, command: Command): Promise<string> {
  // Passed as stdin, because a child cannot open the descriptors of a process that has left root.
  const input = await openNamespace()
  const { command: program, args, options } = commandInNamespace('/proc/self/fd/0', user, command)
  const child = spawn(program, args, { ...options, stdio: [input, 'pipe', 'pipe'] })
  const [[code, signal], output, errors] = await Promise.all([
    once(child, 'exit'),
    child.stdout && text(child.stdout),
    child.stderr && text(child.stderr),
  ])
  if (code === 0) return output ?? ''
  throw new Error(errors?.trim() || `${command.command} has ended with ${signal ?? code}`)
}

/**
 * Wraps a command so that it runs in the namespace at the path `namespace`. `nsenter` still has the
 * node's user, so it must not see variables such as LD_PRELOAD. Arguments are public, so they cannot
 * carry the environment either. Each variable is therefore the value of a neutral one, which `env`
 * expands after the change of user.
 */
function commandInNamespace(namespace: string, user: User, command: Command): Invocation {
  const { env = {}, cwd = '/' } = command
  const variables = Object.entries(env).map(([name, value], i) => [`V${i}`, `${name}=${value}`])
  const assignments = variables.map(([name]) => `\${${name}}`).join(' ')
  const enter = [`--user=${namespace}`, `--setuid=${user.uid}`, `--setgid=${user.gid}`, '--']
  const deprioritize = ['/bin/sh', '-c', FIRST_OOM_VICTIM, 'sh']
  const setVariables = ['/usr/bin/env', '-C', cwd, '-S', `-i -- ${assignments}`]
  const args = [...enter, ...deprioritize, ...setVariables, command.command, ...command.args]
  const options = { env: Object.fromEntries(variables), cwd: '/' }
  return { command: '/usr/bin/nsenter', args, options }
}

/** Does what `deprioritize` cannot do from outside the namespace. */
const FIRST_OOM_VICTIM = 'echo 1000 2>/dev/null >/proc/self/oom_score_adj; exec "$@"'

let namespace: Promise<number> | undefined

/** Resolves with the descriptor of this process's namespace, which is created on first use. */
function openNamespace(): Promise<number> {
  namespace ??= requestNamespace().catch((cause: Error) => {
    namespace = undefined
    throw new Error(`aether-isolation.socket provides no user namespace: ${cause.message}`)
  })
  return namespace
}

async function requestNamespace(): Promise<number> {
  const socket = connect({ path: SOCKET, signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS) })
  try {
    for await (const line of createInterface({ input: socket })) {
      if (!/^\d+$/.test(line)) throw new Error(line)
      // The descriptor keeps the namespace after that process has exited. No child inherits it.
      return openSync(`/proc/${line}/ns/user`, 'r')
    }
    throw new Error('its service has ended without a response')
  } finally {
    socket.destroy()
  }
}

/** The `RuntimeMaxSec` of the service, which may have to query a remote user database. */
const REQUEST_TIMEOUT_MS = 60_000
