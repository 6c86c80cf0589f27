/** What a stage reports because it would break consumers. */
import { expect, test } from 'vitest'
import { pomOf } from '../dependencies/poms.ts'
import { unwrap } from '../lifecycle-fixture.ts'
import { openNodes } from './fixture.ts'
import { chainOf } from './release.ts'

const REVISION = `\${revision}`
const pom = (project = {}, version = '1') => ['1/a-1.pom', pomOf(`com.acme:a:${version}`, project)]
const file = (ending, body = 'first') => [`1/a-1${ending}`, body]
const JAR = file('.jar')
const METADATA = [
  'maven-metadata.xml',
  '<metadata><versioning><versions><version>1</version></versions></versioning></metadata>',
]
const MOVED =
  '<distributionManagement><relocation><groupId>b</groupId></relocation></distributionManagement>'
const SIGNED = [JAR, pom(), file('.jar.asc')]

async function check(uploads, directory = 'com/acme/a') {
  const { world, startNode } = await openNodes()
  const node = startNode()
  const id = await node.stage({})
  for (const [path, body] of uploads) {
    world.nowMs += 10
    unwrap(await node.putInStage(id, `${directory}/${path}`, body))
  }
  const { faults, warnings } = await node.show(id)
  return { faults: faults.map(({ detail }) => detail), warnings }
}

test.each([
  ['main file a-1.jar is missing', [pom(), file('-sources.jar'), METADATA]],
  ['main file a-1.war is missing', [pom({ packaging: 'war' }), file('-osx.jar')]],
  ['POM a-1.pom is missing', [JAR]],
  ["declares its parent's version as", [JAR, pom({ parent: `com.acme:parent:${REVISION}` })]],
  [
    'will not read that value as 1',
    [JAR, pom({ properties: { revision: '0-SNAPSHOT' } }, REVISION)],
  ],
  ['a property that no POM defines', [JAR, pom({ dependencies: [`com.acme:b:${REVISION}`] })]],
  ['a-1.jar.asc is left over', [...SIGNED, file('.jar', 'second')]],
])('"%s" is a fault', async (text, uploads) => {
  expect((await check(uploads)).faults).toEqual([expect.stringContaining(text)])
})

test.each([
  ['main file a-1.jar is missing', [pom(), file('-osx.jar'), METADATA]],
  ['POM a-1.pom is missing', [JAR, METADATA]],
  ['earlier run: a-1-tests.jar.', [JAR, pom(), file('-tests.jar'), JAR, pom()]],
  ['One version may be left over', [JAR, pom(), ['2/a-2.pom', pom({ packaging: 'pom' }, '2')[1]]]],
])('"%s" is a warning', async (text, uploads) => {
  expect(await check(uploads)).toEqual({ faults: [], warnings: [expect.stringContaining(text)] })
})

test.each([
  ['a relocation without a jar', [pom({ xml: MOVED })]],
  ['a property that its POM defines', [JAR, pom({ properties: { revision: '1' } }, REVISION)]],
  ['a repeated build', [...SIGNED, file('.jar', 'second'), pom(), file('.jar.asc', 'second')]],
  ['a build that gets further the second time', [file('.jar', 'earlier'), ...SIGNED]],
  ['a repeated upload', [...SIGNED, JAR]],
])('%s passes', async (_, uploads) => {
  expect(await check(uploads)).toEqual({ faults: [], warnings: [] })
})

test('an sbt plugin with the older file names needs its jar too', async () => {
  const directory = 'com/acme/a_2.12_1.0'
  expect((await check([pom()], directory)).faults).toEqual([expect.stringContaining('main file')])
  expect(await check([pom(), JAR], directory)).toEqual({ faults: [], warnings: [] })
})

test.each(['publish', 'drop', 'expire'])('a stage lists its modules after %s', async (end) => {
  const { world, startNode } = await openNodes()
  const node = startNode()
  const id = await node.stage(chainOf('com.acme', '1', 2))
  const { artifacts, files, bytes } = await node.show(id)
  if (end === 'expire') world.nowMs += 15 * 24 * 3_600_000
  else unwrap(await node[end](id))
  await node.recover()
  const closed = await node.show(id)
  expect(closed).toMatchObject({ state: end === 'publish' ? 'published' : 'dropped', files, bytes })
  expect(new Set(closed.artifacts)).toEqual(new Set(artifacts))
})

test('a recount at any step of publishing counts the release once', async () => {
  for (let writes = 0, outcome = 'died'; outcome === 'died'; writes++) {
    const { startNode } = await openNodes()
    const node = startNode()
    const id = await node.stage(chainOf('com.acme', '1', 1))
    const { bytes } = await node.show(id)
    outcome = await node.dieAfter(writes, () => node.publish(id))
    expect(await startNode().countedBytes(), `after ${writes} writes`).toBe(bytes)
  }
})
