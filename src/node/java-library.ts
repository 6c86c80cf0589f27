import { readFile } from 'node:fs/promises'
import type { JavaLibrary } from '../base/java-library.ts'
import { VERSION } from '../base/program-version.disk.ts'

/** The Java library files that `scripts/build-java.ts` generates. */
export const BUNDLED_JAVA_LIBRARY: JavaLibrary = {
  version: VERSION,
  read: (name) =>
    readFile(new URL(`../../lib/maven/${name}`, import.meta.url)).catch((cause) => {
      if (cause.code !== 'ENOENT') throw cause
      return undefined
    }),
}
