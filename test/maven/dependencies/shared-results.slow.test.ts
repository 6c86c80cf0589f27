/** The model: a server that shares nothing, and whose cleanup has stored nothing. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { ok } from '../../../src/base/result.ts'
import { StoredLibraries } from '../../../src/maven/advisories/contents/stored-libraries.ts'
import { sharedResults } from '../../../src/maven/dependencies/shared-results.ts'
import { StoredNeeds } from '../../../src/maven/dependencies/stored-needs.ts'
import { Cleanup } from '../../../src/maven/lifecycle/cleanup/cleanup.ts'
import { scopeOf } from '../../../src/maven/policy/access/scope.ts'
import { describePom } from '../../../src/maven/search/details/pom-details.ts'
import { FactSource } from '../../../src/maven/store/facts.ts'
import { newRemovalCause } from '../../../src/maven/write/removal.ts'
import { createPrincipal } from '../../../src/slice/index.ts'
import { openLifecycle, pathsOf, unwrap } from '../lifecycle-fixture.ts'
import { profilesOf } from './poms.ts'

const CHILDREN = ['com.app:a:1', 'com.app:a:2', 'com.app:b:1', 'com.app:b:2']
const ANCESTORS = ['com.base:parent:1', 'com.base:root:1', 'com.bom:bom:1', 'com.bom:bom:2']
const LIBRARIES = ['com.lib:x', 'org.late:y']

const version = fc.constantFrom('1', '2', '${v}', '${w}', '${project.version}', '${os.arch}')
const managed = fc.tuple(fc.constantFrom(...LIBRARIES), version).map((parts) => parts.join(':'))
const properties = fc.record(
  { v: fc.constantFrom('1', '2'), w: fc.constantFrom('2', '${v}', '${project.version}') },
  { requiredKeys: [] },
)
const sections = fc.record({ properties, managed: fc.array(managed, { maxLength: 2 }) })
const profiles = fc.array(
  fc.tuple(
    fc.constantFrom('', '<jdk>17</jdk>', '<activeByDefault>true</activeByDefault>'),
    sections,
  ),
  { maxLength: 1 },
)
const imports = fc.subarray(['com.bom:bom:${v}', 'com.bom:bom:1'])

const ancestor = (name) =>
  fc.record({
    packaging: fc.constant('pom'),
    parent: fc.constant(name === 'com.base:parent:1' ? 'com.base:root:1' : undefined),
    properties: properties.map((own) => ({ v: '1', ...own })),
    managed: fc.array(managed, { minLength: 1, maxLength: 2 }),
    imports: name.startsWith('com.bom') ? fc.constant([]) : imports,
    xml: profiles.map((all) => profilesOf(...all)),
  })

const child = fc.record({
  parent: fc.constant('com.base:parent:1'),
  properties,
  managed: fc.oneof(fc.constant([]), fc.array(managed, { maxLength: 1 })),
  dependencies: fc.subarray(['com.lib:x']),
})

const deployOf = (name, project, to = fc.constantFrom('r', 'r', 'staging')) =>
  fc.record({ kind: fc.constant('deploy'), name: fc.constant(name), project, to })

const step = fc.oneof(
  fc.constantFrom(...ANCESTORS).chain((name) => deployOf(name, ancestor(name))),
  fc.constantFrom(...CHILDREN).chain((name) => deployOf(name, child, fc.constant('r'))),
  fc.record({ kind: fc.constant('delete'), name: fc.constantFrom(...ANCESTORS) }),
  fc.record({ kind: fc.constant('block'), names: fc.subarray(ANCESTORS, { maxLength: 1 }) }),
  fc.constant({ kind: 'new organisation' }),
)

const start = fc.tuple(
  ...ANCESTORS.map((name) => deployOf(name, ancestor(name), fc.constant('r'))),
  ...CHILDREN.map((name) => deployOf(name, child, fc.constant('r'))),
)

const TOKENS = [
  [{ action: 'read' }],
  [{ action: 'read', repository: 'r' }],
  ['com.app', 'com.base'].map((groupId) => ({ action: 'read', groupId })),
  [{ action: 'read', groupId: 'com.app' }],
].map((permissions) => createPrincipal({ name: 'ci', isAnonymous: false, permissions }))

async function apply(opened, { kind, name, names, project, to }) {
  if (kind === 'block') return opened.block(...names)
  if (kind === 'new organisation') return deployLibrary(opened, 'org.late:y')
  const repository = unwrap(opened.repositories.find(to ?? 'r'))
  const cause = newRemovalCause(opened.store, { entryPoint: 'delete', name: 'alice' })
  await opened.remover.remove(repository, pathsOf(name).directory, { cause })
  if (kind === 'deploy') await opened.deployProjects({ [name]: project }, to)
}

function deployLibrary(opened, name) {
  return opened.deployProjects({ [`${name}:1`]: {}, [`${name}:2`]: {}, [`${name}:3`]: {} })
}

async function answersOf(opened, map) {
  const origin = unwrap(opened.repositories.find('r'))
  const answers = {}
  for (const name of CHILDREN) {
    const { artifactDirectory, version } = pathsOf(name)
    const [groupId, artifactId] = name.split(':')
    const stored = { repository: 'r', artifactDirectory, version }
    const { lists, fault } = unwrap(await new StoredNeeds(opened).of(stored))
    answers[name] = { needs: new Set(lists.flat().map((each) => JSON.stringify(each))), fault }
    for (const [at, caller] of TOKENS.entries()) {
      const scope = unwrap(scopeOf(opened.repositories, caller, undefined))
      const { poms } = new StoredLibraries(opened, { origin, caller })
      answers[`${name} with token ${at}`] = {
        details: unwrap(await describePom(opened, scope, stored)),
        pom: await poms.of({ groupId, artifactId, version }),
      }
    }
  }
  const cleanup = new Cleanup(
    { ...opened, map, artifactsInUse: async () => ok([]) },
    {
      repository: { ...origin, keepVersions: 1, cleanupInclude: LIBRARIES },
      isCancelled: () => false,
    },
  )
  const { listed, needed, warnings } = unwrap(await cleanup.run())
  const namesOf = (all) => all.map(({ artifact }) => artifact).sort()
  return { ...answers, removed: namesOf(listed), needed: namesOf(needed), warnings }
}

async function modelAnswersOf(opened) {
  const { sizeBytesMax } = sharedResults
  const suffix = opened.newRequestId()
  sharedResults.sizeBytesMax = 0
  try {
    // A `FactSource` would otherwise take over the notices of the server's writes.
    const { onWritten } = opened.store
    const facts = new FactSource(opened.store)
    opened.store.onWritten = onWritten
    return await answersOf(
      { ...opened, facts },
      { space: (name) => opened.map.space(`${name}-${suffix}`) },
    )
  } finally {
    sharedResults.sizeBytesMax = sizeBytesMax
  }
}

test('sharing changes no answer while parents are deployed, replaced, deleted and blocked', async () => {
  const seen = new Set()
  const steps = fc.array(step, { minLength: 8, maxLength: 8 })
  await fc.assert(
    fc.property(start, steps, async (first, later) => {
      const opened = await openLifecycle()
      await deployLibrary(opened, 'com.lib:x')
      for (const each of first) await apply(opened, each)
      let blocked = []
      for (const each of [{ kind: 'block', names: [] }, ...later]) {
        // The server refuses to store a blocked version.
        if (each.kind === 'deploy' && blocked.includes(each.name)) continue
        if (each.kind === 'block') blocked = each.names
        await apply(opened, each)
        const answers = await answersOf(opened, opened.map)
        expect(answers).toEqual(await modelAnswersOf(opened))
        const faultsOf = (token) => answers[`${CHILDREN[0]} with token ${token}`].pom.faults.length
        if (faultsOf(0) > 0) seen.add('a missing POM')
        if (faultsOf(0) === 0 && faultsOf(3) > 0) seen.add('a hidden POM')
        if (answers.needed.some((name) => name.startsWith('org.late'))) seen.add('a late need')
      }
    }),
    { numRuns: 12 },
  )
  expect(seen).toEqual(new Set(['a missing POM', 'a hidden POM', 'a late need']))
}, 120_000)

test('a new organisation discards only the stored needs that omitted it', async () => {
  const opened = await openLifecycle()
  const { store, deployProjects, runCleanup } = opened
  await deployLibrary(opened, 'com.lib:x')
  await deployProjects({
    'com.app:a:1': { managed: ['org.late:y:1'] },
    'com.app:b:1': { managed: ['org.other:z:1'] },
  })
  const rules = { keepVersions: 1, cleanupInclude: LIBRARIES }
  await runCleanup(rules, { isDryRun: true })
  await deployLibrary(opened, 'org.late:y')
  const read = new Set()
  const sourceOf = store.readSource.bind(store)
  store.readSource = (place, stored) => read.add(place.path) && sourceOf(place, stored)
  const { needed } = unwrap(await runCleanup(rules))
  expect(needed).toEqual([
    { artifact: 'org.late:y:1', reason: 'managed dependency of com.app:a:1 in r' },
  ])
  expect(await opened.versions('org.late:y')).toEqual(['1', '3'])
  expect([...read].filter((path) => path.startsWith('com/'))).toEqual(['com/app/a/1/a-1.pom'])
})
