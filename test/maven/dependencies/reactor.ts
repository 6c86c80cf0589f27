import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join, relative } from 'node:path'
import { withLock } from '../../support/fixture/port.ts'
import { Maven, run } from '../../system/clients/maven.ts'

const BUILD_CLASSPATH = 'org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath'

/** What Maven has fetched from its own upstream; kept from run to run. */
export const LOCAL_REPOSITORY = join(tmpdir(), 'aether-test-maven-class-paths')

/**
 * Has one run of Maven compute the runtime class paths of projects, given as POMs by their names.
 * Returns the jars as paths in the local repository. A project that Maven cannot resolve has none.
 */
export async function classPathsOfMaven(
  poms: Record<string, string>,
  version: string | undefined = undefined,
  moreFlags = [],
) {
  const directory = mkdtempSync(join(tmpdir(), 'aether-reactor-'))
  try {
    const { program } = version
      ? await new Maven(directory, '').fetchMaven(version)
      : { program: 'mvn' }
    const names = Object.keys(poms)
    for (const name of names) {
      mkdirSync(join(directory, name))
      writeFileSync(join(directory, name, 'pom.xml'), poms[name])
    }
    const modules = names.map((name) => `<module>${name}</module>`).join('')
    writeFileSync(
      join(directory, 'pom.xml'),
      `<project><modelVersion>4.0.0</modelVersion>
        <groupId>com.example</groupId><artifactId>reactor</artifactId><version>1</version>
        <packaging>pom</packaging><modules>${modules}</modules>
      </project>`,
    )
    const flags = [
      '-B',
      '-q',
      '-T4',
      '--lax-checksums',
      '--fail-never',
      `-Dmaven.repo.local=${LOCAL_REPOSITORY}`,
      '-DincludeScope=runtime',
      '-Dmdep.outputFile=class-path.txt',
    ]
    const { output } = await withLock('maven-class-paths', () =>
      run(program, [...flags, ...moreFlags, BUILD_CLASSPATH], { cwd: directory }),
    )
    const resolved = names.filter((name) => existsSync(join(directory, name, 'class-path.txt')))
    const jarsOf = (name: string) =>
      readFileSync(join(directory, name, 'class-path.txt'), 'utf8')
        .split(delimiter)
        .filter((path) => path.endsWith('.jar'))
        .map((path) => relative(LOCAL_REPOSITORY, path))
    return { classPaths: Object.fromEntries(resolved.map((name) => [name, jarsOf(name)])), output }
  } finally {
    rmSync(directory, { recursive: true })
  }
}
