/** A node that stops while it is called. */
import { once } from 'node:events'
import { request } from 'node:http'
import { text } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { aether, writeJar } from '../../cli/fixture.ts'
import { type Server, startServer, temporaryDirectory } from '../../support/fixture/server.ts'
import { bundledSlice } from '../../support/fixture/slice.ts'

async function startWithPeer(): Promise<Server> {
  const cwd = temporaryDirectory()
  const server = await startServer()
  const source = `export { peer as slice } from './test/support/conformance/probe-slice.ts'`
  const jar = await writeJar(cwd, 'peer.jar', {
    'META-INF/MANIFEST.MF': 'Slice-Artifact: com.acme:peer:1.0\nSlice-Main: main.mjs\n\n',
    'main.mjs': await bundledSlice(source),
  })
  const env = { AETHER_SERVER: server.url, AETHER_TOKEN: server.token ?? '' }
  const ran = await aether(['run', jar, '--min-healthy-time', '0'], { env, cwd })
  expect(ran.exitCode, ran.stderr).toBe(0)
  return server
}

test('a call whose input arrives during the stop is answered, and the node ends', async () => {
  const server = await startWithPeer()
  const call = request(`${server.url}/api/v1/call/peer/echo`, {
    method: 'POST',
    headers: { Authorization: `Bearer ${server.token}`, Expect: '100-continue' },
  })
  call.flushHeaders()
  await once(call, 'continue')
  let exit: unknown
  void server.terminate().then((it) => {
    exit = it
  })
  await expect.poll(() => fetch(`${server.url}/health/live`).catch(() => 'closed')).toBe('closed')

  const [response] = await once(call.end('"late"'), 'response')
  expect([response.statusCode, await text(response)]).toEqual([200, '"late"'])
  await expect.poll(() => exit).toEqual({ code: 0, signal: null })
})
