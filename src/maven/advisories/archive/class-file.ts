/** The package of a class, by its own bytes (JVM specification, section 4.1). Pure. */
import { viewOf } from '../../../base/bytes.ts'
import { shortPackage } from '../contents/names.ts'

/** Stands for the unnamed package, and for one whose name cannot be a key of the index. */
export const NO_PACKAGE = '(default)'

/** Two levels tell `org.apache.logging.log4j.core` from the classes of log4j-api. */
const PACKAGE_LEVELS = 2

/** Where wars, Spring Boot and multi-release jars keep classes. */
const CLASS_ROOT = /^(?:.*(?:WEB|BOOT)-INF\/classes\/)?(?:META-INF\/versions\/\d+\/)?/

/** Where builds relocate classes. */
const RELOCATION = /^.*\/(?:shaded?|shadow|repackaged|relocated)\/(?=.*\/)/

/** The class's name with slashes. Its entry's name serves when the bytes do not tell. */
export function classNameOf(head: Uint8Array, entry: string): string {
  return declaredName(head) ?? entry.replace(CLASS_ROOT, '').replace(/\.\w+$/, '')
}

export function packageOf(className: string): string {
  const path = className.replace(RELOCATION, '')
  const name = path.slice(0, Math.max(0, path.lastIndexOf('/'))).replaceAll('/', '.')
  const short = shortPackage(name, PACKAGE_LEVELS)
  return /^[\w.$-]{1,200}$/.test(short) ? short : NO_PACKAGE
}

/** The length of a constant by its tag. A text adds its own length, and 0 marks an unknown tag. */
const CONSTANT_BYTES = [0, 3, 0, 5, 5, 9, 9, 3, 3, 5, 5, 5, 5, 0, 0, 4, 3, 5, 5, 3, 3]
const TEXT_TAG = 1

/** Real names have up to some hundred characters. */
const NAME_BYTES_MAX = 1_024

const DECODER = new TextDecoder('utf-8')

function declaredName(bytes: Uint8Array): string | undefined {
  if (bytes.length < 10) return undefined
  const view = viewOf(bytes)
  const count = view.getUint16(8)
  const offsets = [0]
  let at = 10
  while (offsets.length < count && at + 3 <= bytes.length) {
    const tag = view.getUint8(at)
    const length = CONSTANT_BYTES[tag]
    if (!length) return undefined
    offsets.push(at)
    // A long or a double takes two places.
    if (length === 9) offsets.push(at)
    at += length + (tag === TEXT_TAG ? view.getUint16(at + 1) : 0)
  }
  if (at + 4 > bytes.length) return undefined
  const thisClass = offsets[view.getUint16(at + 2)]
  const name = thisClass && offsets[view.getUint16(thisClass + 1)]
  if (!name || bytes[name] !== TEXT_TAG) return undefined
  const length = Math.min(view.getUint16(name + 1), NAME_BYTES_MAX)
  return DECODER.decode(bytes.subarray(name + 3, name + 3 + length))
}
