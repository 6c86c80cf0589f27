/**
 * Keeps the modules of a running program loadable after another version has replaced it on disk.
 * The build packs all modules of a folder into an extra file, which the process holds open.
 */
import { existsSync, fstatSync, openSync, readSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { gunzipSync, gzipSync } from 'node:zlib'

export const RETAINED_MODULES = 'modules.json.gz'

/** The source of each module, by its file name. */
type Sources = Readonly<Record<string, string>>

/**
 * Matches an import from the same folder. The build names modules by their content, so equal names
 * mean equal modules.
 */
const SIBLING = /^\.\/[^/]+\.js$/

/** Returns the content for the `RETAINED_MODULES` file. */
export function packModules(sources: Sources): Uint8Array {
  return gzipSync(JSON.stringify(sources), { level: 1 })
}

/**
 * Retains the modules in the folder of `moduleUrl`. Does nothing if the program runs from source.
 */
export function retainModules(moduleUrl: string): void {
  const folder = new URL('.', moduleUrl).href
  const pack = new URL(RETAINED_MODULES, folder)
  if (!existsSync(pack)) return
  const descriptor = openSync(pack, 'r')
  const requested = new Set<string>()
  let sources: Sources | undefined
  registerHooks({
    resolve(specifier, context, next) {
      const { parentURL = '' } = context
      if (!parentURL.startsWith(folder) || !SIBLING.test(specifier)) return next(specifier, context)
      const url = new URL(specifier, folder).href
      requested.add(url)
      return { url, format: 'module', shortCircuit: true }
    },
    load(url, context, next) {
      try {
        return next(url, context)
      } catch (cause) {
        if (!requested.has(url)) throw cause
        sources ??= unpackModules(descriptor)
        const source = sources[url.slice(folder.length)]
        if (source === undefined) throw cause
        return { format: 'module', source, shortCircuit: true }
      }
    },
  })
}

function unpackModules(descriptor: number): Sources {
  const packed = Buffer.alloc(fstatSync(descriptor).size)
  readSync(descriptor, packed, { position: 0 })
  return JSON.parse(gunzipSync(packed).toString())
}
