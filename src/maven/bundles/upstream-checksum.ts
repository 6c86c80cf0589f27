import { createHash } from 'node:crypto'
import { concat } from '../../base/bytes.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { Remotes } from '../../slice/index.ts'
import { parseChecksumFile } from '../model/checksum.ts'
import { parseLayout } from '../model/layout.ts'
import { checkPath, encodePath } from '../model/path.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { classify, isBelow, reasonNotToAsk } from '../proxy/index.ts'
import type { ProxyRepository, Repositories } from '../repositories/repository.ts'

export type UpstreamChecksumParts = {
  readonly repositories: Repositories
  readonly remotes: Remotes
  readonly privateGroups: readonly string[]
  readonly uploadBytesMax: number
}

/** A checksum file has one line. */
const CHECKSUM_BYTES_MAX = 4_096

/**
 * The SHA-1 of an artifact's file at the upstream of a `proxy` repository; undefined when it has no
 * such file, or may not be asked for it. Nothing is stored, and what is deployed here does not
 * matter: an import distinguishes copies from own artifacts by it.
 */
export async function upstreamChecksum(
  { repositories, remotes, privateGroups, uploadBytesMax }: UpstreamChecksumParts,
  repository: string,
  path: string,
): Promise<Result<string | undefined, Refusal>> {
  const found = repositories.find(repository)
  if (!found.ok) return found
  const proxy = found.value
  const layout = checkPath(path).ok ? parseLayout(path) : undefined
  if (proxy.type !== 'proxy' || layout?.kind !== 'artifact') {
    return err(refusal('invalid', 'Specify a proxy repository and the path of an artifact file.'))
  }
  if (isBelow(privateGroups, layout) || reasonNotToAsk(proxy, layout)) return ok(undefined)
  if (proxy.offline) return err(refusal('unavailable', `'${proxy.name}' is offline.`))
  const pieces: Uint8Array[] = []
  const hasSum = await read(remotes, proxy, `${path}.sha1`, CHECKSUM_BYTES_MAX, (piece) => {
    pieces.push(piece.slice())
  })
  if (!hasSum.ok) return hasSum
  const published = parseChecksumFile(String.fromCharCode(...concat(pieces)), 'sha1')
  if (published.ok) return published
  const sum = createHash('sha1')
  const hasFile = await read(remotes, proxy, path, uploadBytesMax, (piece) => {
    sum.update(piece)
  })
  return hasFile.ok ? ok(hasFile.value ? sum.digest('hex') : undefined) : hasFile
}

/** False when the upstream has no such file, or one of more than `bytesMax`. */
async function read(
  remotes: Remotes,
  proxy: ProxyRepository,
  path: string,
  bytesMax: number,
  take: (piece: Uint8Array) => void,
): Promise<Result<boolean, Refusal>> {
  const failed = (why: string) => err(refusal('unavailable', `'${proxy.name}' failed: ${why}.`))
  const answered = await remotes.get(proxy, encodePath(path))
  if (!answered.ok) return failed(answered.error.reason)
  const answer = answered.value
  try {
    const kind = classify(answer, { proxy, path, knownFile: 'unknown' })
    if (kind === 'not-found') return ok(false)
    if (kind !== 'found') return failed(`it responded with status ${answer.status}`)
    let sizeBytes = 0
    for await (const piece of answer.body) {
      sizeBytes += piece.length
      if (sizeBytes > bytesMax) return ok(false)
      take(piece)
    }
    return ok(true)
  } catch {
    return failed('its response was truncated')
  } finally {
    answer.discard()
  }
}
