import { expect, test } from 'vitest'
import { openLifecycle } from '../lifecycle-fixture.ts'

const APP = 'h:app:1'

/** Deploys the projects, and deletes the named ones and then the application, one by one. */
async function open(projects, deleted) {
  const opened = await openLifecycle()
  await opened.deployProjects(projects)
  for (const target of [...deleted, APP]) await opened.admin('delete', { target, force: true })
  const restore = (permissions?) => opened.admin('restore', { target: APP }, permissions)
  const trash = async () => (await opened.admin('trash', { limit: 99 })).items.map((it) => it.name)
  return { ...opened, restore, trash }
}

test('a restore brings back parents, what only they reveal, and transitive needs', async () => {
  const { restore, trash } = await open(
    {
      [APP]: { parent: 'g:parent:2', dependencies: ['g:lib', 'g:kept:3'] },
      'g:parent:2': { packaging: 'pom', managed: ['g:lib:4'] },
      'g:lib:4': {},
      'g:lib:5': {},
      'g:kept:3': { dependencies: ['g:base:[6,8)', 'g:junit:9 scope=test'] },
      'g:base:6': {},
      'g:base:7': {},
      'g:junit:9': {},
    },
    ['g:parent:2', 'g:lib', 'g:base', 'g:junit:9'],
  )
  expect(await restore()).toMatchObject({
    items: 4,
    files: 8,
    skippedItems: 0,
    needed: expect.arrayContaining([
      { artifact: 'g:parent:2', reason: `parent of ${APP}` },
      { artifact: 'g:base:7', reason: 'dependency of g:kept:3' },
      { artifact: 'g:lib:4', reason: `dependency of ${APP}` },
    ]),
  })
  expect((await trash()).sort()).toEqual(['g:base:6', 'g:junit:9', 'g:lib:5'])
})

const WITH_LIB = { [APP]: { dependencies: ['g:lib:2'] }, 'g:lib:2': {} }

test("a dependency's deleted jar comes back", async () => {
  const { restore, jar } = await open(WITH_LIB, ['g/lib/2/lib-2.jar'])
  await restore()
  expect(await jar('g:lib:2')).toBe('jar of g:lib:2')
})

test('a dependency that was deployed again stays in the trash', async () => {
  const { restore, deploy, trash } = await open(WITH_LIB, ['g:lib:2'])
  await deploy('g:lib:2', { jar: 'rebuilt' })
  expect(await restore()).toMatchObject({ items: 1, skippedItems: 0, needed: undefined })
  expect(await trash()).toEqual(['g:lib:2'])
})

test('a pinned build comes back, and the other builds do not', async () => {
  const build = (number) => `2-20240101.00000${number}-${number}`
  const pom = (number) => `g/lib/2-SNAPSHOT/lib-${build(number)}.pom`
  const { restore, put, remove, trash } = await open(
    { [APP]: { dependencies: [`g:lib:${build(1)}`] } },
    [],
  )
  for (const number of [1, 2, 3]) await put(pom(number), '<project/>')
  for (const number of [1, 2]) await remove(pom(number))
  expect((await restore()).needed).toMatchObject([{ artifact: `g:lib:${build(1)}` }])
  expect(await trash()).toEqual([pom(2)])
})

test('a dependency that cannot come back is reported', async () => {
  const { restore, block } = await open(WITH_LIB, ['g:lib:2'])
  block('g:lib:2')
  expect(await restore()).toMatchObject({ items: 1, skipped: [{ name: 'g:lib:2' }] })
})

test.each([
  [[{ action: 'read' }], [{ name: 'g:lib:2' }]],
  [[], []],
])(
  'a dependency needs the right to delete it, and is named to its readers (%#)',
  async (more, skipped) => {
    const { restore, trash } = await open(WITH_LIB, ['g:lib:2'])
    expect(await restore([{ action: 'delete', groupId: 'h' }, ...more])).toMatchObject({ skipped })
    expect(await trash()).toEqual(['g:lib:2'])
  },
)
