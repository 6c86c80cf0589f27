import { expect, test } from 'vitest'
import { resolveTree } from '../../../src/maven/dependencies/dependency-tree.ts'
import { Descriptors } from '../../../src/maven/dependencies/descriptors.ts'
import { EffectivePoms } from '../../../src/maven/dependencies/effective-poms.ts'
import { listVerboseTree } from '../../../src/maven/dependencies/verbose-tree.ts'
import { readVersionOrigins } from '../../../src/maven/dependencies/version-origins.ts'
import { relocationTo, sourceOf } from './poms.ts'

const LIBRARIES = {
  'g:x:1': {},
  'g:x:2': {},
  'g:x:3': {},
  'g:old:1': { dependencies: ['g:x:1'] },
  'g:new:1': { dependencies: ['g:x:3'] },
  'g:deep:1': { dependencies: ['g:new:1'] },
  'g:capped:1': { dependencies: ['g:x:[1,2]'] },
  'g:floored:1': { dependencies: ['g:x:[3,)'] },
  'g:moved:9': { xml: relocationTo('g:x:1') },
  'g:bom:1': { managed: ['g:x:1'] },
  'g:platform:1': { properties: { x: '1' }, managed: [`g:x:\${x}`] },
  'g:parent:1': { parent: 'g:platform:1' },
}

async function treeOf(app) {
  const source = sourceOf({ ...LIBRARIES, 'g:app:1': app })
  const poms = new EffectivePoms(source)
  const project = await poms.of({ groupId: 'g', artifactId: 'app', version: '1' })
  const conflicts = await resolveTree(project, new Descriptors(poms, source))
  const originOf = await readVersionOrigins(project, poms, source)
  return listVerboseTree(conflicts.value, { project, originOf, missingPom: 'missing' })
}

test.each([
  ['declared', 'g:app:1', { dependencies: ['g:new:1', 'g:x:1'], imports: ['g:bom:1'] }],
  ['declared', 'g:old:1', { parent: 'g:old:1' }],
  ['first', 'g:old:1', { dependencies: ['g:old:1', 'g:new:1'] }],
  ['nearest', 'g:old:1', { dependencies: ['g:deep:1', 'g:old:1'] }],
  ['range', 'g:capped:1', { dependencies: ['g:new:1', 'g:capped:1'] }],
  ['managed', 'g:bom:1', { imports: ['g:bom:1'] }],
  ['managed', 'g:bom:1', { imports: ['g:bom:1'], dependencies: ['g:x', 'g:new:1'] }],
  ['managed', 'g:app:1', { imports: ['g:bom:1'], managed: ['g:x:1'] }],
  ['managed', 'g:platform:1', { parent: 'g:parent:1', imports: ['g:bom:1'] }],
  ['managed', 'g:app:1', { parent: 'g:parent:1', properties: { x: '2' } }],
])('the rule %s in %s lowers a version of %j', async (rule, pom, app) => {
  const entries = await treeOf({ dependencies: ['g:new:1'], ...app })
  expect(entries.filter((it) => it.lowerThan)).toMatchObject([
    { artifactId: 'x', lowerThan: { version: '3', pom: 'g:new:1' }, decidedBy: { rule, pom } },
  ])
})

test('a managed version can be lower than a range', async () => {
  const entries = await treeOf({ dependencies: ['g:capped:1', 'g:floored:1'], managed: ['g:x:1'] })
  expect(entries[1]).toMatchObject({ managedFrom: '[1,2]', lowerThan: { version: '[3,)' } })
})

test('lists losers, relocations and gaps where they are declared', async () => {
  const dependencies = ['g:old:1 scope=test', 'g:x:3', 'g:moved:9', 'g:absent:1', 'g:none:[1,)']
  expect(await treeOf({ dependencies })).toMatchObject([
    { depth: 0, artifactId: 'old', gap: undefined },
    { depth: 1, version: '1', scope: 'test', omittedFor: '3' },
    { depth: 0, version: '3', lowerThan: undefined },
    { depth: 0, relocatedFrom: 'g:moved:9', omittedFor: '3' },
    { depth: 0, gap: 'missing' },
    { depth: 0, gap: 'no available version of g:none matches [1,)' },
  ])
})
