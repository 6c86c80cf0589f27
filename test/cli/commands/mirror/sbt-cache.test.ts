import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { Server } from '../../../../src/client/server.ts'
import { recordSbtCache } from '../../../../src/mirror/sbt.ts'
import { temporaryDirectory } from '../../fixture.ts'

test("a name with two underscores is recorded, but Coursier's own files are not", async () => {
  const requested = new Set()
  const remote = createServer((request, response) => {
    requested.add(request.url)
    response.writeHead(404, { connection: 'close' }).end()
  })
  await once(remote.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void remote.close())
  const directory = temporaryDirectory()
  const folder = join(directory, 'sbt/coursier/cache/http/host/repository/all/org/a__b/1')
  mkdirSync(folder, { recursive: true })
  for (const name of ['a__b-1.jar', '.a__b-1.jar__sha1', '..a__b-1.jar__md5.error']) {
    writeFileSync(join(folder, name), '')
  }
  const server = new Server(`http://127.0.0.1:${remote.address().port}`, undefined, () => {})
  await recordSbtCache(directory, { server, repository: 'all' })
  expect([...requested]).toEqual(['/repository/all/org/a__b/1/a__b-1.jar'])
})
