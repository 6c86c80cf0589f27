import { expect, test } from 'vitest'
import { resolveClassPath } from '../../../src/maven/dependencies/class-path.ts'
import { formatCoordinates } from '../../../src/maven/index.ts'
import { type Project, relocationTo, sourceOf } from './poms.ts'

const APP = { groupId: 'g', artifactId: 'app', version: '1' }

/** A list stands for a POM with these dependencies. */
type Projects = Record<string, Project | string[] | string>

function source(projects: Projects) {
  const entries = Object.entries(projects).map(([name, it]) => [
    name,
    Array.isArray(it) ? { dependencies: it } : it,
  ])
  return sourceOf(Object.fromEntries(entries))
}

/** The jars without their group, or the refusal. */
async function classPathOf(projects: Projects, from = source(projects)): Promise<string> {
  const resolved = await resolveClassPath(APP, from, new Map())
  if (!resolved.ok) return resolved.error.detail
  return resolved.value.jars.map(({ file }) => formatCoordinates(file).slice(2)).join(' ')
}

test.each([
  [
    'the nearest version wins, and takes its own dependencies',
    { 'g:app:1': ['g:a:1', 'g:b:1'], 'g:a:1': ['g:b:2', 'g:c:1'], 'g:b:2': ['g:d:1'] },
    'a:1 c:1 b:1',
  ],
  [
    'of equally near versions the first wins',
    { 'g:app:1': ['g:a:1', 'g:b:1'], 'g:a:1': ['g:c:1'], 'g:b:1': ['g:c:2'] },
    'a:1 c:1 b:1',
  ],
  [
    'only the project has optional dependencies, and nobody those for tests or provided ones',
    {
      'g:app:1': ['g:a:1 optional=true', 'g:t:1 scope=test', 'g:p:1 scope=provided'],
      'g:a:1': ['g:b:1 optional=true', 'g:c:1 scope=provided', 'g:d:1 scope=runtime'],
    },
    'a:1 d:1',
  ],
  [
    'a dependency of a test library decides the version and the place',
    { 'g:app:1': ['g:t:1 scope=test', 'g:a:1'], 'g:t:1': ['g:c:2'], 'g:a:1': ['g:c:1'] },
    'c:2 a:1',
  ],
  [
    'the scope that the project declares holds',
    { 'g:app:1': ['g:a:1', 'g:c:1 scope=test'], 'g:a:1': ['g:c:1'] },
    'a:1',
  ],
  [
    'exclusions hold all the way down',
    {
      'g:app:1': ['g:a:1 -g:c', 'g:d:1 -*:*'],
      'g:a:1': ['g:b:1'],
      'g:b:1': ['g:c:1'],
      'g:d:1': ['g:e:1'],
    },
    'a:1 b:1 d:1',
  ],
  [
    'the management of the project overrides versions and scopes below it, that of others does not',
    {
      'g:app:1': { managed: ['g:b:2', 'g:c:1 scope=test', 'g:a:9'], dependencies: ['g:a:1'] },
      'g:a:1': { managed: ['g:d:2'], dependencies: ['g:b:1', 'g:c:1'] },
      'g:b:2': ['g:d:1'],
    },
    'a:1 b:2 d:1',
  ],
  [
    'a range takes the highest version that all ranges allow',
    {
      'g:app:1': ['g:c:[1,)', 'g:a:1'],
      'g:a:1': ['g:c:(,3)'],
      'g:c:1': [],
      'g:c:2': [],
      'g:c:3': [],
    },
    'c:2 a:1',
  ],
  [
    'a range further down overrules a nearer version',
    { 'g:app:1': ['g:c:1', 'g:a:1'], 'g:a:1': ['g:c:[2]'], 'g:c:1': ['g:d:1'] },
    'a:1 c:2',
  ],
  [
    'a relocated artifact competes with its old name',
    {
      'g:app:1': ['g:a:1', 'g:old:2'],
      'g:a:1': ['g:old:1'],
      'g:old:2': { xml: relocationTo('g:new') },
    },
    'a:1 new:2',
  ],
  [
    'classifiers and types name files, and only jars are on the class path',
    {
      'g:app:1': [
        'g:a:1 classifier=linux',
        'g:a:1 type=test-jar',
        'g:p:1 type=pom',
        'g:w:1 type=war',
      ],
      'g:p:1': ['g:b:1'],
      'g:w:1': ['g:c:1'],
    },
    'a:jar:linux:1 a:jar:tests:1 b:1',
  ],
  [
    'a range ends at the first relocated version',
    {
      'g:app:1': ['g:old:[1,)'],
      'g:old:1': [],
      'g:old:2': { xml: relocationTo('g:new') },
      'g:old:3': { xml: relocationTo('g:new') },
    },
    'new:2',
  ],
  ['a circle ends', { 'g:app:1': ['g:a:1'], 'g:a:1': ['g:b:1'], 'g:b:1': ['g:a:2'] }, 'a:1 b:1'],
  [
    'a POM that cannot be read does not matter for a loser, for tests or below an exclusion of all',
    {
      'g:app:1': ['g:a:1', 'g:b:1', 'g:t:1 scope=test', 'g:x:1 -*:*'],
      'g:a:1': ['g:b:2'],
      'g:b:2': '<',
      'g:t:1': '<',
      'g:x:1': '<',
    },
    'a:1 b:1 x:1',
  ],
])('%s', async (_, projects, jars) => {
  expect(await classPathOf(projects)).toBe(jars)
})

