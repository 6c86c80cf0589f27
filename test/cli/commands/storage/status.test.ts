import { expect, test } from 'vitest'
import { aether, problem, startServer } from '../../fixture.ts'

const SETTLED = {
  url: 's3://bucket/chunks',
  isMovingBack: false,
  offloadedBytes: 0,
  localBytes: 0,
  cacheBytes: 0,
  isCounted: true,
  isChecked: true,
}

test.each([
  [{}, 'All large files are in the object store.'],
  [{ localBytes: 100 }, 'left to move to the store.'],
  [{ isMovingBack: true }, 'All content has been moved back to disk.'],
  [{ isMovingBack: true, offloadedBytes: 100 }, 'left to move back to disk.'],
  [{ isMovingBack: true, isCounted: false }, 'The nodes are still calculating sizes.'],
  [{ isChecked: false }, 'It is not known whether n1 can read the store.'],
])('an object store with %j is summarized as: %s', async (changes, sentence) => {
  const server = await startServer((request, response) => {
    if (request.url !== '/api/v1/storage')
      return problem(response, 500, 'Failed', 'No space report.')
    const nodes = [{ node: 'n1', storage: { ...SETTLED, ...changes } }]
    response.writeHead(200, { 'Content-Type': 'application/json' })
    response.end(JSON.stringify({ nodes, silent: [] }))
    return true
  })
  expect(await aether(['storage', '--server', server.url])).toMatchObject({
    // The used space was not measured.
    exitCode: 1,
    stdout: expect.stringContaining(sentence),
  })
})
