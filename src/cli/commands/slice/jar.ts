import { buffer } from 'node:stream/consumers'
import { ZipFile } from 'yazl'

export type JarEntry = { readonly name: string; readonly contents: Uint8Array }

/** Packs a jar. The same entries in the same order always produce the same bytes. */
export function packJar(entries: readonly JarEntry[]): Promise<Buffer> {
  const zip = new ZipFile()
  for (const { name, contents } of entries)
    zip.addBuffer(Buffer.from(contents), name, FIXED_TIMESTAMP)
  zip.end()
  return buffer(zip.outputStream)
}

/**
 * An arbitrary fixed timestamp, in local time because zip stores local time. A jar's digest must
 * not depend on the build time or the time zone.
 */
const FIXED_TIMESTAMP = { mtime: new Date(2020, 0, 1), forceDosTimestamp: true }
