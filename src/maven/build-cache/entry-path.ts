/** Parses the paths used by Gradle's HTTP build cache and Apache's Maven build cache extension. */
import { concat } from '../../base/bytes.ts'

/**
 * A file in a cache entry. An entry is the output of one task or module. It is served only once it
 * is complete, and is evicted as a whole.
 */
export type EntryPath = {
  readonly key: string
  readonly file: string
  /** The file that a build requests first and uploads last. It makes the entry complete. */
  readonly mainFile: string
}

export const BUILD_INFO = 'buildinfo.xml'

/** The report that Maven uploads after each build, into a separate directory. */
const REPORT = 'build-cache-report.xml'

const GRADLE_FILE = 'outputs'

const GRADLE_KEY = /^[0-9a-f]{32,128}$/

/** `v1.1/<groupId>/<artifactId>/<hash>/<file>` */
const MAVEN_PATH = /^(v\d+(?:\.\d+)?\/[^/]+\/[^/]+\/[0-9a-f-]+)\/([^/]+)$/

/** Parses a cache path. Returns undefined if neither Gradle nor Maven uses such a path. */
export function parseEntryPath(path: string): EntryPath | undefined {
  if (GRADLE_KEY.test(path)) return { key: path, file: GRADLE_FILE, mainFile: GRADLE_FILE }
  const [, key, file] = MAVEN_PATH.exec(path) ?? []
  if (key === undefined || file === undefined) return undefined
  return { key, file, mainFile: file === REPORT ? REPORT : BUILD_INFO }
}

const FILE_NAME = /<fileName>([^<]+)<\/fileName>/g

/** Upper bound on the size of a `<fileName>` element, since a file name has at most 255 bytes. */
const ELEMENT_BYTES_MAX = 512

/** Collects the file names listed in a `buildinfo.xml`, which is passed to `add` piece by piece. */
export class NamedFiles {
  readonly names = new Set<string>()
  readonly #decoder = new TextDecoder('utf-8')
  /** The last bytes added, which may hold the start of an element that the next piece ends. */
  #tail: Uint8Array = new Uint8Array()

  add(piece: Uint8Array): void {
    const bytes = concat([this.#tail, piece])
    const text = this.#decoder.decode(bytes)
    for (const [, name = ''] of text.matchAll(FILE_NAME)) this.names.add(name)
    this.#tail = bytes.slice(-ELEMENT_BYTES_MAX)
  }
}
