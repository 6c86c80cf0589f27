import { execFile } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { temporaryDirectory } from '../../../support/fixture/server.ts'
import { Publisher, Side } from './sides.ts'

let central: Publisher
let outside: Side
let inside: Side

beforeAll(async () => {
  central = await Publisher.start()
  ;[outside, inside] = await Promise.all([Side.start(), Side.start()])
  await outside.json('repo', 'add', 'central', '--url', central.upstream.url)
})

afterAll(() => Promise.all([outside.stop(), inside.stop(), central.upstream.close()]))

/** A signed part, and its key, which is not trusted inside. */
async function untrustedPart(site: string): Promise<{ part: string; key: string }> {
  await outside.record(site, central.artifact(`org.trust:${site}:1`).pom)
  const [part = ''] = await outside.export(site)
  const { publicKey: key } = await outside.json('mirror', 'key')
  await inside.run(['mirror', 'trust', '--remove', key])
  return { part, key }
}

test("the manual's first commands work as they are typed", { tags: ['ci'] }, async () => {
  const manual = readFileSync(
    new URL('../../../../docs/repository/air-gapped-networks.md', import.meta.url),
    'utf8',
  )
  const lines = /```sh\n(.*?)\n```/s.exec(manual)?.[1]?.split('\n') ?? []
  const medium = temporaryDirectory()
  const { jar } = central.artifact('org.manual:lib:1')
  // The build itself is the subject of test/system/clients.
  expect(lines.shift()).toMatch(/^aether mirror record site-a -- /)
  await outside.record('site-a', jar)
  for (const line of lines) {
    const [command = '', file] = line.replaceAll('/media/usb', medium).split(/#.*|>/)
    const expanded = await promisify(execFile)('sh', ['-c', `printf '%s\\n' ${command}`])
    const side = line.includes('# inside') ? inside : outside
    const ran = await side.run(expanded.stdout.trim().split('\n').slice(1))
    expect(ran, ran.stderr).toMatchObject({ exitCode: 0 })
    expect(ran.stdout).not.toContain('not signed')
    if (file?.trim()) writeFileSync(file.trim(), ran.stdout)
  }
  expect(await inside.get(jar)).toBe('org.manual:lib:1')
})

test('a refused import names the command after which the same part gets in', async () => {
  const { part, key } = await untrustedPart('hint')
  const refused = await inside.run(['mirror', 'import', part])
  expect(refused.exitCode).toBe(1)
  expect(refused.stderr).toContain(`aether mirror trust ${key}`)
  await inside.json('mirror', 'trust', key)
  expect((await inside.json('mirror', 'import', part)).parts).toMatchObject([{ taken: 1 }])
  expect((await inside.run(['audit'])).stdout).toContain(key)

  await inside.json('mirror', 'trust', '--remove', key)
  expect(await inside.json('mirror', 'trust')).toEqual({ keys: [] })
  expect((await inside.run(['mirror', 'import', part])).exitCode).toBe(1)
})

test('a key is read from a file that PowerShell has written', async () => {
  const { part, key } = await untrustedPart('wide')
  const file = join(temporaryDirectory(), 'outside.pub')
  writeFileSync(file, `\uFEFF${key}\r\n`, 'utf16le')
  expect((await inside.json('mirror', 'verify', '--trusted', file, part)).parts).toHaveLength(1)
  expect(await inside.json('mirror', 'trust', file)).toEqual({ keys: [key] })
})

test('a private key is not taken for a public one', async () => {
  const file = join(temporaryDirectory(), 'private.key')
  await inside.json('mirror', 'key', file)
  const ran = await inside.run(['mirror', 'trust', file])
  expect(ran).toMatchObject({ exitCode: 2, stderr: expect.stringContaining(`aether: ${file} `) })
})

test('only an administrator says who is trusted', async () => {
  const { publicKey: key } = await outside.json('mirror', 'key')
  const { token } = await inside.json('token', 'create', 'ci', '--role', 'deploy')
  const answer = await inside.client.send('PATCH', '/api/v1/mirror/trusted', {
    headers: { Authorization: `Bearer ${token}` },
    body: JSON.stringify({ key, isTrusted: true }),
  })
  expect(answer.status).toBe(403)
})
