/** Reads the name and package of a class from its class file (JVM specification, section 4.1). */
import { viewOf } from '../../../base/bytes.ts'
import { shortPackage } from '../contents/names.ts'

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
  return declaredName(head) ?? entry.replace(CLASS_ROOT, '').replace(/\.\w+$/, '')
}

export function packageOf(className: string): string {
  const path = className.replace(RELOCATION, '')
  const name = path.slice(0, Math.max(0, path.lastIndexOf('/'))).replaceAll('/', '.')
  const short = shortPackage(name, PACKAGE_LEVELS)
  return /^[\w.$-]{1,200}$/.test(short) ? short : NO_PACKAGE
}

/**
 * Size of a constant pool entry, indexed by its tag; 0 marks an unknown tag. A UTF-8 entry is
 * followed by its text.
 */
const CONSTANT_BYTES = [0, 3, 0, 5, 5, 9, 9, 3, 3, 5, 5, 5, 5, 0, 0, 4, 3, 5, 5, 3, 3]
const UTF8_TAG = 1

/** Limit on the length of a class name. Real names have at most a few hundred characters. */
const NAME_BYTES_MAX = 1_024

const DECODER = new TextDecoder('utf-8')

function declaredName(bytes: Uint8Array): string | undefined {
  if (bytes.length < 10) return undefined
  const view = viewOf(bytes)
  const poolCount = view.getUint16(8)
  const offsets = [0]
  let offset = 10
  while (offsets.length < poolCount && offset + 3 <= bytes.length) {
    const tag = view.getUint8(offset)
    const length = CONSTANT_BYTES[tag]
    if (!length) return undefined
    offsets.push(offset)
    // A long or a double occupies two constant pool slots.
    if (length === 9) offsets.push(offset)
    offset += length + (tag === UTF8_TAG ? view.getUint16(offset + 1) : 0)
  }
  // The constant pool is followed by `access_flags` and `this_class`, two bytes each.
  if (offset + 4 > bytes.length) return undefined
  const classOffset = offsets[view.getUint16(offset + 2)]
  const nameOffset = classOffset && offsets[view.getUint16(classOffset + 1)]
  if (!nameOffset || bytes[nameOffset] !== UTF8_TAG) return undefined
  const length = Math.min(view.getUint16(nameOffset + 1), NAME_BYTES_MAX)
  return DECODER.decode(bytes.subarray(nameOffset + 3, nameOffset + 3 + length))
}
