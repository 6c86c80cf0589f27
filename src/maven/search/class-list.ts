/** Pure functions on an artifact's class list, which has the highest version for each class. */
import { gunzipSync, gzipSync } from 'node:zlib'
import { text, utf8 } from '../../base/bytes.ts'
import { VALUE_BYTES_MAX } from '../../base/port.ts'
import { compareVersions } from '../model/version.ts'

/** A map from fully qualified class name to the highest version that contains the class. */
export type ClassList = Map<string, string>

/**
 * Maximum number of indexed classes per artifact. A jar with more usually bundles its dependencies.
 */
const CLASSES_MAX = 20_000

/**
 * Decompression limit of 2 KiB per row, since a class name and a version are each no longer than a
 * path.
 */
const GUNZIP_OPTIONS = { maxOutputLength: CLASSES_MAX * 2_048 }

/**
 * The directories in which wars, Spring Boot jars and multi-release jars keep their own classes.
 */
const CLASS_ROOT = /^(?:(?:WEB|BOOT)-INF\/classes|META-INF\/versions\/\d+)\//

/** A top-level class file. Excludes nested classes (with a `$`) and `module-info` (with a dash). */
const TOP_LEVEL_CLASS = /^([\p{L}\d_/]{1,254}[\p{L}\d_])\.class$/u

/** Returns the names of the top-level classes among a jar's entries. */
export function classesIn(entryNames: Iterable<string>): string[] {
  const classes: string[] = []
  for (const name of entryNames) {
    const path = TOP_LEVEL_CLASS.exec(name.replace(CLASS_ROOT, ''))?.[1]
    if (path === undefined) continue
    classes.push(path.replaceAll('/', '.'))
    if (classes.length === CLASSES_MAX) break
  }
  return classes
}

/** Records that `version` contains these classes, keeping the highest version of each. */
export function addClasses(list: ClassList, version: string, classes: readonly string[]): void {
  // Cached results of `compareVersions`, since many classes have the same version.
  const isLower = new Map<string, boolean>()
  for (const name of classes) {
    const listedVersion = list.get(name)
    if (listedVersion === undefined) {
      if (list.size < CLASSES_MAX) list.set(name, version)
      continue
    }
    if (!isLower.has(listedVersion)) {
      isLower.set(listedVersion, compareVersions(listedVersion, version) < 0)
    }
    if (isLower.get(listedVersion)) list.set(name, version)
  }
}

/** Serializes the list as a map value. Classes that do not fit are removed from `list`. */
export function packClasses(list: ClassList): Uint8Array {
  for (;;) {
    const rows = Array.from(list, ([name, version]) => `${name}:${version}`).sort()
    const packed = gzipSync(utf8(rows.join('\n')))
    if (packed.length <= VALUE_BYTES_MAX) return packed
    const lastQuarter = [...list.keys()].slice(Math.floor(list.size * 0.75))
    for (const name of lastQuarter) list.delete(name)
  }
}

export function unpackClasses(packed: Uint8Array | undefined): ClassList {
  const rows = packed === undefined ? [] : text(gunzipSync(packed, GUNZIP_OPTIONS)).split('\n')
  const list: ClassList = new Map()
  for (const row of rows) {
    const colon = row.indexOf(':')
    if (colon > 0) list.set(row.slice(0, colon), row.slice(colon + 1))
  }
  return list
}

/** Looks up the version of one class without building the whole list. */
export function versionOfClass(packed: Uint8Array | undefined, name: string): string | undefined {
  const rows = packed === undefined ? '' : `\n${text(gunzipSync(packed, GUNZIP_OPTIONS))}\n`
  const rowPrefix = `\n${name}:`
  const start = rows.indexOf(rowPrefix)
  if (start < 0) return undefined
  const versionStart = start + rowPrefix.length
  return rows.slice(versionStart, rows.indexOf('\n', versionStart))
}
