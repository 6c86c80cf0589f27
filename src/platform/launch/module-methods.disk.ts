import { readEntryStart } from '../../slice/zip.disk.ts'
import { inspectJar, withJar } from './jar.disk.ts'

/**
 * Returns the `methods` that a slice's module cannot define, because its source never mentions
 * their names. Returns none if the jar is not a module, or if the module is too large to scan or
 * has relative imports.
 */
export async function missingMethods(
  path: string,
  methods: readonly string[],
): Promise<readonly string[]> {
  const program = await inspectJar(path)
  if (!program.ok || program.value.kind !== 'module') return []
  const { main } = program.value
  const source = await withJar(path, async (zip, entries) => {
    const entry = entries.get(main)
    if (entry === undefined || entry.uncompressedSize > SOURCE_BYTES_MAX) return undefined
    return (await readEntryStart(zip, entry, SOURCE_BYTES_MAX)).toString()
  })
  if (source === undefined || RELATIVE_IMPORT.test(source)) return []
  const words = new Set(source.match(/[\w$-]+/g))
  return methods.filter((method) => !words.has(method))
}

const RELATIVE_IMPORT = /\b(?:from|import|require)\s*\(?\s*['"`]\./

/** Size limit for the source to scan. Enough for a bundle with many large packages. */
const SOURCE_BYTES_MAX = 32 * 1_024 ** 2
