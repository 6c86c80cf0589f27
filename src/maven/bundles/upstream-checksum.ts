import { createHash } from 'node:crypto'
import { concat } from '../../base/bytes.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { Remotes } from '../../slice/index.ts'
import { parseChecksumFile } from '../model/checksum.ts'
import { parseLayout } from '../model/layout.ts'
import { checkPath, encodePath } from '../model/path.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { classify, isBelow, reasonNotToRequest } from '../proxy/index.ts'
import type { ProxyRepository, Repositories } from '../repositories/repository.ts'

export type UpstreamChecksumParts = {
  readonly repositories: Repositories
  readonly remotes: Remotes
  readonly privateGroups: readonly string[]
  readonly uploadBytesMax: number
}

/** Size limit of a checksum file, which has only one line. */
const CHECKSUM_BYTES_MAX = 4_096

/**
 * Returns the SHA-1 of an artifact file at a proxy's upstream. Returns undefined if the upstream
 * does not have the file or must not be queried for it, or if the file has no published checksum
 * and exceeds the upload limit. Stores nothing, and ignores local deploys: an import uses the
 * result to tell cached copies from the organization's own artifacts.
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
  if (isBelow(privateGroups, layout) || reasonNotToRequest(proxy, layout)) return ok(undefined)
  if (proxy.offline) return err(refusal('unavailable', `'${proxy.name}' is offline.`))
  const pieces: Uint8Array[] = []
  const hasSum = await streamFile(remotes, proxy, `${path}.sha1`, CHECKSUM_BYTES_MAX, (piece) => {
    pieces.push(piece.slice())
  })
  if (!hasSum.ok) return hasSum
  const published = parseChecksumFile(String.fromCharCode(...concat(pieces)), 'sha1')
  if (published.ok) return published
  // The upstream publishes no valid checksum, so compute it from the file.
  const sum = createHash('sha1')
  const hasFile = await streamFile(remotes, proxy, path, uploadBytesMax, (piece) => {
    sum.update(piece)
  })
  if (!hasFile.ok) return hasFile
  return ok(hasFile.value ? sum.digest('hex') : undefined)
}

/**
 * Streams an upstream file to `onPiece`. Returns false if the file does not exist or exceeds
 * `bytesMax`.
 */
async function streamFile(
  remotes: Remotes,
  proxy: ProxyRepository,
  path: string,
  bytesMax: number,
  onPiece: (piece: Uint8Array) => void,
): Promise<Result<boolean, Refusal>> {
  const failed = (reason: string) =>
    err(refusal('unavailable', `'${proxy.name}' failed: ${reason}.`))
  const fetched = await remotes.get(proxy, encodePath(path))
  if (!fetched.ok) return failed(fetched.error.reason)
  const response = fetched.value
  try {
    const kind = classify(response, { proxy, path, knownFile: 'unknown' })
    if (kind === 'not-found') return ok(false)
    if (kind !== 'found') return failed(`it responded with status ${response.status}`)
    let sizeBytes = 0
    for await (const piece of response.body) {
      sizeBytes += piece.length
      if (sizeBytes > bytesMax) return ok(false)
      onPiece(piece)
    }
    return ok(true)
  } catch {
    return failed('its response was truncated')
  } finally {
    response.discard()
  }
}
