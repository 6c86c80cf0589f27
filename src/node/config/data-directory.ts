/**
 * Chooses between the systemd unit's default data directory and the directory in the settings file.
 */
import { existsSync, realpathSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { shellWord } from '../../base/shell-word.ts'

/** Default data directory, relative to the working directory. */
export const DEFAULT_DATA = 'data'

/**
 * Returns `AETHER_DATA` if it equals the unit's `StateDirectory`. That value is only a default,
 * whereas any other value is the operator's choice.
 */
export function unitDefaultData(
  env: Readonly<Record<string, string | undefined>>,
): string | undefined {
  const data = env['AETHER_DATA']
  return data && data === env['STATE_DIRECTORY'] ? data : undefined
}

/** Reports whether a node has stored data or enrollment state in the directory. */
export function containsData(directory: string): boolean {
  return ['engine', 'consensus'].some((name) => existsSync(join(directory, name)))
}

export function isSameDirectory(one: string, other: string): boolean {
  const realPath = (path: string) => (existsSync(path) ? realpathSync(path) : resolve(path))
  return realPath(one) === realPath(other)
}

/** Explains why the node uses `used` instead of `configured`, and how to change that. */
export function explainUnusedData(used: string, configured: string): string {
  const reason = `data = ${JSON.stringify(configured)} is not in effect, because ${used} holds this node's data.`
  const quotedUsed = shellWord(used)
  if (containsData(configured)) {
    const quotedAside = shellWord(`${used}.old`)
    const command = commandWhileStopped([
      `mkdir -m 700 ${quotedAside}`,
      `mv ${quotedUsed}/* ${quotedAside}/`,
    ])
    return `${reason} ${configured} holds data too. If that is the data you want to serve, run as root: ${command}`
  }
  const quotedConfigured = shellWord(configured)
  const owner = `${process.getuid?.()}:${process.getgid?.()}`
  const command = commandWhileStopped([
    `mkdir -p ${quotedConfigured}`,
    `chown ${shellWord(owner)} ${quotedConfigured}`,
    `mv ${quotedUsed}/* ${quotedConfigured}/`,
  ])
  return `${reason} To move the data, run as root: ${command}`
}

/** Returns a shell command that stops the unit, runs `steps`, and starts the unit again. */
function commandWhileStopped(steps: readonly string[]): string {
  return ['systemctl stop aether', ...steps, 'systemctl start aether'].join(' && ')
}
