import { buffer } from 'node:stream/consumers'
import { ZipFile } from 'yazl'

export type JarEntry = { readonly name: string; readonly contents: Uint8Array }

/** Equal files in equal order give equal bytes. */
export function packJar(entries: readonly JarEntry[]): Promise<Buffer> {
  const zip = new ZipFile()
  for (const { name, contents } of entries) zip.addBuffer(Buffer.from(contents), name, UNDATED)
  zip.end()
  return buffer(zip.outputStream)
}

/**
 * Any fixed moment, which zips keep as local time: neither when nor where a jar is built may change
 * its digest.
 */
const UNDATED = { mtime: new Date(2020, 0, 1), forceDosTimestamp: true }
