/** What clients are told when another server fails them, as the table in docs/repository/proxy-repositories.md has it. */
import { writeFileSync } from 'node:fs'
import type { ServerResponse } from 'node:http'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Server, startServer, temporaryDirectory } from '../../support/fixture/server.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import type { Reply } from '../../support/twin/remotes.ts'
import { Client, detailOf, hex } from './client.ts'

type Row = {
  readonly reply: Reply
  /** For a file that was not fetched before. */
  readonly status: number
  /** A group continues with its next member. */
  readonly isSkipped?: boolean
  /** Further settings of the repository. */
  readonly settings?: string
}

const PAGE = '<!DOCTYPE html><html>Not found</html>'
const METADATA =
  '<metadata><versioning><versions><version>1</version></versions></versioning></metadata>'
const jar = 'PK...'
const sum = { 'X-Checksum-SHA1': hex('sha1', jar) }
const PASSWORD = 'username = "ci"\npassword_variable = "PASSWORD"'

const ROWS: Readonly<Record<string, Row>> = {
  'has no such file (404)': { reply: { status: 404 }, status: 404 },
  'has it no longer (410)': { reply: { status: 410 }, status: 404 },
  'fails (500)': { reply: { status: 500 }, status: 503, isSkipped: true },
  'is behind a gateway that fails (502)': {
    reply: { status: 502, body: PAGE },
    status: 503,
    isSkipped: true,
  },
  'is overloaded (503)': { reply: { status: 503 }, status: 503, isSkipped: true },
  'did not wait for the request (408)': { reply: { status: 408 }, status: 503, isSkipped: true },
  'resets the connection': { reply: { fault: 'no-answer' }, status: 503, isSkipped: true },
  'ends in the middle of the file': {
    reply: { body: jar, headers: sum, fault: 'cut' },
    status: 503,
    isSkipped: true,
  },
  'wants fewer requests (429)': {
    reply: { status: 429, headers: { 'Retry-After': '600' } },
    status: 503,
    isSkipped: true,
  },
  'refuses a request without password (403)': {
    reply: { status: 403, headers: { 'Retry-After': '600' } },
    status: 503,
  },
  'wants a password (401)': { reply: { status: 401 }, status: 403 },
  'refuses the password (401)': { reply: { status: 401 }, status: 403, settings: PASSWORD },
  'refuses the user (403)': { reply: { status: 403 }, status: 403, settings: PASSWORD },
  'is behind a proxy that wants a password (407)': { reply: { status: 407 }, status: 403 },
  'may not serve the file (451)': { reply: { status: 451 }, status: 403 },
  'sends another file than its checksum says': {
    reply: { body: 'other', headers: sum },
    status: 503,
  },
  'sends less than it said': {
    reply: { body: jar, headers: { ...sum, 'Content-Length': '9' } },
    status: 503,
    isSkipped: true,
  },
  'sends a page instead of the file': { reply: { body: PAGE }, status: 503, isSkipped: true },
  'sends an empty response': { reply: { body: '' }, status: 503, isSkipped: true },
  'sends half a zip file': { reply: { body: 'PK\u0003\u0004' }, status: 503 },
  'sends another file, compressed': {
    reply: { body: gzipSync('other'), headers: { ...sum, 'Content-Encoding': 'gzip' } },
    status: 503,
  },
}
const NAMES = Object.keys(ROWS)

let upstream: Upstream
let server: Server
let client: Client

beforeAll(async () => {
  upstream = await Upstream.start()
  const cwd = temporaryDirectory()
  // A repository for each row, since one that fails gets no requests for a while. Their metadata are always refreshed.
  const repositories = NAMES.map(
    (name, index) => `
      [repositories.r${index}]
      type = "proxy"
      url = "${upstream.url}/r${index}"
      metadata_max_age_minutes = 0
      ${ROWS[name]?.settings ?? ''}
      [repositories.group${index}]
      type = "group"
      members = ["releases", "r${index}", "later"]`,
  )
  const others = `
    [repositories.later]
    type = "proxy"
    url = "${upstream.url}/later"
    [repositories.silent]
    type = "proxy"
    url = "${upstream.url}/silent"
    timeout_seconds = 1
    [repositories.plain]
    type = "proxy"
    url = "${upstream.url.replace('http:', 'https:')}"
    [repositories.picky]
    type = "proxy"
    url = "${upstream.url}/picky"
    deny = ["org.denied"]
    [repositories.pickygroup]
    type = "group"
    members = ["picky"]`
  const all = ['upload_bytes_max = 1000000', ...repositories, others]
  writeFileSync(join(cwd, 'aether.toml'), all.join('\n'))
  server = await startServer({ cwd, env: { PASSWORD: 'secret' } })
  client = new Client(server)
})

