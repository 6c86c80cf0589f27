import { readFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { join } from 'node:path'

/**
 * Returns the `Authorization` header for a host, or undefined if there is no login. Like curl and
 * Git, reads `~/.netrc`, or the file named by NETRC.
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
  for (let index = 0; index < words.length; index += 2) {
    const [word = '', value = ''] = words.slice(index)
    if (word === 'default' || word === 'machine') {
      entry = {}
      logins.set(word === 'default' ? '' : value, entry)
      // `default` is the only keyword without a value.
      if (word === 'default') index -= 1
    } else {
      entry[word] = value
    }
  }
  const { login, password } = logins.get(host) ?? logins.get('') ?? {}
  return login === undefined || password === undefined ? undefined : `${login}:${password}`
}
