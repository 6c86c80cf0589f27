/**
 * Lets `sudo aether` administer the node that runs under the systemd unit. The node writes its URL
 * and a token to a file in the unit's runtime directory, which only root and the node's user can
 * read. No other node accepts that token, and it is deleted when the unit stops.
 */
import { existsSync, readFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { writeDurably } from './durable-file.disk.ts'
import { parseJson } from './json.ts'

/** The `RuntimeDirectory` of the systemd unit. */
export const RUNTIME_DIRECTORY = '/run/aether'

const FILE = 'access.json'

/** The node's URL, which every user may read. */
const URL_FILE = 'url'

export type LocalAccess = {
  /** The node's own URL. */
  readonly url: string
  /** The node's listen address. The host name in `url` may point to a proxy, or not resolve. */
  readonly address: string
  readonly token: string
}

/**
 * Reads the access file. Returns undefined if the unit's node is not running, or this user may not
 * administer it.
 */
export function readLocalAccess(directory = RUNTIME_DIRECTORY): LocalAccess | undefined {
  try {
    const text = readFileSync(join(directory, FILE), 'utf8')
    const { url, address, token } = parseJson(text) as LocalAccess
    const hasAllFields = [url, address, token].every((field) => typeof field === 'string')
    return hasAllFields && URL.canParse(url) ? { url, address, token } : undefined
  } catch {
    return undefined
  }
}

/**
 * Returns the URL of the package's service, which is absent while it is not running. Returns
 * undefined if this machine has no such service, or its state is unknown.
 */
export function readServiceState(): { readonly url?: string } | undefined {
  const required = ['/run/systemd/system', '/usr/lib/systemd/system/aether.service']
  if (!required.every((path) => existsSync(path))) return undefined
  try {
    return { url: new URL(readFileSync(join(RUNTIME_DIRECTORY, URL_FILE), 'utf8')).href }
  } catch (cause) {
    // A unit that overrides the package's may have no runtime directory.
    const isOverridden = existsSync('/etc/systemd/system/aether.service')
    return (cause as NodeJS.ErrnoException).code === 'ENOENT' && !isOverridden ? {} : undefined
  }
}

/** Writes the access file and the URL file. File system errors are passed through. */
export async function writeLocalAccess(directory: string, access: LocalAccess): Promise<void> {
  await writeDurably(join(directory, FILE), JSON.stringify(access), { mode: 0o600 })
  await writeDurably(join(directory, URL_FILE), access.url, { mode: 0o644 })
}

/** Returns the name under which the local token appears in logs and in the audit log. */
export function localUserName(): string {
  return `root@${hostname()}`
}
