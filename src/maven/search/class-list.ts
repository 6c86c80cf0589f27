/** The classes of one artifact, each with the highest version that has it. Pure. */
import { gunzipSync, gzipSync } from 'node:zlib'
import { text, utf8 } from '../../base/bytes.ts'
import { VALUE_BYTES_MAX } from '../../base/port.ts'
import { compareVersions } from '../model/version.ts'

/** Keyed by fully qualified name. */
export type ClassList = Map<string, string>

/** The largest libraries have half as many. More are a jar that bundles its dependencies. */
const CLASSES_MAX = 20_000

/** No class and no version is longer than a path. */
const UNPACKED = { maxOutputLength: CLASSES_MAX * 2_048 }

/** Where wars, Spring Boot and multi-release jars keep their own classes. */
const CLASS_ROOT = /^(?:(?:WEB|BOOT)-INF\/classes|META-INF\/versions\/\d+)\//

/** Nested classes have a `$`, and `module-info` a dash. */
const TOP_LEVEL_CLASS = /^([\p{L}\d_/]{1,254}[\p{L}\d_])\.class$/u

/** The top-level classes among the entries of a jar. */
export function classesIn(entryNames: Iterable<string>): string[] {
  const classes: string[] = []
  for (const name of entryNames) {
    const path = TOP_LEVEL_CLASS.exec(name.replace(CLASS_ROOT, ''))?.[1]
    if (path !== undefined && classes.push(path.replaceAll('/', '.')) === CLASSES_MAX) break
  }
  return classes
}

export function simpleNameOf(className: string): string {
  return className.slice(className.lastIndexOf('.') + 1)
}

/** Notes that `version` has these classes. */
export function addClasses(list: ClassList, version: string, classes: readonly string[]): void {
  const isLower = new Map<string, boolean>()
  for (const name of classes) {
    const known = list.get(name)
    if (known === undefined) {
      if (list.size < CLASSES_MAX) list.set(name, version)
      continue
    }
    if (!isLower.has(known)) isLower.set(known, compareVersions(known, version) < 0)
    if (isLower.get(known)) list.set(name, version)
  }
}

/** A value of the map. Classes for which it has no room are removed from `list`. */
export function packClasses(list: ClassList): Uint8Array {
  for (;;) {
    const rows = Array.from(list, ([name, version]) => `${name}:${version}`).sort()
    const packed = gzipSync(utf8(rows.join('\n')))
    if (packed.length <= VALUE_BYTES_MAX) return packed
    for (const name of [...list.keys()].slice(Math.floor(list.size * 0.75))) list.delete(name)
  }
}

export function unpackClasses(packed: Uint8Array | undefined): ClassList {
  const rows = packed === undefined ? [] : text(gunzipSync(packed, UNPACKED)).split('\n')
  const list: ClassList = new Map()
  for (const row of rows) {
    const colon = row.indexOf(':')
    if (colon > 0) list.set(row.slice(0, colon), row.slice(colon + 1))
  }
  return list
}

/** The version of one class, without building the list of all. */
export function versionOfClass(packed: Uint8Array | undefined, name: string): string | undefined {
  const rows = packed === undefined ? '' : `\n${text(gunzipSync(packed, UNPACKED))}\n`
  const start = rows.indexOf(`\n${name}:`)
  return start < 0 ? undefined : rows.slice(start + name.length + 2, rows.indexOf('\n', start + 1))
}
