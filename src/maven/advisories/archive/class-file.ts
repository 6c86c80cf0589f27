/** Reads the name and package of a class from its class file (JVM specification, section 4.1). */
import { viewOf } from '../../../base/bytes.ts'
import { shortPackage } from '../contents/names.ts'
import { locateConstants, UTF8_HEAD_BYTES, UTF8_TAG } from './constant-pool.ts'

/**
 * Placeholder for the unnamed package, and for a package name that is not valid in an index key.
 */
export const NO_PACKAGE = '(default)'

/**
 * Package levels kept below the organisation. Two are enough to distinguish
 * `org.apache.logging.log4j.core` from the packages of log4j-api.
 */
const PACKAGE_LEVELS = 2

/** Directory prefixes under which wars, Spring Boot jars and multi-release jars keep classes. */
const CLASS_ROOT = /^(?:.*(?:WEB|BOOT)-INF\/classes\/)?(?:META-INF\/versions\/\d+\/)?/

/** Package prefixes under which builds commonly relocate shaded classes. */
const RELOCATION = /^.*\/(?:shaded?|shadow|repackaged|relocated)\/(?=.*\/)/

/**
 * Returns the class name, with slashes. Falls back to the entry name if `head` cannot be parsed.
 */
export function classNameOf(head: Uint8Array, entry: string): string {
  return parseDeclaredName(head) ?? entry.replace(CLASS_ROOT, '').replace(/\.\w+$/, '')
}

/** Returns a class's package, without a relocation prefix and truncated to `PACKAGE_LEVELS`. */
export function packageOf(className: string): string {
  const path = className.replace(RELOCATION, '')
  const name = path.slice(0, Math.max(0, path.lastIndexOf('/'))).replaceAll('/', '.')
  const short = shortPackage(name, PACKAGE_LEVELS)
  return /^[\w.$-]{1,200}$/.test(short) ? short : NO_PACKAGE
}

/** Limit on the length of a class name. Real names have at most a few hundred characters. */
const NAME_BYTES_MAX = 1_024

const DECODER = new TextDecoder('utf-8')

function parseDeclaredName(bytes: Uint8Array): string | undefined {
  const pool = locateConstants(bytes)
  if (pool === undefined) return undefined
  const { offsets, end: offset } = pool
  const view = viewOf(bytes)

  // The constant pool is followed by `access_flags` and `this_class`, two bytes each.
  if (offset + 4 > bytes.length) return undefined
  const classIndex = view.getUint16(offset + 2)
  const classOffset = offsets[classIndex]
  if (!classOffset) return undefined

  // After its tag, a class entry has the index of its name, and a UTF-8 entry has its length.
  const nameIndex = view.getUint16(classOffset + 1)
  const nameOffset = offsets[nameIndex]
  if (!nameOffset || bytes[nameOffset] !== UTF8_TAG) return undefined
  const nameBytes = Math.min(view.getUint16(nameOffset + 1), NAME_BYTES_MAX)
  const textOffset = nameOffset + UTF8_HEAD_BYTES
  return DECODER.decode(bytes.subarray(textOffset, textOffset + nameBytes))
}