afterAll(async () => {
  client.close()
  await server.stop()
  await upstream.close()
})

test.each(NAMES)('the other server %s', async (name) => {
  const index = NAMES.indexOf(name)
  const { reply, status, isSkipped } = ROWS[name] as Row
  const artifactDirectory = `org/lib/lib${index}`
  const [metadata, file] = [
    `${artifactDirectory}/maven-metadata.xml`,
    `${artifactDirectory}/1/lib${index}-1.jar`,
  ]
  upstream.answer(`r${index}/${metadata}`, { body: METADATA })
  expect((await client.get(`r${index}/${metadata}`)).status).toBe(200)

  upstream.answer(`later/${file}`, { body: jar, headers: sum })
  upstream.answer(`r${index}/${file}`, reply)
  // A server that wants a password wants it for the file that is known too.
  if (reply.status === 401) upstream.answer(`r${index}/${metadata}`, reply)
  const answer = await client.get(`group${index}/${file}`)
  expect(answer.status).toBe(status === 404 || isSkipped ? 200 : status)
  const direct = await client.get(`r${index}/${file}`)
  expect(direct.status).toBe(status)
  if (status !== 404) expect(detailOf(direct)).toContain(`${new URL(upstream.url).origin}/...`)
  if (status === 503) expect(Number(direct.headers['retry-after'])).toBeLessThanOrEqual(60)

  upstream.answer(`r${index}/${metadata}`, reply)
  const old = await client.get(`r${index}/${metadata}`)
  expect(`${old.status} ${old.body}`).toContain('200')
  expect(old.body.toString()).toContain('<version>1</version>')
})

test('the other server does not answer in time', async () => {
  const open: ServerResponse[] = []
  const path = 'org/lib/lib/1/lib-1.pom'
  upstream.stream(`silent/${path}`, (_, response) => void open.push(response))
  expect((await client.get(`silent/${path}`)).status).toBe(503)
  expect(open).toHaveLength(3)
  for (const response of open) response.destroy()
})

test('the other server speaks no TLS', async () => {
  const answer = await client.get('plain/org/lib/lib/1/lib-1.pom')
  expect(answer.status).toBe(503)
})

/** Sends more and more until the connection is closed. */
function sendForever(response: ServerResponse): { sentBytes: number } {
  const sent = { sentBytes: 0 }
  const piece = Buffer.alloc(64 * 1_024)
  const send = () => {
    if (response.destroyed) return
    sent.sentBytes += piece.length
    response.write(piece, () => setImmediate(send))
  }
  send()
  return sent
}

test('the page of an error is not read to its end', async () => {
  const path = 'org/lib/lib/1/lib-1.pom'
  const sent: { sentBytes: number }[] = []
  upstream.stream(`later/${path}`, (_, response) => {
    response.writeHead(500, { 'Content-Length': 400 * 1_024 * 1_024 })
    sent.push(sendForever(response))
  })
  expect((await client.get(`later/${path}`)).status).toBe(503)
  for (const { sentBytes } of sent) expect(sentBytes).toBeLessThan(20 * 1_024 * 1_024)
})

test('a file without an end is cut off where uploads are', async () => {
  const path = 'org/lib/lib/1/lib-1.war'
  upstream.stream(`later/${path}`, (_, response) => void sendForever(response))
  expect((await client.get(`later/${path}`)).status).toBe(503)
})

test('a group that is denied counts as absent, and asked directly as withheld', async () => {
  const path = 'org/denied/lib/1/lib-1.pom'
  expect((await client.get(`pickygroup/${path}`)).status).toBe(404)
  const direct = await client.get(`picky/${path}`)
  expect(direct.status).toBe(403)
  expect(detailOf(direct)).toContain('deny')
  expect(upstream.requests.filter((request) => request.path.includes('denied'))).toEqual([])
})
