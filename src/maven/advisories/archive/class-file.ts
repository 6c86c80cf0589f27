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
  return parseDeclaredName(head) ?? entry.replace(CLASS_ROOT, '').replace(/\.\w+$/, '')
}

/** Returns a class's package, without a relocation prefix and truncated to `PACKAGE_LEVELS`. */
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
const LONG_TAG = 5
const DOUBLE_TAG = 6

/** Size of a UTF-8 entry's tag and length, which precede its text. No entry is shorter. */
const UTF8_HEAD_BYTES = 3

/** Offsets in a class file, which begins with its magic number and version. */
const POOL_COUNT_OFFSET = 8
const POOL_OFFSET = 10

/** Limit on the length of a class name. Real names have at most a few hundred characters. */
const NAME_BYTES_MAX = 1_024

const DECODER = new TextDecoder('utf-8')

function parseDeclaredName(bytes: Uint8Array): string | undefined {
  if (bytes.length < POOL_OFFSET) return undefined
  const view = viewOf(bytes)
  const poolCount = view.getUint16(POOL_COUNT_OFFSET)
  // The offset of each constant, by pool index. Index 0 is not used.
  const offsets = [0]
  let offset = POOL_OFFSET
  while (offsets.length < poolCount && offset + UTF8_HEAD_BYTES <= bytes.length) {
    const tag = view.getUint8(offset)
    const length = CONSTANT_BYTES[tag]
    if (!length) return undefined
    offsets.push(offset)
    // A long or a double occupies two constant pool slots.
    if (tag === LONG_TAG || tag === DOUBLE_TAG) offsets.push(offset)
    const textBytes = tag === UTF8_TAG ? view.getUint16(offset + 1) : 0
    offset += length + textBytes
  }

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
