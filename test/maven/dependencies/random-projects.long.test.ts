/** Small generated projects, full of conflicts that real ones rarely have, resolved by both. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import * as fc from 'fast-check'
import { expect, onTestFinished, test } from 'vitest'
import { resolveClassPath } from '../../../src/maven/dependencies/class-path.ts'
import { artifactPath } from '../../../src/maven/index.ts'
import { rounds, SEED } from '../../support/fixture/seed.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { missingMaven, TESTED_NEWER_MAVENS } from '../../system/clients/maven.ts'
import { ACTIVATIONS, expectedOf, profilesIn, projectsWith } from './activations.ts'
import { type Project, pomOf, relocationTo, sourceOf } from './poms.ts'
import { classPathsOfMaven, LOCAL_REPOSITORY } from './reactor.ts'

const PROJECTS = rounds(50, 300)
const NAMES = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h']
const VERSIONS = ['1', '2', '3']

/** Mostly nothing, or else one of these. */
const rarely = (...texts: string[]) =>
  fc.oneof(
    { weight: 4, arbitrary: fc.constant('') },
    { weight: 1, arbitrary: fc.constantFrom(...texts) },
  )

/** `G` stands for the group of one project and its libraries. */
function dependenciesOn(names: readonly string[], maxLength: number) {
  if (names.length === 0) return fc.constant([])
  const dependency = fc
    .tuple(
      fc.constantFrom(...names),
      fc.constantFrom(...VERSIONS, ...VERSIONS, ...VERSIONS, '[2,)', '[1,2]'),
      rarely(' scope=runtime', ' scope=test', ' scope=provided', ' scope=compile'),
      rarely(' optional=true', ' classifier=tests', ' type=test-jar', ' type=pom'),
      rarely(...NAMES.map((name) => ` -G:${name}`), ' -*:*'),
    )
    .map(([name, ...rest]) => `G:${name}:${rest.join('')}`)
  return fc.array(dependency, { maxLength, size: 'max' })
}

/** Libraries depend only on later ones: with circles, the result of Maven depends on its version. */
const libraries = NAMES.flatMap((name, at) =>
  VERSIONS.map((version) => {
    const later = NAMES.slice(at + 1)
    const library = fc.record({
      dependencies: dependenciesOn(later, 4),
      managed: dependenciesOn(later, 3),
      xml:
        version === '3' && name < 'c' ? rarely(relocationTo(`G:moved-${name}:1`)) : fc.constant(''),
    })
    return [`G:${name}:${version}`, library]
  }),
)

const universe = fc.record({
  'G:app:1': fc.record({
    parent: fc.constant('G:parent:1'),
    imports: fc.constant(['G:bom:1']),
    dependencies: dependenciesOn(NAMES.slice(0, 5), 4),
    managed: dependenciesOn(NAMES, 2),
  }),
  'G:parent:1': fc.record({
    packaging: fc.constant('pom'),
    dependencies: dependenciesOn(NAMES, 2),
    managed: dependenciesOn(NAMES, 1),
  }),
  'G:bom:1': fc.record({ packaging: fc.constant('pom'), managed: dependenciesOn(NAMES, 2) }),
  'G:moved-a:1': fc.record({ dependencies: dependenciesOn(NAMES.slice(2), 2) }),
  'G:moved-b:1': fc.constant({}),
  ...Object.fromEntries(libraries),
})

/** Otherwise Maven 4 drops the dependencies of a version that a range forces on a nearer one. */
const NO_SKIPPER = '-Daether.dependencyCollector.bf.skipper=false'

/**
 * The collector of Maven 3.9. With nested ranges, the breadth-first one of Maven 3.10 can resolve
 * the same project differently from run to run.
 */
const DEPTH_FIRST = '-Daether.dependencyCollector.impl=df'

const withMaven = test.skipIf(missingMaven() !== undefined)

