import { generateKeyPairSync } from 'node:crypto'
import { open, readFile, writeFile } from 'node:fs/promises'
import { crc32 } from 'node:zlib'
import { utf8 } from '../../../base/bytes.ts'
import { showBytes } from '../../../base/quantity.ts'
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
import { plain } from '../../../client/plain.ts'
import { type Contents, contentsOf } from '../../../mirror/contents.ts'
import { findDamage, type Part, withPart } from '../../../mirror/part.ts'
import { writeAt } from '../../../mirror/part-writer.ts'
import { damaged } from '../../../mirror/zip.ts'
import { Progress } from '../../output/progress.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { loadPublicKey } from './trust.ts'

/** The width of a size such as `1023 KB`. */
const SIZE_COLUMNS = 7

export type VerifyFlags = { readonly trusted?: string; readonly list?: boolean }

/** Implements `aether mirror verify`. With `trusted`, each part must be signed by that key. */
export async function verify(
  paths: readonly string[],
  { trusted: keyOrPath, list }: VerifyFlags,
  session: Session,
): CommandOutcome {
  let trustedKey: string | undefined
  if (keyOrPath !== undefined) {
    const publicKey = await loadPublicKey(keyOrPath, session)
    if (!publicKey.ok) return publicKey
    trustedKey = publicKey.value
  }
  const verified = await forEachPart(paths, async (part) => {
    const checked = await checkPart(part, session)
    if (!checked.ok) return checked
    if (trustedKey === undefined || part.signers.includes(trustedKey)) {
      return list ? ok({ ...checked.value, ...contentsOf(part.manifest.files) }) : checked
    }
    const signedBy = describeSigners(part.signers)
    return err(
      refused(`${part.path} is ${signedBy}`, 'Only accept parts signed with a key that you trust.'),
    )
  })
  if (!verified.ok) return verified
  const lines = verified.value.flatMap(({ path, files, advisories, signers, ...listed }) => {
    const signedBy = describeSigners(signers)
    const contents = advisories
      ? showCount(advisories, 'advisory', 'advisories')
      : showCount(files, 'file')
    return [`${path}  ${contents}, unchanged, ${signedBy}`, ...describeContents(listed)]
  })
  return ok({ data: { parts: verified.value }, text: lines.join('\n') })
}

/** Implements `aether mirror approve`. Verifies each part, and adds a signature to it. */
export async function approve(
  paths: readonly string[],
  keyFile: string,
  session: Session,
): CommandOutcome {
  const key = await loadSigningKey(keyFile)
  if (!key.ok) return key
  const approved = await forEachPart(paths, async (part) => {
    const checked = await checkPart(part, session)
    if (!checked.ok) return checked
    const signed = await addSignature(part, key.value)
    return signed.ok ? ok({ ...checked.value, signers: signed.value }) : signed
  })
  if (!approved.ok) return approved
  const lines = approved.value.map(({ path }) => `${path} is signed by ${key.value.publicKey}`)
  return ok({ data: { parts: approved.value }, text: lines.join('\n') })
}

/**
 * Implements `aether mirror key <file>`. Creates the key file if it is missing, and prints the
 * public key for other servers to trust.
 */
export async function key(path: string, session: Session): CommandOutcome {
  const created = await createKeyFile(path)
  if (!created.ok) return created
  const isNew = created.value
  const signingKey = await loadSigningKey(path)
  if (!signingKey.ok) return signingKey
  const { publicKey } = signingKey.value
  const { json, environment } = session
  if (!json) {
    const instruction = isNew
      ? `Created ${path}; keep it secret. Pass this public key`
      : `Pass the public key of ${path}`
    environment.stderr.write(`${instruction} to aether mirror trust:\n`)
  }
  return ok({ data: { path, publicKey, isNew }, text: publicKey })
}

/** Writes a new private key that only its owner may read. Returns false if the file exists. */
async function createKeyFile(path: string): Promise<Result<boolean, Failure>> {
  const { privateKey } = generateKeyPairSync('ed25519')
  const pem = privateKey.export({ type: 'pkcs8', format: 'pem' })
  try {
    await writeFile(path, pem, { flag: 'wx', mode: 0o600, flush: true })
    return ok(true)
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'EEXIST') return ok(false)
    return err(fileFailure(path, cause))
  }
}

type CheckedPart = Partial<Contents> & {
  readonly path: string
  readonly site: string
  readonly files: number
  readonly advisories: number | undefined
  readonly signers: readonly string[]
}

/** Opens each part in turn and runs `work` on it. Stops at the first failure. */
async function forEachPart(
  paths: readonly string[],
  work: (part: Part) => Promise<Result<CheckedPart, Failure>>,
): Promise<Result<readonly CheckedPart[], Failure>> {
  const done: CheckedPart[] = []
  for (const path of paths) {
    const result = await withPart(path, work)
    if (!result.ok) return result
    done.push(result.value)
  }
  return ok(done)
}

async function checkPart(part: Part, session: Session): Promise<Result<CheckedPart, Failure>> {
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
 * Appends a new signature entry and a new central directory to the zip file, which supersede the
 * old ones. Existing bytes are never modified, so a failed write is undone by truncating the file.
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

function describeContents({ libraries = [], metadata }: Partial<Contents>): readonly string[] {
  const row = (sizeBytes: number, text: string) =>
    `  ${showBytes(sizeBytes).padStart(SIZE_COLUMNS)}  ${plain(text)}`
  const rows = libraries.map(({ name, sizeBytes }) => row(sizeBytes, name))
  if (!metadata?.files) return rows
  return [...rows, row(metadata.sizeBytes, `${showCount(metadata.files, 'file')} of metadata`)]
}

function describeSigners(signers: readonly string[]): string {
  return signers.length === 0 ? 'not signed' : `signed by ${signers.join(' and ')}`
}

async function loadSigningKey(path: string): Promise<Result<SigningKey, Failure>> {
  const pem = await readFile(path, 'utf8').catch((cause: Error) => cause)
  if (pem instanceof Error) return err(fileFailure(path, pem))
  const read = readSigningKey(pem)
  return read.ok ? read : err(refused(`${path}: ${read.error.detail}`))
}
