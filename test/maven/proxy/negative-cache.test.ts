import { expect, onTestFinished, test } from 'vitest'
import { file, openProxy } from './proxy-fixture.ts'

test.each([
  ['.pom', '<project/>'],
  ['.so', '<project/>'],
  ['-sources.txt', 'not-found'],
  ['.module', 'not-found'],
])('two minutes after a long series of 404s, a new lib-1%s gives %s', async (ending, expected) => {
  const proxy = await openProxy()
  onTestFinished(() => proxy.close())
  const path = `org/lib/lib/1/lib-1${ending}`
  for (let poll = 0; poll < 6; poll++) {
    proxy.pass(60)
    expect(await proxy.get(path)).toBe('not-found')
  }
  proxy.remotes.answer(path, file('<project/>'))
  proxy.pass(1.5)
  expect(await proxy.get(path)).toBe('not-found')
  proxy.pass(0.5)
  expect(await proxy.get(path)).toBe(expected)
})
