/** Writes the configuration file and the token script that a migration produces. */

import { hash } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { err, ok, type Result } from '../base/result.ts'
import { shellWord } from '../base/shell-word.ts'
import type { Caller } from '../client/caller.ts'
import { type Failure, fileFailure } from '../client/failure.ts'
import { plain } from '../client/plain.ts'
import { writeConfiguration } from '../configuration/write-file.ts'
import type { Translation } from './translation.ts'

const ORIGINAL_HEADER =
  '# aether migrate finds your edits by comparing with this copy. Do not edit it.'

/** Returns the path of the unedited copy of a configuration file, which is used to detect edits. */
export function originalOf(path: string): string {
  return `${path}.orig`
}

/** Returns a sibling path with another ending, such as `nexus.tokens.sh` for `nexus.toml`. */
export function besideFile(path: string, ending: string): string {
  return `${path.replace(/\.toml$/, '')}.${ending}`
}

/** Writes the configuration file and the token script. Returns a status line for each file. */
export async function writeFiles(
  path: string,
  { repositories, grants, remarks, tokenCommands = [] }: Translation,
  { server, environment }: Caller,
): Promise<Result<readonly string[], Failure>> {
  const comments = remarks.flatMap((remark) => ['', ...remark.split('\n')])
  const none = new Map<string, never>()
  const toml = writeConfiguration({
    repositories,
    grants,
    blocks: none,
    trust: none,
    webhooks: none,
  })
  const body = `${comments.map((line) => `# ${plain(line)}`.trimEnd()).join('\n')}\n\n${toml}\n`
  const configuration = await writeUnlessEdited(path, body, environment.cwd, originalOf(path))
  if (!configuration.ok) return configuration
  if (tokenCommands.length === 0) return ok([configuration.value])
  const script = besideFile(path, 'tokens.sh')
  const lines = [
    '# Creates one token per local Nexus user, with the permissions of that user. Keep the lines that you need.',
    '# To keep the password of a CI account instead: aether token create --help',
    'set -e',
    `export AETHER_SERVER=${shellWord(server.url)}`,
    ...tokenCommands,
  ]
  const tokens = await writeUnlessEdited(script, `${lines.join('\n')}\n`, environment.cwd)
  if (!tokens.ok) return tokens
  const scriptAdvice = `The script creates the tokens that builds need. After the migration, keep only the lines for CI accounts, and run: sh ${shellWord(script)}`
  return ok([configuration.value, `${tokens.value} ${scriptAdvice}`])
}

/**
 * Writes a file unless the user has edited it, which is detected by a checksum in the first line.
 * Along with the file, it writes the body to `copyPath`, if given. Returns a status line.
 */
async function writeUnlessEdited(
  path: string,
  body: string,
  cwd: string,
  copyPath?: string,
): Promise<Result<string, Failure>> {
  try {
    const old = await readFile(resolve(cwd, path), 'utf8').catch((error) => {
      if (error.code === 'ENOENT') return undefined
      throw error
    })
    if (old !== undefined && isEdited(old)) {
      const effect = copyPath
        ? "Your edits are applied on top of the source server's current configuration."
        : ''
      return ok(`${path} was modified locally and was not overwritten. ${effect}`.trim())
    }
    await writeFile(resolve(cwd, path), withChecksumLine(body), { flush: true })
    if (copyPath)
      await writeFile(resolve(cwd, copyPath), `${ORIGINAL_HEADER}\n${body}`, { flush: true })
    return ok(`Wrote ${path}.`)
  } catch (error) {
    return err(fileFailure(path, error))
  }
}

/** Number of hex digits in a file's checksum. It only has to detect edits, not forgery. */
const CHECKSUM_LENGTH = 8

/**
 * Prepends the checksum line. The whole line is part of the file format: with any other text, the
 * files of earlier runs would count as edited.
 */
function withChecksumLine(body: string): string {
  const checksum = hash('sha256', body).slice(0, CHECKSUM_LENGTH)
  return `# Written by aether migrate, which leaves it alone once you edit it (${checksum}).\n${body}`
}

function isEdited(content: string): boolean {
  const body = content.slice(content.indexOf('\n') + 1)
  return content !== withChecksumLine(body)
}
