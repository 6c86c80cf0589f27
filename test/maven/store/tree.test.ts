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

test('files that come together into a new directory write its entry once', async () => {
  const { store, tree } = await openTree()
  await Promise.all(Array.from({ length: 10 }, () => tree.add('r', 'app')))
  expect(await store.tree.version('r/')).toMatchObject({ value: { seq: 1 } })
})
