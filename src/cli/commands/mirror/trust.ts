import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { getSigningKey, listTrustedKeys, trustKey } from '../../../api-types/mirror.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { decodeUserText } from '../../../base/user-text.ts'
import { readPublicKey } from '../../../bundle-format/index.ts'
import { callRepository } from '../../../client/api.ts'
import { badUsage, type Failure, fileFailure } from '../../../client/failure.ts'
import type { Outcome, Session } from '../../session/session.ts'

/** `aether mirror key`: prints the public key with which the server signs parts. */
export async function serverKey({ server, json, environment }: Session): Outcome {
  const read = await callRepository(server, getSigningKey, {})
  if (!read.ok) return read
  const { publicKey } = read.value
  if (!json) {
    const next = `On the air-gapped server: aether mirror trust ${shellWord(publicKey)}`
    environment.stderr.write(`The public key of ${server.url}. ${next}\n`)
  }
  return ok({ data: read.value, text: publicKey })
}

/** `aether mirror trust [key] [--remove]`: lists the trusted keys, or changes them. */
export async function trust(
  given: string | undefined,
  { remove = false }: { readonly remove?: boolean },
  session: Session,
): Outcome {
  const { server } = session
  if (given === undefined) {
    if (remove) return err(badUsage('--remove needs a key', 'List them: aether mirror trust'))
    const listed = await callRepository(server, listTrustedKeys, {})
    if (!listed.ok) return listed
    const none = 'No trusted keys yet. To add one: aether mirror trust <key>'
    return ok({ data: listed.value, text: listed.value.keys.join('\n') || none })
  }
  const key = await publicKeyIn(given, session)
  if (!key.ok) return key
  const change = { key: key.value, isTrusted: !remove }
  const changed = await callRepository(server, trustKey, change)
  if (!changed.ok) return changed
  const text = remove
    ? `${key.value} is no longer trusted. Files that were already imported are kept.`
    : `Parts signed by ${key.value} are now accepted.\n${COMPARE}`
  return ok({ data: changed.value, text })
}

/** A public key, given as such or as the name of a file that has it. */
export async function publicKeyIn(
  given: string,
  { environment }: Session,
): Promise<Result<string, Failure>> {
  const direct = readPublicKey(given)
  if (direct !== undefined) return ok(direct)
  const next = 'Specify a public key as printed by aether mirror key, or a file that contains it.'
  const bytes = await readFile(resolve(environment.cwd, given)).catch((cause: Error) => cause)
  if (bytes instanceof Error) return err(badUsage(fileFailure(given, bytes).message, next))
  const key = readPublicKey(decodeUserText(bytes))
  return key === undefined ? err(badUsage(`${given} has no public key`, next)) : ok(key)
}

const COMPARE =
  'If you received the key together with the bundle, verify the key. It must match the output of aether mirror key on the exporting server.'