test.each([
  [{}, 'g:app:1 has no POM'],
  [{ 'g:app:1': ['g:a'] }, 'g:a has no version'],
  [{ 'g:app:1': ['g:a:LATEST'] }, 'g:a:LATEST uses LATEST or RELEASE, which are not supported'],
  [{ 'g:app:1': ['g:a:1 classifier=${os.detected.classifier}'] }, 'uses ${os.detected.classifier}'],
  [{ 'g:app:1': ['g:a:1'], 'g:a:1': ['g:b:${v}'] }, /uses \$\{v\}.* \(needed by g:a:1\)/],
  [{ 'g:app:1': ['g:a:1'], 'g:a:1': '<project>' }, 'the POM of g:a:1 cannot be read'],
  [
    { 'g:app:1': ['g:a:1'], 'g:a:1': ['g:b:1'], 'g:b:1': { parent: 'g:p:1' } },
    'no repository has the parent g:p:1 (needed by g:a:1 → g:b:1)',
  ],
  [
    { 'g:app:1': ['g:c:[1]', 'g:a:1'], 'g:a:1': ['g:c:[2,)'], 'g:c:1': [], 'g:c:2': [] },
    'no available version of g:c matches [1] and [2,) (needed by g:a:1)',
  ],
  [
    {
      'g:app:1': ['g:a:1'],
      'g:a:1': { xml: relocationTo('g:b') },
      'g:b:1': { xml: relocationTo('g:a') },
    },
    'its relocations form a cycle',
  ],
  [{ 'g:app:1': Array.from({ length: 2_001 }, (_, at) => `g:a${at}:1`) }, 'more than 2000'],
])('refuses by name: %#', async (projects, refusal) => {
  expect(await classPathOf(projects)).toMatch(refusal)
})

test('takes an artifact with a missing or invalid POM alone, and warns as Maven does', async () => {
  const projects = { 'g:app:1': ['g:a:1', 'g:b:1'], 'g:b:1': ['g:c:1', 'g:d'] }
  const { value } = await resolveClassPath(APP, source(projects), new Map())
  expect(value.jars).toHaveLength(2)
  expect(value.warnings).toEqual([
    expect.stringContaining('g:a:1 has no POM'),
    expect.stringContaining('the POM of g:b:1 declares the invalid dependency g:d'),
  ])
})

test('never takes a source that fails for one that lacks the POM', async () => {
  const { pom } = source({ 'g:app:1': ['g:t:1 scope=test'] })
  const failing = { pom: async (gav) => (await pom(gav)) ?? Promise.reject(new Error('down')) }
  await expect(classPathOf({}, failing)).rejects.toThrow('down')
})

test.each([
  ['versions apply below its own dependencies', { managed: ['g:d:2'] }, {}, 'a:1 b:1 c:1 d:2'],
  ['versions leave its own dependencies', { managed: ['g:b:2'] }, {}, 'a:1 b:1 c:1 d:1'],
  [
    'versions beat those of a deeper one',
    { managed: ['g:d:2'] },
    { managed: ['g:d:3'] },
    'a:1 b:1 c:1 d:2',
  ],
  ['versions apply at any depth', {}, { managed: ['g:d:3'] }, 'a:1 b:1 c:1 d:3'],
  [
    "versions lose to the project's",
    { managed: ['g:e:3'] },
    { dependencies: ['g:e:1'] },
    'a:1 b:1 e:2',
  ],
  ['exclusions apply', { managed: ['g:c:1 -g:d'] }, {}, 'a:1 b:1 c:1'],
  ['scopes do not apply', { managed: ['g:d:1 scope=test'] }, {}, 'a:1 b:1 c:1 d:1'],
])("in Maven 4, a library's managed %s", async (_, a, b, expected) => {
  const from = source({
    'g:app:1': { dependencies: ['g:a:1'], managed: ['g:e:2'] },
    'g:a:1': { dependencies: ['g:b:1'], ...a },
    'g:b:1': { dependencies: ['g:c:1'], ...b },
    'g:c:1': ['g:d:1'],
  })
  const { value } = await resolveClassPath(APP, from, new Map(), true)
  expect(value.jars.map(({ file }) => formatCoordinates(file).slice(2)).join(' ')).toBe(expected)
})
