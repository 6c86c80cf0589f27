import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type Server, startServer } from '../../support/fixture/server.ts'
import { Client, detailOf, head, hex, Wire } from './client.ts'

const APP = 'releases/org/conditional/app'
const SNAPSHOT = 'snapshots/org/conditional/app/1.0-SNAPSHOT'

let server: Server
let client: Client

beforeAll(async () => {
  server = await startServer()
  client = new Client(server, { Authorization: `Bearer ${server.token}` })
})

afterAll(async () => {
  client.close()
  await server.stop()
})

/** What a client gets that knows the time of what it has, and nothing else. */
async function getSince(path: string, modified: string | undefined) {
  const { status, body } = await client.get(path, { 'If-Modified-Since': modified ?? '' })
  return [status, body.toString()] as const
}

describe('a client that knows only the time of what it has', () => {
  it.each(['1.0', '1.1'])('gets the new list once version %s is deleted', async (deleted) => {
    const app = `${APP}-${deleted}`
    const name = app.slice(app.lastIndexOf('/') + 1)
    for (const version of ['1.0', '1.1']) {
      for (const extension of ['jar', 'pom']) {
        await client.put(`${app}/${version}/${name}-${version}.${extension}`, '<project/>')
      }
    }
    const metadata = `${app}/maven-metadata.xml`
    const { headers, body } = await client.get(metadata)
    expect(body.toString()).toContain(`<version>${deleted}</version>`)
    expect((await client.delete(`${app}/${deleted}`)).status).toBe(204)
    // Coursier keeps a dated list unless the date is later, which it cannot be after a delete.
    expect(headers['last-modified']).toBeUndefined()
    const [status, list] = await getSince(metadata, headers.date)
    expect(status).toBe(200)
    expect(list).not.toContain(`<version>${deleted}</version>`)
  })

  it('gets the older build of a SNAPSHOT once the newest is deleted', async () => {
    const literal = `${SNAPSHOT}/app-1.0-SNAPSHOT.jar`
    const newest = `${SNAPSHOT}/app-1.0-20260101.110000-2.jar`
    await client.put(`${SNAPSHOT}/app-1.0-20260101.100000-1.jar`, 'older')
    const before = (await client.get(literal)).headers['last-modified']
    // HTTP dates have whole seconds.
    await expect.poll(() => new Date().toUTCString()).not.toBe(before)
    await client.put(newest, 'newest')
    const modified = (await client.get(literal)).headers['last-modified']
    expect(await getSince(literal, modified)).toEqual([304, ''])
    await expect.poll(() => new Date().toUTCString()).not.toBe(modified)
    await client.delete(newest)
    expect(await getSince(literal, modified)).toEqual([200, 'older'])
    // Coursier compares the dates itself.
    const afterDelete = (await client.head(literal)).headers['last-modified']
    expect(Date.parse(afterDelete)).toBeGreaterThan(Date.parse(modified))
  })
})

it('a jar that a conditional request has received cannot be replaced', async () => {
  const path = `${APP}/1.0/app-1.0.jar`
  await client.put(path, 'first')
  expect(await getSince(path, new Date(0).toUTCString())).toEqual([200, 'first'])
  expect((await client.put(path, 'second')).status).toBe(409)
})

describe('a condition on a change', () => {
  const path = 'releases/notes/today.txt'

  it('is answered with 412 before the body is asked for', async () => {
    await client.put(path, 'one')
    const wire = await Wire.connect(server.port)
    await wire.write(
      head(
        `PUT /repository/${path}`,
        'Content-Length: 3',
        'If-None-Match: *',
        'Expect: 100-continue',
      ),
    )
    expect((await wire.answer())?.status).toBe(412)
    expect(await wire.rest()).toBe('')
  })

  it('lets one of many writers replace what all have read', async () => {
    await client.put(path, 'one')
    const condition = { 'If-Match': `"${hex('sha256', 'one')}"` }
    const bodies = Array.from({ length: 12 }, (_, index) => `writer ${index}`)
    const answers = await Promise.all(bodies.map((body) => client.put(path, body, condition)))
    const statuses = answers.map((answer) => answer.status).sort()
    expect(statuses).toEqual([200, ...Array(11).fill(412)])
    const winner = answers.findIndex((answer) => answer.status === 200)
    expect((await client.get(path)).body.toString()).toBe(bodies[winner])
  })

  it('keeps a file from being deleted that is not the one it names', async () => {
    await client.put(path, 'one')
    const remove = (body: string) => {
      const headers = { 'If-Match': `"${hex('sha256', body)}"` }
      return client.send('DELETE', `/repository/${path}`, { headers })
    }
    const refused = await remove('two')
    expect([refused.status, detailOf(refused)]).toEqual([412, expect.stringContaining('If-Match')])
    expect((await remove('one')).status).toBe(204)
  })

  it('is refused where it cannot be kept', async () => {
    const answer = await client.put(`${path}.sha1`, hex('sha1', 'one'), { 'If-None-Match': '*' })
    expect([answer.status, detailOf(answer)]).toEqual([400, expect.stringContaining('checksums')])
  })
})
