import { mkdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { writeDurablySync } from '../../base/durable-file.disk.ts'
import { readLocalAccess } from '../../node/access/local-access.ts'

type Environment = Readonly<Record<string, string | undefined>>

const TOKENS = 'tokens.json'

/**
 * The token of this user's sign-in, or else the administrator's token of a node that this user
 * has started. Undefined when there is none for `server`, or the user has no folder for settings.
 */
export function keptToken(server: string, env: Environment): string | undefined {
  return keptLogin(server, env) ?? localToken(server) ?? find(addressOf(server), env)
}

/** Returns the token with which root administers the systemd unit's node, if that is `server`. */
function localToken(server: string): string | undefined {
  const access = readLocalAccess()
  return access && addressOf(access.url) === addressOf(server) ? access.token : undefined
}

export function keptLogin(server: string, env: Environment): string | undefined {
  return find(`login ${addressOf(server)}`, env)
}

/** Stores it in a file that only this user may read. Throws the system's error. */
export function keepToken(server: string, token: string, env: Environment): void {
  keep(addressOf(server), token, env)
}

/** The same for a sign-in, which never replaces the administrator's token. Undefined removes it. */
export function keepLogin(server: string, token: string | undefined, env: Environment): void {
  keep(`login ${addressOf(server)}`, token, env)
}

function find(key: string, env: Environment): string | undefined {
  const file = userFile(TOKENS, env)
  return file === undefined ? undefined : read(file)[key]
}

function keep(key: string, token: string | undefined, env: Environment): void {
  const file = userFile(TOKENS, env)
  if (file === undefined) return
  const tokens = { ...read(file), [key]: token }
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 })
  writeDurablySync(file, `${JSON.stringify(tokens, null, 2)}\n`, { mode: 0o600 })
}

/**
 * A file among this user's settings, if there is a folder for them:
 * https://specifications.freedesktop.org/basedir-spec, and where Windows has such files.
 */
export function userFile(name: string, env: Environment): string | undefined {
  const home = env['HOME'] ? join(env['HOME'], '.config') : undefined
  const folder = env['XDG_CONFIG_HOME'] || env['APPDATA'] || home
  return folder ? join(folder, 'aether', name) : undefined
}

function read(file: string): Readonly<Record<string, string>> {
  try {
    return JSON.parse(readFileSync(file, 'utf8'))
  } catch {
    return {}
  }
}

/** The names of this machine count as one. */
function addressOf(server: string): string {
  const { protocol, hostname, port } = new URL(server)
  const host = /^(localhost|127\.0\.0\.1|\[::1\])$/.test(hostname) ? 'localhost' : hostname
  return `${protocol}//${host}:${port || (protocol === 'https:' ? 443 : 80)}`
}
