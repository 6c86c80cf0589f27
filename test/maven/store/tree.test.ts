import { expect, onTestFinished, test } from 'vitest'
import { Tree } from '../../../src/maven/store/tree.ts'
import { openRepository } from '../fixture.ts'

async function openTree() {
  const { store, close } = await openRepository('release')
  onTestFinished(close)
  return { store, tree: new Tree(store) }
}

test('directories whose names differ only in the place of a slash are both listed', async () => {
  const { tree } = await openTree()
  await tree.add('r', 'com/acme/web')
  await tree.add('r', 'com/acmew/eb')
  expect(await tree.directories('r', 'com/acmew')).toEqual({ ok: true, value: ['eb'] })
})

test('a listing goes on behind a directory, in the order of the whole listing', async () => {
  const { tree } = await openTree()
  for (const name of ['web', 'web-api', 'web2', 'app']) await tree.add('r', `com/${name}`)
  const rest = await Array.fromAsync(tree.directoriesAfter('r', 'com', 'web-api'), (it) => it.value)
  expect(rest).toEqual(['web', 'web2'])
  expect((await tree.directories('r', 'com')).value).toEqual(['app', 'web-api', ...rest])
})

test('files that come together into a new directory write its entry once', async () => {
  const { store, tree } = await openTree()
  await Promise.all(Array.from({ length: 10 }, () => tree.add('r', 'app')))
  expect(await store.tree.version('r/')).toMatchObject({ value: { seq: 1 } })
})
