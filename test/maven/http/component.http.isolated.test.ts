import { once } from 'node:events'
import { createServer } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { Readable } from 'node:stream'
import { queryObjects } from 'node:v8'
import { expect, test } from 'vitest'
import { ComponentHttp } from '../../../src/maven/http/component.http.ts'
import { Repositories } from '../../../src/maven/repositories/repository.ts'
import { Deployer } from '../../../src/maven/write/deploy/deployer.ts'
import { openRepository } from '../fixture.ts'

const HEAD = [
  'POST /service/rest/v1/components?repository=r HTTP/1.1',
  'Host: a',
  'Content-Type: multipart/form-data; boundary=b',
  'Content-Length: 10000000\r\n\r\n',
].join('\r\n')
const FILE = '--b\r\nContent-Disposition: form-data; name="maven2.asset"; filename="a"\r\n\r\nx\r\n'

test('few parts of a form wait in memory while a file before them is being stored', async () => {
  const opened = await openRepository('any')
  const stored = Promise.withResolvers<void>()
  class SlowDeployer extends Deployer {
    override async receiveBody(...given: Parameters<Deployer['receiveBody']>) {
      const taken = await super.receiveBody(...given)
      await stored.promise
      return taken
    }
  }
  const { type, versions, adminOnly } = opened.repository
  const http = new ComponentHttp({
    store: opened.store,
    admission: opened.admission,
    deployer: new SlowDeployer({ ...opened, uploadBytesMax: 1_000_000 }),
    repositories: new Repositories({ r: { type, versions, adminOnly } }),
  })
  const refused = Promise.withResolvers<number>()
  const answers: Promise<void>[] = []
  const server = createServer((request, response) => {
    const principal = { name: 'anonymous', isAnonymous: true, may: () => true }
    const refuse = ({ status }: { status: number }) => refused.resolve(status)
    const exchange = { request, response, principal, requestId: '1', acceptBody() {}, refuse }
    answers.push(http.handle(exchange))
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1')
  const [socket] = await once(server, 'connection')
  const sent = HEAD + FILE.repeat(5_000)
  client.write(sent)
  await expect.poll(() => socket.bytesRead).toBe(sent.length)

  expect(queryObjects(Readable, { format: 'count' })).toBeLessThan(500)
  stored.resolve()
  expect(await refused.promise).toBe(400)
  await Promise.all(answers)
  client.destroy()
  server.close()
  await opened.close()
})