withMaven.each(TESTED_NEWER_MAVENS)('Maven %s agrees on generated projects', async (version) => {
  const isMaven4 = version.startsWith('4.')
  const hasNewResolver = !version.startsWith('3.9.')
  const remote = temporaryDirectory()
  const group = `com.example.generated.p${process.pid}`
  onTestFinished(() =>
    rmSync(join(LOCAL_REPOSITORY, ...group.split('.')), { recursive: true, force: true }),
  )
  const samples = await fc.sample(fc.noBias(universe), { seed: SEED, numRuns: PROJECTS })
  const universes = samples.map((sample, at): Record<string, Project> => {
    const each = hasNewResolver ? withoutDuplicates(sample) : sample
    return JSON.parse(JSON.stringify(each).replace(/\bG(?=[:<])/g, `${group}.u${at}`))
  })
  // Under this id it replaces the only repository that Maven has by default.
  const xml = `<repositories><repository><id>central</id><url>file://${remote}</url></repository></repositories>`
  const poms = universes.map((projects, at) => {
    writeRepository(remote, projects)
    const name = `${group}.u${at}:app:1`
    return [`u${at}`, pomOf(name, { ...projects[name], xml })]
  })
  const { classPaths, output } = await classPathsOfMaven(Object.fromEntries(poms), version, [
    isMaven4 ? NO_SKIPPER : DEPTH_FIRST,
  ])
  // Maven refuses ranges that have no version in common.
  expect(Object.keys(classPaths).length, output).toBeGreaterThan(PROJECTS * 0.9)
  for (const [name, expected] of Object.entries(classPaths)) {
    const projects = universes[name.slice(1)]
    const app = { groupId: `${group}.${name}`, artifactId: 'app', version: '1' }
    const { value, error } = await resolveClassPath(app, sourceOf(projects), new Map(), isMaven4)
    const actual = value?.jars.map(({ file }) => artifactPath(file)) ?? error
    const shown = JSON.stringify(projects).replaceAll(`${group}.${name}`, 'G')
    expect.soft(actual, shown).toEqual(expected)
  }
})

withMaven('the installed Maven activates the profiles that the quick test expects', async () => {
  const remote = temporaryDirectory()
  const group = `com.example.activated.p${process.pid}`
  onTestFinished(() =>
    rmSync(join(LOCAL_REPOSITORY, ...group.split('.')), { recursive: true, force: true }),
  )
  const repositories = `<repositories><repository><id>central</id><url>file://${remote}</url></repository></repositories>`
  const cases = ACTIVATIONS.flatMap((row, at) => {
    const projects = projectsWith(row[0], `${group}.u${at}`)
    writeRepository(remote, projects)
    return Object.entries(expectedOf(row)).map(([artifactId, expected]) => {
      const project = projects[`${group}.u${at}:${artifactId}:1`]
      const xml = (project.xml ?? '') + repositories
      // Another version, or the reactor would supply this project in place of the library.
      const pom = pomOf(`${group}.u${at}:${artifactId}:2`, { ...project, xml })
      return { name: `u${at}-${artifactId}`, pom, expected, activation: row[0] }
    })
  })
  const { classPaths, output } = await classPathsOfMaven(
    Object.fromEntries(cases.map(({ name, pom }) => [name, pom])),
  )
  expect(Object.keys(classPaths).length, output).toBe(cases.length)
  for (const { name, expected, activation } of cases) {
    expect.soft(profilesIn(classPaths[name]), `${name}: ${activation}`).toBe(expected)
  }
})

/** Maven 3.10 and 4 refuse duplicates in their own project, and differ on those of libraries. */
function withoutDuplicates(projects: Record<string, Project>): Record<string, Project> {
  const unique = (all = []) => [...new Map(all.map((it) => [it.split(':')[1], it])).values()]
  return Object.fromEntries(
    Object.entries(projects).map(([name, it]) => [
      name,
      { ...it, dependencies: unique(it.dependencies), managed: unique(it.managed) },
    ]),
  )
}

function writeRepository(directory: string, projects: Record<string, Project>): void {
  const write = (path: string, text: string) => {
    mkdirSync(dirname(join(directory, path)), { recursive: true })
    writeFileSync(join(directory, path), text)
  }
  const listed = VERSIONS.map((version) => `<version>${version}</version>`).join('')
  for (const [name, project] of Object.entries(projects)) {
    const [groupId, artifactId, version] = name.split(':')
    const pom = artifactPath({ groupId, artifactId, version, extension: 'pom' })
    write(pom, pomOf(name, project))
    write(pom.replace(/\.pom$/, '.jar'), '')
    write(pom.replace(/\.pom$/, '-tests.jar'), '')
    write(
      join(pom, '../../maven-metadata.xml'),
      `<metadata><versioning><versions>${listed}</versions></versioning></metadata>`,
    )
  }
}
