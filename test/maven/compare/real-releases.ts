/** Pairs of published releases, and japicmp, which Maven fetches once. */
import { execFile } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { promisify } from 'node:util'

/** They were chosen before any was compared. */
export const PAIRS = [
  ['com.google.guava:guava', '25.1-jre', '33.3.1-jre'],
  ['com.fasterxml.jackson.core:jackson-databind', '2.12.7', '2.18.1'],
  ['com.fasterxml.jackson.core:jackson-core', '2.12.7', '2.18.1'],
  ['com.squareup.okhttp3:okhttp', '4.0.0', '4.12.0'],
  ['org.jetbrains.kotlinx:kotlinx-coroutines-core-jvm', '1.6.4', '1.9.0'],
  ['org.springframework:spring-core', '5.3.39', '6.1.14'],
  ['org.slf4j:slf4j-api', '1.7.36', '2.0.16'],
  ['org.yaml:snakeyaml', '1.33', '2.3'],
  ['com.google.protobuf:protobuf-java', '3.21.12', '4.28.3'],
  ['commons-io:commons-io', '2.6', '2.17.0'],
] as const

export const JAPICMP = 'com.github.siom79.japicmp:japicmp:0.23.1:jar-with-dependencies'

const DOWNLOADS = join(tmpdir(), 'aether-real-releases')

const COPY = 'org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy'

/** Returns the paths of the jars, each named as `group:artifact:version[:classifier]`. */
export async function fetchJars(names: readonly string[]): Promise<string[]> {
  const pathOf = (name) => join(DOWNLOADS, `${name.split(':').slice(1).join('-')}.jar`)
  const missing = names.filter((name) => !existsSync(pathOf(name)))
  if (missing.length > 0) {
    mkdirSync(DOWNLOADS, { recursive: true })
    // Another test file may be fetching at the same time.
    const cwd = mkdtempSync(join(DOWNLOADS, 'fetching-'))
    writeFileSync(join(cwd, 'pom.xml'), pomFor(missing))
    await promisify(execFile)('mvn', ['-q', '-B', COPY, '-DoutputDirectory=.'], { cwd })
    for (const path of missing.map(pathOf)) renameSync(join(cwd, basename(path)), path)
    rmSync(cwd, { recursive: true })
  }
  return names.map(pathOf)
}

function pomFor(names: readonly string[]): string {
  const items = names.map((name) => {
    const [groupId, artifactId, version, classifier = ''] = name.split(':')
    return `<artifactItem><groupId>${groupId}</groupId><artifactId>${artifactId}</artifactId>
      <version>${version}</version><classifier>${classifier}</classifier></artifactItem>`
  })
  return `<project><modelVersion>4.0.0</modelVersion>
    <groupId>test</groupId><artifactId>downloads</artifactId><version>1</version>
    <build><plugins><plugin><artifactId>maven-dependency-plugin</artifactId><version>3.6.1</version>
      <configuration><artifactItems>${items.join('')}</artifactItems></configuration>
    </plugin></plugins></build></project>`
}
