import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { getSigningKey, listTrustedKeys, trustKey } from '../../../api-types/mirror.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { decodeUserText } from '../../../base/user-text.ts'
import { readPublicKey } from '../../../bundle-format/index.ts'
import { callRepository } from '../../../client/api.ts'
import { badUsage, type Failure, fileFailure } from '../../../client/failure.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

/** Implements `aether mirror key` without a file. Prints the server's public signing key. */
export async function serverKey({ server, json, environment }: Session): CommandOutcome {
  const response = await callRepository(server, getSigningKey, {})
  if (!response.ok) return response
  const { publicKey } = response.value
  if (!json) {
    const next = `On the air-gapped server: aether mirror trust ${shellWord(publicKey)}`
    environment.stderr.write(`The public key of ${server.url}. ${next}\n`)
  }
  return ok({ data: response.value, text: publicKey })
}

/** Implements `aether mirror trust`. Lists the trusted keys, or adds or removes a key. */
export async function trust(
  keyOrPath: string | undefined,
  { remove = false }: { readonly remove?: boolean },
  session: Session,
): CommandOutcome {
  const { server } = session
  if (keyOrPath === undefined) {
    if (remove) return err(badUsage('--remove needs a key', 'List them: aether mirror trust'))
    const listed = await callRepository(server, listTrustedKeys, {})
    if (!listed.ok) return listed
    const emptyText = 'No trusted keys yet. To add one: aether mirror trust <key>'
    return ok({ data: listed.value, text: listed.value.keys.join('\n') || emptyText })
  }
  const key = await loadPublicKey(keyOrPath, session)
  if (!key.ok) return key
  const change = { key: key.value, isTrusted: !remove }
  const changed = await callRepository(server, trustKey, change)
  if (!changed.ok) return changed
  const text = remove
    ? `${key.value} is no longer trusted. Files that were already imported are kept.`
    : `Parts signed by ${key.value} are now accepted.\n${VERIFY_KEY_HINT}`
  return ok({ data: changed.value, text })
}

/** Returns the public key in `keyOrPath`, which is either the key itself or a key file's path. */
export async function loadPublicKey(
  keyOrPath: string,
  { environment }: Session,
): Promise<Result<string, Failure>> {
  const literalKey = readPublicKey(keyOrPath)
  if (literalKey !== undefined) return ok(literalKey)
  const next = 'Specify a public key as printed by aether mirror key, or a file that contains it.'
  const bytes = await readFile(resolve(environment.cwd, keyOrPath)).catch((cause: Error) => cause)
  if (bytes instanceof Error) return err(badUsage(fileFailure(keyOrPath, bytes).message, next))
  const key = readPublicKey(decodeUserText(bytes))
  return key === undefined ? err(badUsage(`${keyOrPath} has no public key`, next)) : ok(key)
}

const VERIFY_KEY_HINT =
  'If you received the key together with the bundle, verify the key. It must match the output of aether mirror key on the exporting server.'
