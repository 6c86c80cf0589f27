import { expect, test } from 'vitest'
import { openRepository } from '../fixture.ts'

test('removes the files of a directory many at a time', async () => {
  const { repository, store, deployer, put, close } = await openRepository('release')
  const names = Array.from({ length: 100 }, (_, i) => `notes/${i}.txt`)
  await Promise.all(names.map((name) => put(name, name)))
  const removeFile = store.removeFile.bind(store)
  let underWay = 0
  let most = 0
  store.removeFile = async (...file) => {
    most = Math.max(most, ++underWay)
    const removed = await removeFile(...file)
    underWay--
    return removed
  }
  expect(await deployer.remove(repository, 'notes')).toMatchObject({ ok: true })
  expect(most).toBe(64)
  expect(await deployer.remove(repository, 'notes')).toMatchObject({ error: { kind: 'not-found' } })
  await close()
})
