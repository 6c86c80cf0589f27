import { createHash } from 'node:crypto'
import { mkdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { type Entry, fromBufferPromise, type ZipFile } from 'yauzl'
import { writeDurably } from '../base/durable-file.disk.ts'
import { AetherError } from '../base/fault.ts'
import { err, ok, type Result } from '../base/result.ts'
import { errorMessage } from '../base/text.ts'
import type { Slice } from './definition.ts'
import { MANIFEST_PATH, parseManifest, type SliceManifest } from './manifest.ts'
import { DESCRIPTOR_PATH, parseDescriptor, type ServiceDescriptor } from './service/index.ts'
import { openZip, readEntry } from './zip.disk.ts'

/** A slice jar: its manifest, the digest of the whole file, and the source of its module. */
export type SliceJar = {
  readonly manifest: SliceManifest
  readonly digest: string
  readonly module: Uint8Array
}

/**
 * The metadata in a service's jar. `manifest` is undefined if the jar has no valid slice manifest,
 * as is the case for a Java program.
 */
export type ServiceJar = {
  readonly manifest: SliceManifest | undefined
  readonly descriptor: ServiceDescriptor | undefined
}

export type JarRefusal = { readonly kind: 'not-a-slice' | 'malformed'; readonly detail: string }

/**
 * Size limits against zip bombs. A manifest has a few lines, and a bundled service has a few
 * hundred kilobytes.
 */
const MANIFEST_BYTES_MAX = 64 * 1_024
const DESCRIPTOR_BYTES_MAX = 256 * 1_024
const MODULE_BYTES_MAX = 16 * 1_024 * 1_024
const ENTRIES_MAX = 10_000

/** The advice to print when a bundled jar cannot be run. */
export const INSTALL_AGAIN = 'Install this version again; in a checkout run `npm run compile`.'

/** Reads the slice jar at `path` into memory. Entry names are never used as file system paths. */
export async function readSliceJar(path: string): Promise<Result<SliceJar, JarRefusal>> {
  try {
    const bytes = await readFile(path)
    const zip = await fromBufferPromise(bytes)
    const entries = await readEntries(zip)
    const manifestText = await readEntry(zip, entries.get(MANIFEST_PATH), MANIFEST_BYTES_MAX)
    const manifest = parseManifest(manifestText.toString('utf8'))
    if (!manifest.ok) return manifest
    const { main } = manifest.value
    const module = await readEntry(zip, entries.get(main), MODULE_BYTES_MAX)
    if (module.length === 0) {
      return err({
        kind: 'malformed',
        detail: `Slice-Main refers to ${main}, which is not in the jar`,
      })
    }
    const digest = createHash('sha256').update(bytes).digest('hex')
    return ok({ manifest: manifest.value, digest, module })
  } catch (cause) {
    return err({ kind: 'malformed', detail: errorMessage(cause) })
  }
}

/** Reads only the manifest and the descriptor of the jar at `path`. */
export async function readServiceJar(path: string): Promise<Result<ServiceJar, JarRefusal>> {
  let zip: ZipFile | undefined
  try {
    zip = await openZip(path)
    const entries = new Map<string, Entry>()
    for await (const entry of zip.eachEntry()) {
      if (entry.fileName.startsWith('META-INF/')) entries.set(entry.fileName, entry)
    }
    const text = await readEntry(zip, entries.get(MANIFEST_PATH), MANIFEST_BYTES_MAX)
    const manifest = parseManifest(text.toString('utf8'))
    const entry = entries.get(DESCRIPTOR_PATH)
    const descriptor = entry && parseDescriptor(await readEntry(zip, entry, DESCRIPTOR_BYTES_MAX))
    if (descriptor?.ok === false) return err({ kind: 'malformed', detail: descriptor.error.detail })
    return ok({ manifest: manifest.ok ? manifest.value : undefined, descriptor: descriptor?.value })
  } catch (cause) {
    return err({ kind: 'malformed', detail: errorMessage(cause) })
  } finally {
    zip?.close()
  }
}

/**
 * Imports the jar's module and returns its `slice` export. Rejects with `slice-refused` if that
 * export is not a slice. The module is first written atomically to `<directory>/<digest>/main.mjs`,
 * so two versions never share a module, a half-written file is never imported, and stack traces
 * name a file that exists.
 */
export async function loadSlice(jar: SliceJar, directory: string): Promise<Slice> {
  const moduleDirectory = join(directory, jar.digest)
  await mkdir(moduleDirectory, { recursive: true })
  const file = join(moduleDirectory, 'main.mjs')
  const existing = await readFile(file).catch(() => undefined)
  if (!existing?.equals(jar.module)) await writeDurably(file, jar.module)
  const loaded = await importModule(file, jar.manifest)
  if (!exportsSlice(loaded)) {
    throw new AetherError(
      'slice-refused',
      `${jar.manifest.main} must export a 'slice' object with 'methods', 'start' and 'stop'`,
      INSTALL_AGAIN,
    )
  }
  return loaded.slice
}

/** Imports a module. If that fails, the error names the jar that contains the module. */
async function importModule(file: string, manifest: SliceManifest): Promise<unknown> {
  try {
    return await import(pathToFileURL(file).href)
  } catch (cause) {
    const { groupId, artifactId, version, main } = manifest
    throw new AetherError(
      'slice-refused',
      `${main} of ${groupId}:${artifactId}:${version} cannot be loaded: ${errorMessage(cause)}`,
      INSTALL_AGAIN,
      cause,
    )
  }
}

function exportsSlice(module: unknown): module is { readonly slice: Slice } {
  const slice = (module as { slice?: Partial<Slice> }).slice
  return (
    typeof slice?.start === 'function' &&
    typeof slice.stop === 'function' &&
    typeof slice.methods === 'object'
  )
}

async function readEntries(zip: ZipFile): Promise<Map<string, Entry>> {
  if (zip.entryCount > ENTRIES_MAX) throw new Error(`more than ${ENTRIES_MAX} entries`)
  const entries = new Map<string, Entry>()
  for await (const entry of zip.eachEntry()) {
    if (entries.has(entry.fileName)) throw new Error(`two entries named ${entry.fileName}`)
    entries.set(entry.fileName, entry)
  }
  return entries
}
