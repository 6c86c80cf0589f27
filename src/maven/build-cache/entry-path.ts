/** What the paths of Gradle's HTTP build cache and of Apache's Maven extension mean. Pure. */
import { concat } from '../../base/bytes.ts'

/** An entry is the result of one task or module. It is stored, served and evicted as a whole. */
export type EntryPath = {
  readonly key: string
  readonly file: string
  /** The file that a build asks for first and uploads last. The entry is complete with it. */
  readonly mainFile: string
}

export const BUILD_INFO = 'buildinfo.xml'

/** Maven uploads one after each build, into a directory of its own. */
const REPORT = 'build-cache-report.xml'

const GRADLE_FILE = 'outputs'

const GRADLE_KEY = /^[0-9a-f]{32,128}$/

/** `v1.1/<groupId>/<artifactId>/<hash>/<file>` */
const MAVEN_PATH = /^(v\d+(?:\.\d+)?\/[^/]+\/[^/]+\/[0-9a-f-]+)\/([^/]+)$/

/** Undefined for a path that neither tool uses. */
export function parseEntryPath(path: string): EntryPath | undefined {
  if (GRADLE_KEY.test(path)) return { key: path, file: GRADLE_FILE, mainFile: GRADLE_FILE }
  const [, key, file] = MAVEN_PATH.exec(path) ?? []
  if (key === undefined || file === undefined) return undefined
  return { key, file, mainFile: file === REPORT ? REPORT : BUILD_INFO }
}

const FILE_NAME = /<fileName>([^<]+)<\/fileName>/g

/** Longer than that element with the longest name that a path can have. */
const ELEMENT_BYTES_MAX = 512

/** Collects the files that a `buildinfo.xml` names, from its pieces in their order. */
export class NamedFiles {
  readonly names = new Set<string>()
  readonly #decoder = new TextDecoder('utf-8')
  #tail: Uint8Array = new Uint8Array()

  add(piece: Uint8Array): void {
    const bytes = concat([this.#tail, piece])
    const text = this.#decoder.decode(bytes)
    for (const [, name = ''] of text.matchAll(FILE_NAME)) this.names.add(name)
    this.#tail = bytes.slice(-ELEMENT_BYTES_MAX)
  }
}
