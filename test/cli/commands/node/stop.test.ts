import { expect, test } from 'vitest'
import { aether, temporaryDirectory } from '../../fixture.ts'

test('stop succeeds for a data directory that nothing uses, and says so', async () => {
  const data = temporaryDirectory()
  expect(await aether(['stop', '--data', data])).toMatchObject({
    exitCode: 0,
    stdout: expect.stringContaining(`no node or instance is using ${data}\n`),
  })
})
