/** A node for slices in Java, and jars of them that need no Maven. */
import { execFileSync } from 'node:child_process'
import { chmodSync, globSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { libraryFileNames } from '../../src/base/java-library.ts'
import { VERSION } from '../../src/base/program-version.disk.ts'
import { jarOf } from '../support/fixture/jar.ts'
import { SHORT_LIVED } from '../support/fixture/jvm.ts'

export const LIBRARY_JAR = join(
  import.meta.dirname,
  '../../lib/maven',
  libraryFileNames(VERSION).jar,
)

/** JVM options with which a node builds no class archive, for an instance that is never restarted. */
export const STARTED_ONCE = [...SHORT_LIVED, '-Xshare:auto'].join(' ')

/** Compiles the sources of a folder against the library. */
export function compile(sources: string, classes: string, library = LIBRARY_JAR): void {
  const files = globSync('*.java', { cwd: sources })
  const flags = [...SHORT_LIVED.map((it) => `-J${it}`), '--release', '17', '-encoding', 'UTF-8']
  execFileSync('javac', [...flags, '-cp', library, '-d', classes, ...files], { cwd: sources })
  chmodSync(classes, 0o755)
}

/** A thin jar with all classes of a folder, and the POM of `com.acme:<name>:1.0`. */
export async function sliceFiles(
  name: string,
  classes: string,
  attribute: string,
  library = VERSION,
) {
  const entries = globSync('**/*.class', { cwd: classes }).map((file) => [
    file,
    readFileSync(join(classes, file)),
  ])
  const pom = `<project><modelVersion>4.0.0</modelVersion>
    <groupId>com.acme</groupId><artifactId>${name}</artifactId><version>1.0</version>
    <dependencies><dependency>
      <groupId>dev.aether</groupId><artifactId>aether-slice</artifactId><version>${library}</version>
    </dependency></dependencies></project>`
  return { jar: await jarOf([attribute], entries), pom }
}

/**
 * A local repository of one test file, which keeps what Maven has fetched from its own upstream from
 * run to run, and has nothing of ours.
 */
export function localRepository(name: string): string {
  const repository = join(tmpdir(), `aether-test-maven-${name}`)
  for (const ours of ['dev/aether', 'org/example', 'com/acme']) {
    rmSync(join(repository, ours), { recursive: true, force: true })
  }
  return repository
}

/** Replaces a text in a file, which has to contain it. */
export function edit(file: string, before: string, after: string): void {
  const text = readFileSync(file, 'utf8')
  if (!text.includes(before)) throw new Error(`${file} has no ${before}`)
  writeFileSync(file, text.replace(before, after))
}
