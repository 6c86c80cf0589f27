/**
 * Copies the version from package.json into the files that cannot reference it. This script is run
 * by `npm version <number> --ignore-scripts=false`.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT, VERSION } from './packages.ts'

const JAVA_LIBRARY_VERSION = /(?<=<artifactId>aether-slice<\/artifactId>\s*<version>)[^<]+/g

/** The files that contain a copy of the version, each with a pattern that matches it. */
export const VERSION_PATTERNS: Readonly<Record<string, RegExp>> = {
  Dockerfile: /(?<=image\.version=)\S+/g,
  'deploy/compose.yaml': /(?<=IMAGE:-aether:)[^}]+/g,
  'deploy/helm/Chart.yaml': /(?<=^(?:version|appVersion): ).+/gm,
  'examples/order-system/place-order/pom.xml': JAVA_LIBRARY_VERSION,
  'examples/shipping/pom.xml': JAVA_LIBRARY_VERSION,
  'lib/java/pom.xml': JAVA_LIBRARY_VERSION,
}

if (import.meta.main) {
  for (const [name, pattern] of Object.entries(VERSION_PATTERNS)) {
    const path = join(ROOT, name)
    writeFileSync(path, readFileSync(path, 'utf8').replace(pattern, VERSION))
  }
}
