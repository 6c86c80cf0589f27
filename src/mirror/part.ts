import { createHash } from 'node:crypto'
import { text } from '../base/bytes.ts'
import { sha256Hex } from '../base/hash.ts'
import { err, ok, type Result } from '../base/result.ts'
import {
  ADVISORIES,
  MANIFEST,
  MANIFEST_BYTES_MAX,
  type Manifest,
  NOTICE,
  nameOf,
  parseManifest,
  SBOM,
  SET,
  SIGNATURE,
  verifySigners,
} from '../bundle-format/index.ts'
import { type Failure, refused } from '../client/failure.ts'
import { DamagedZipError, damaged, StoredZip } from './zip.ts'

/** An open bundle part. Its manifest is valid, but its files have not been verified against it. */
export type Part = {
  readonly path: string
  readonly zip: StoredZip
  readonly manifest: Manifest
  /** Raw text of the manifest and of its signature. */
  readonly texts: { readonly manifest: string; readonly signature: string | undefined }
  /** Public keys that signed the manifest. The caller decides whether to trust them. */
  readonly signers: readonly string[]
}

/** Opens a part for `work` and closes it afterwards. */
export async function withPart<T>(
  path: string,
  work: (part: Part) => Promise<Result<T, Failure>>,
): Promise<Result<T, Failure>> {
  const zip = await StoredZip.open(path)
  if (!zip.ok) return zip
  try {
    const part = await readPart(path, zip.value)
    return part.ok ? await work(part.value) : part
  } catch (cause) {
    if (cause instanceof DamagedZipError) return damaged(path, cause.message)
    throw cause
  } finally {
    await zip.value.close()
  }
}

async function readPart(path: string, zip: StoredZip): Promise<Result<Part, Failure>> {
  const bytes = await zip.readEntry(MANIFEST, MANIFEST_BYTES_MAX)
  if (bytes === undefined) {
    const next = 'To create a bundle, run: aether mirror export'
    return err(refused(`${path} is not a bundle part: ${MANIFEST} is missing`, next))
  }
  const signature = await zip.readEntry(SIGNATURE, MANIFEST_BYTES_MAX)
  const signers = signature === undefined ? ok([]) : verifySigners(signature, bytes)
  if (!signers.ok) return err(refused(`${path} cannot be trusted: ${signers.error.detail}`))
  const manifest = parseManifest(bytes)
  if (!manifest.ok) return damaged(path, manifest.error.detail)
  const texts = { manifest: text(bytes), signature: signature && text(signature) }
  return ok({ path, zip, manifest: manifest.value, texts, signers: signers.value })
}

/**
 * Verifies a part's files against its manifest. Describes the first mismatch, or returns undefined.
 */
export async function findDamage(
  { zip, manifest }: Part,
  onProgress: (doneBytes: number) => void,
): Promise<string | undefined> {
  const expected = new Map<string, string>()
  for (const file of manifest.files) expected.set(nameOf(file), file.sha256)
  expected.set(SBOM, manifest.sbom.sha256).set(SET, manifest.set.sha256)
  if (manifest.advisories !== undefined) {
    const { sha256, notice } = manifest.advisories
    expected.set(ADVISORIES, sha256).set(NOTICE, sha256Hex(notice))
  }
  const allowedNames = new Set([...expected.keys(), MANIFEST, SIGNATURE])
  const unlisted = [...zip.entries.keys()].find((name) => !allowedNames.has(name))
  if (unlisted !== undefined)
    return `the part contains ${unlisted}, which its manifest does not list`
  let doneBytes = 0
  for (const [name, sha256] of expected) {
    if (!zip.entries.has(name)) return `${name} is missing`
    const sum = createHash('sha256')
    for await (const piece of zip.streamEntry(name)) {
      sum.update(piece)
      doneBytes += piece.length
      onProgress(doneBytes)
    }
    if (sum.digest('hex') !== sha256) return `${name} has changed`
  }
  return undefined
}
