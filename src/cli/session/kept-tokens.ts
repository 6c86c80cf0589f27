import { hash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { AdminTokenFiles } from '../../base/admin-token-files.ts'
import { DEFAULT_SERVER } from '../../base/default-server.ts'
import { writeDurablySync } from '../../base/durable-file.disk.ts'
import { readLocalAccess } from '../../base/local-access.disk.ts'

type Environment = Readonly<Record<string, string | undefined>>

const TOKENS_FILE = 'tokens.json'
const SERVER_FILE = 'server'

/**
 * Returns the saved token for `server`: the user's sign-in token, or else the admin token of a
 * local node. Returns undefined if there is neither.
 */
export function savedToken(server: string, env: Environment): string | undefined {
  return savedLogin(server, env) ?? localToken(server) ?? savedAdminToken(server, env)
}

export function savedAdminToken(server: string, env: Environment): string | undefined {
  return findToken(normalizeAddress(server), env)
}

/**
 * Returns the files in which a node keeps its admin token. Each token also has a file of its own,
 * because the entry for an address is replaced when another node uses that address.
 */
export function adminTokenFiles(env: Environment): AdminTokenFiles {
  const fileOf = (digest: string) => userConfigPath(join('admin-tokens', digest), env)
  const save = (token: string) => {
    const file = fileOf(hash('sha256', token))
    if (file === undefined) throw new Error('HOME is not set')
    if (existsSync(file)) return
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 })
    writeDurablySync(file, token, { mode: 0o600 })
  }
  const use = (digests: readonly string[], urls: readonly string[]) => {
    // The commands that this node prints name no server, and must not reach another one.
    if (urls.some((url) => isSameAddress(url, DEFAULT_SERVER))) rememberServer(undefined, env)
    const files = digests.flatMap((digest) => fileOf(digest) ?? []).filter(existsSync)
    const token = [
      ...urls.flatMap((url) => savedAdminToken(url, env) ?? []),
      ...files.map((file) => readFileSync(file, 'utf8')),
    ].find((text) => digests.includes(hash('sha256', text)))
    if (token === undefined) return
    for (const url of urls) saveToken(url, token, env)
    save(token)
  }
  return { save, use }
}

/** Returns root's admin token for the systemd unit's node, if that node is `server`. */
function localToken(server: string): string | undefined {
  const access = readLocalAccess()
  if (access === undefined) return undefined
  return isSameAddress(access.url, server) ? access.token : undefined
}

export function savedLogin(server: string, env: Environment): string | undefined {
  return findToken(`login ${normalizeAddress(server)}`, env)
}

/**
 * Saves a node's admin token in a file that only this user can read. Throws on file system errors.
 */
export function saveToken(server: string, token: string, env: Environment): void {
  storeToken(normalizeAddress(server), token, env)
}

/** Saves a sign-in token, apart from the admin token, and its server. Undefined removes both. */
export function saveLogin(server: string, token: string | undefined, env: Environment): void {
  storeToken(`login ${normalizeAddress(server)}`, token, env)
  if (token !== undefined) rememberServer(server, env)
  else if (isSameAddress(rememberedServer(env) ?? server, server)) rememberServer(undefined, env)
}

/** Returns the server of the last sign-in. */
export function rememberedServer(env: Environment): string | undefined {
  try {
    const url = readFileSync(userConfigPath(SERVER_FILE, env) ?? '', 'utf8').trim()
    return URL.canParse(url) ? url : undefined
  } catch {
    return undefined
  }
}

function rememberServer(url: string | undefined, env: Environment): void {
  const file = userConfigPath(SERVER_FILE, env)
  if (file === undefined || rememberedServer(env) === url) return
  if (url === undefined) rmSync(file, { force: true })
  else writeDurablySync(file, `${url}\n`)
}

function isSameAddress(one: string, other: string): boolean {
  return normalizeAddress(one) === normalizeAddress(other)
}

function findToken(key: string, env: Environment): string | undefined {
  const file = userConfigPath(TOKENS_FILE, env)
  return file === undefined ? undefined : readTokens(file)[key]
}

function storeToken(key: string, token: string | undefined, env: Environment): void {
  const file = userConfigPath(TOKENS_FILE, env)
  if (file === undefined || readTokens(file)[key] === token) return
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 })
  withLock(`${file}.lock`, () => {
    const tokens = { ...readTokens(file), [key]: token }
    writeDurablySync(file, `${JSON.stringify(tokens, null, 2)}\n`, { mode: 0o600 })
  })
}

/** A lock is held for two syncs. One that lasts longer was left by a process that has died. */
const LOCK_WAIT_MS = 3_000

/** Keeps nodes that start together from overwriting each other's entries. */
function withLock(path: string, work: () => void): void {
  const deadlineMs = performance.now() + LOCK_WAIT_MS
  while (performance.now() < deadlineMs) {
    try {
      mkdirSync(path)
      break
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code !== 'EEXIST') throw cause
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5)
    }
  }
  try {
    work()
  } finally {
    rmSync(path, { recursive: true, force: true })
  }
}

/**
 * Returns the path of a file in the user's configuration folder, or undefined if there is no such
 * folder. Follows https://specifications.freedesktop.org/basedir-spec, and uses `APPDATA` on
 * Windows.
 */
export function userConfigPath(name: string, env: Environment): string | undefined {
  const home = env['HOME'] ? join(env['HOME'], '.config') : undefined
  const folder = env['XDG_CONFIG_HOME'] || env['APPDATA'] || home
  return folder ? join(folder, 'aether', name) : undefined
}

/** Reads the saved tokens. Returns none if the file is missing, unreadable or not valid JSON. */
function readTokens(file: string): Readonly<Record<string, string>> {
  try {
    return JSON.parse(readFileSync(file, 'utf8'))
  } catch {
    return {}
  }
}

/** Normalises a server URL for use as a key. `127.0.0.1` and `[::1]` map to `localhost`. */
function normalizeAddress(server: string): string {
  const { protocol, hostname, port } = new URL(server)
  const host = /^(localhost|127\.0\.0\.1|\[::1\])$/.test(hostname) ? 'localhost' : hostname
  const defaultPort = protocol === 'https:' ? 443 : 80
  return `${protocol}//${host}:${port || defaultPort}`
}
