import { sha256Hex } from './hash.ts'

/**
 * Returns the digest by which a client recognizes an upstream whose URL it may not see. Gradle's
 * init script computes it too.
 */
export function upstreamDigest(url: string): string {
  const ascii = url.replace(/[^ -~]+/gu, (text) => encodeURI(text.toWellFormed()))
  return sha256Hex(ascii.replace(/\/+$/, ''))
}
