/**
 * The version stands in package.json. `npm version <number> --ignore-scripts=false` runs this file,
 * which writes it into the files whose formats cannot refer to it.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT, VERSION } from './packages.ts'

const OF_JAVA_LIBRARY = /(?<=<artifactId>aether-slice<\/artifactId>\s*<version>)[^<]+/g

/** Where each file has the version. */
export const COPIES: Readonly<Record<string, RegExp>> = {
  Dockerfile: /(?<=image\.version=)\S+/g,
  'deploy/compose.yaml': /(?<=IMAGE:-aether:)[^}]+/g,
  'deploy/helm/Chart.yaml': /(?<=^(?:version|appVersion): ).+/gm,
  'examples/order-system/place-order/pom.xml': OF_JAVA_LIBRARY,
  'examples/shipping/pom.xml': OF_JAVA_LIBRARY,
  'lib/java/pom.xml': OF_JAVA_LIBRARY,
}

if (import.meta.main) {
  for (const [name, place] of Object.entries(COPIES)) {
    const path = join(ROOT, name)
    writeFileSync(path, readFileSync(path, 'utf8').replace(place, VERSION))
  }
}
