import { generateKeyPairSync } from 'node:crypto'
import { open, readFile, writeFile } from 'node:fs/promises'
import { crc32 } from 'node:zlib'
import { utf8 } from '../../../base/bytes.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { showCount } from '../../../base/text.ts'
import {
  centralDirectory,
  countersign,
  localHeader,
  readSigningKey,
  SIGNATURE,
  type SigningKey,
  signManifest,
} from '../../../bundle-format/index.ts'
import { type Failure, fileFailure, refused } from '../../../client/failure.ts'
import { findDamage, type Part, withPart } from '../../../mirror/part.ts'
import { writeAt } from '../../../mirror/part-writer.ts'
import { damaged } from '../../../mirror/zip.ts'
import { Progress } from '../../output/progress.ts'
import type { Outcome, Session } from '../../session/session.ts'
import { publicKeyIn } from './trust.ts'

/** `aether mirror verify part.zip --trusted <key>` */
export async function verify(
  paths: readonly string[],
  trusted: string | undefined,
  session: Session,
): Outcome {
  const given = trusted === undefined ? undefined : await publicKeyIn(trusted, session)
  if (given?.ok === false) return given
  const key = given?.value
  const verified = await each(paths, async (part) => {
    const checked = await check(part, session)
    if (!checked.ok || key === undefined || part.signers.includes(key)) return checked
    const by = part.signers.length === 0 ? 'not signed' : `signed by ${part.signers.join(' and ')}`
    return err(
      refused(`${part.path} is ${by}`, 'Only accept parts signed with a key that you trust.'),
    )
  })
  if (!verified.ok) return verified
  const lines = verified.value.map(({ path, files, advisories, signers }) => {
    const by = signers.length === 0 ? 'not signed' : `signed by ${signers.join(' and ')}`
    const contents = advisories
      ? showCount(advisories, 'advisory', 'advisories')
      : showCount(files, 'file')
    return `${path}  ${contents}, unchanged, ${by}`
  })
  return ok({ data: { parts: verified.value }, text: lines.join('\n') })
}

/** `aether mirror approve part.zip --key approval.key`: checks a part and adds a signature. */
export async function approve(
  paths: readonly string[],
  keyFile: string,
  session: Session,
): Outcome {
  const key = await signingKeyIn(keyFile)
  if (!key.ok) return key
  const approved = await each(paths, async (part) => {
    const checked = await check(part, session)
    if (!checked.ok) return checked
    const signed = await addSignature(part, key.value)
    return signed.ok ? ok({ ...checked.value, signers: signed.value }) : signed
  })
  if (!approved.ok) return approved
  const lines = approved.value.map(({ path }) => `${path} is signed by ${key.value.publicKey}`)
  return ok({ data: { parts: approved.value }, text: lines.join('\n') })
}

/** `aether mirror key mirror.key`: prints the public part, for other servers to trust. */
export async function key(path: string, session: Session): Outcome {
  const pair = generateKeyPairSync('ed25519')
  const pem = pair.privateKey.export({ type: 'pkcs8', format: 'pem' })
  // Only its owner may read it; one that exists stays.
  const made = await writeFile(path, pem, { flag: 'wx', mode: 0o600, flush: true }).then(
    () => true,
    (cause: NodeJS.ErrnoException) => (cause.code === 'EEXIST' ? false : cause),
  )
  if (made instanceof Error) return err(fileFailure(path, made))
  const known = await signingKeyIn(path)
  if (!known.ok) return known
  const { publicKey } = known.value
  const { json, environment } = session
  if (!json) {
    const what = made
      ? `Created ${path}; keep it secret. Pass this public key`
      : `Pass the public key of ${path}`
    environment.stderr.write(`${what} to aether mirror trust:\n`)
  }
  return ok({ data: { path, publicKey, isNew: made }, text: publicKey })
}

type Checked = {
  readonly path: string
  readonly site: string
  readonly files: number
  readonly advisories: number | undefined
  readonly signers: readonly string[]
}

/** Stops at the first part that is refused. */
async function each(
  paths: readonly string[],
  work: (part: Part) => Promise<Result<Checked, Failure>>,
): Promise<Result<readonly Checked[], Failure>> {
  const done: Checked[] = []
  for (const path of paths) {
    const result = await withPart(path, work)
    if (!result.ok) return result
    done.push(result.value)
  }
  return ok(done)
}

async function check(part: Part, session: Session): Promise<Result<Checked, Failure>> {
  const { path, manifest, signers } = part
  const sizeBytes = manifest.files.reduce((sum, file) => sum + file.sizeBytes, 0)
  const progress = new Progress(session, path, sizeBytes)
  const damage = await findDamage(part, (doneBytes) => progress.show(doneBytes))
  progress.end()
  if (damage !== undefined) return damaged(path, damage)
  const { site, files, advisories } = manifest
  return ok({ path, site, files: files.length, advisories: advisories?.records, signers })
}

/**
 * Writes the signatures and a new list of entries behind the old ones, which nobody reads any more:
 * until the last byte is written, nothing that was there has changed.
 */
async function addSignature(
  { path, zip, texts }: Part,
  signingKey: SigningKey,
): Promise<Result<readonly string[], Failure>> {
  const { manifest, signature } = texts
  const envelope =
    signature === undefined
      ? ok(signManifest(utf8(manifest), signingKey))
      : countersign(utf8(signature), signingKey)
  if (!envelope.ok) return damaged(path, envelope.error.detail)
  const bytes = utf8(envelope.value)
  const file = await open(path, 'r+').catch((cause: Error) => cause)
  if (file instanceof Error) return err(fileFailure(path, file))
  const { size: offset } = await file.stat()
  try {
    const entry = { name: SIGNATURE, sizeBytes: bytes.length, crc32: crc32(bytes), offset }
    const header = localHeader(entry)
    const others = [...zip.entries.values()].filter(({ name }) => name !== SIGNATURE)
    const end = offset + header.length + bytes.length
    const added = Buffer.concat([header, bytes, centralDirectory([...others, entry], end)])
    await writeAt(file, added, offset)
    await file.sync()
  } catch (cause) {
    await file.truncate(offset)
    return err(fileFailure(path, cause))
  } finally {
    await file.close()
  }
  const { signatures } = JSON.parse(envelope.value) as { signatures: { keyid: string }[] }
  return ok(signatures.map(({ keyid }) => keyid))
}

async function signingKeyIn(path: string): Promise<Result<SigningKey, Failure>> {
  const pem = await readFile(path, 'utf8').catch((cause: Error) => cause)
  if (pem instanceof Error) return err(fileFailure(path, pem))
  const read = readSigningKey(pem)
  return read.ok ? read : err(refused(`${path}: ${read.error.detail}`))
}
