import type { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { inspectJar, withJar } from './jar.disk.ts'

/**
 * The `methods` that the module of a slice cannot have, since it mentions their names nowhere. None
 * for other programs, and where other files of the jar may have them.
 */
export async function lackedMethods(
  path: string,
  methods: readonly string[],
): Promise<readonly string[]> {
  const program = await inspectJar(path)
  if (!program.ok || program.value.kind !== 'module') return []
  const { main } = program.value
  const source = await withJar(path, async (zip, entries) => {
    const entry = entries.get(main)
    if (entry === undefined || entry.uncompressedSize > SOURCE_BYTES_MAX) return undefined
    return text((await zip.openReadStreamPromise(entry)) as Readable)
  })
  if (source === undefined || /\b(?:from|import|require)\s*\(?\s*['"`]\./.test(source)) return []
  const words = new Set(source.match(/[\w$-]+/g))
  return methods.filter((method) => !words.has(method))
}

/** A module with many large packages. */
const SOURCE_BYTES_MAX = 32 * 1_024 ** 2
