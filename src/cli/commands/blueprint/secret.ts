import { isUtf8 } from 'node:buffer'
import { createInterface } from 'node:readline/promises'
import { Writable } from 'node:stream'
import { buffer, text } from 'node:stream/consumers'
import * as api from '../../../api-types/secrets.ts'
import { err, ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { formatUtcDate } from '../../../base/timestamp.ts'
import { callApi } from '../../../client/api.ts'
import { badUsage } from '../../../client/failure.ts'
import { plainTable } from '../../output/table.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

/**
 * Runs `aether secret set`, which prompts for the value on a terminal, and otherwise reads stdin.
 */
export async function setSecret(name: string, { server, environment }: Session): CommandOutcome {
  const { stdin } = environment
  const value =
    stdin.isTTY === true
      ? Buffer.from(await readSecret(name, environment))
      : trimSingleLine(await buffer(stdin))
  if (value.length === 0) {
    return err(
      badUsage(
        'no value was entered',
        `Type it, or pipe it to stdin: aether secret set ${shellWord(name)} < file`,
      ),
    )
  }
  const stored = await callApi(server, api.setSecret, { params: { name }, body: value })
  if (!stored.ok) return stored
  const staleRevisions = listStaleRevisions(stored.value)
  const next =
    staleRevisions === ''
      ? `To use it in a blueprint: env = { PASSWORD = "secret:${name}" }. If you change the value, apply the blueprint again.`
      : `These blueprints keep using an old value until the next aether blueprint apply: ${staleRevisions}.`
  return ok({ data: stored.value, text: `${name} is stored. ${next}` })
}

/**
 * Lists the revisions that still use an earlier value. Returns an empty string if there are none.
 */
function listStaleRevisions({ oldValues = [] }: api.Secret): string {
  return oldValues.map(({ blueprint, revision }) => `${blueprint} revision ${revision}`).join(', ')
}

/**
 * Strips the trailing newline and byte order mark that `echo` or an editor may add to a single line
 * of text. Multi-line and binary input is returned unchanged.
 */
function trimSingleLine(input: Buffer): Buffer {
  const isText = isUtf8(input) && !input.includes(0)
  const line = new TextDecoder().decode(input).replace(/\r?\n$/, '')
  return isText && !line.includes('\n') ? Buffer.from(line) : input
}

export async function listSecrets({ server }: Session): CommandOutcome {
  const listed = await callApi(server, api.listSecrets)
  if (!listed.ok) return listed
  const rows = listed.value.secrets.map((secret) => [
    secret.name,
    formatUtcDate(secret.changedMs),
    listStaleRevisions(secret),
  ])
  const emptyMessage = 'No secrets yet. To add one: aether secret set <name>.'
  const columns = ['secret', 'changed', 'old value used by']
  const text = rows.length === 0 ? emptyMessage : plainTable(columns, rows)
  return ok({ data: listed.value, text })
}

export async function deleteSecret(name: string, { server }: Session): CommandOutcome {
  const removed = await callApi(server, api.deleteSecret, { params: { name } })
  return removed.ok ? ok({ data: removed.value, text: `${name} is deleted.` }) : removed
}

/**
 * Reads a secret from stdin. On a terminal, the input is hidden. Otherwise one trailing newline, as
 * added by `echo` and editors, is removed.
 */
export async function readSecret(
  name: string,
  { stdin, stderr }: Session['environment'],
): Promise<string> {
  if (stdin.isTTY !== true) return (await text(stdin)).replace(/\r?\n$/, '')
  stderr.write(`Value for ${name} (input is hidden): `)
  const silent = new Writable({ write: (_chunk, _encoding, done) => done() })
  const lines = createInterface({ input: stdin, output: silent, terminal: true })
  try {
    return await lines.question('')
  } finally {
    lines.close()
    stderr.write('\n')
  }
}
