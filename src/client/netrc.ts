import { readFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { join } from 'node:path'

/**
 * Returns the `Authorization` header for a host, or undefined if there is no login. Reads the file
 * named by `NETRC`, or by default `~/.netrc`, which curl and Git also use.
 */
export async function netrcAuthorization(
  host: string,
  env: Readonly<Record<string, string | undefined>>,
): Promise<string | undefined> {
  const path = env['NETRC'] || join(env['HOME'] || homedir(), '.netrc')
  const text = await readFile(path, 'utf8').catch(() => '')
  const login = findLogin(text, host)
  return login && `Basic ${Buffer.from(login).toString('base64')}`
}

/** Key under which the `default` entry is stored. */
const ANY_HOST = ''

/**
 * Returns the host's login as `name:password`. A `machine` entry takes precedence over `default`.
 */
function findLogin(text: string, host: string): string | undefined {
  const words = text
    .replace(/^\s*#.*$/gm, '')
    .split(/\s+/)
    .filter(Boolean)
  const logins = new Map<string, Record<string, string>>()
  let entry: Record<string, string> = {}
  while (words.length > 0) {
    const keyword = words.shift() ?? ''
    if (keyword === 'default') {
      // `default` is the only keyword without a value.
      entry = {}
      logins.set(ANY_HOST, entry)
      continue
    }
    const value = words.shift() ?? ''
    if (keyword === 'machine') {
      entry = {}
      logins.set(value, entry)
    } else {
      entry[keyword] = value
    }
  }
  const { login, password } = logins.get(host) ?? logins.get(ANY_HOST) ?? {}
  return login === undefined || password === undefined ? undefined : `${login}:${password}`
}
