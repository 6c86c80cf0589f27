/** What happens on the connection: TLS, `100 Continue`, bodies that are wrong or cut. */
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { Agent } from 'node:https'
import { connect } from 'node:net'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from 'vitest'
import { bytesOf, download, MIB, md5, outcomeOf } from './client.ts'
import { FilesFixture } from './fixture.ts'
import { Signer, summaryOf } from './signer.ts'

let files: FilesFixture
let signer: Signer

beforeAll(async () => {
  files = await FilesFixture.open()
  signer = new Signer(files.endpoint, files.credentials())
  await files.bucket('box')
})
afterEach(() => expect(files.logged.splice(0)).toEqual([]))
afterAll(() => files.close())

test('serves TLS and plain HTTP on one port', async () => {
  const pem = (name) =>
    readFileSync(join(import.meta.dirname, '../support/fixture/tls', name), 'utf8')
  files.server.listener.use({
    tls: { http: { certificate: pem('localhost.pem'), key: pem('localhost.key') } },
  })
  onTestFinished(() => files.server.listener.use({}))
  const secure = files.client('shop', {
    endpoint: files.endpoint.replace('http:', 'https:'),
    requestHandler: {
      httpsAgent: new Agent({ ca: pem('localhost.pem'), servername: 'localhost' }),
    },
  })
  const broken = connect(Number(new URL(files.endpoint).port), '127.0.0.1')
  await once(broken.end('\x16\x03\x01\x00\x05hello').resume(), 'close')

  const Body = bytesOf('secret', MIB)
  await secure.putObject({ Bucket: 'box', Key: 'tls', Body })
  expect(md5(await download(secure, 'box', 'tls'))).toBe(md5(Body))
  expect(md5(await download(files.client(), 'box', 'tls'))).toBe(md5(Body))
})

test('asks for a body only when it will take it', async () => {
  const put = async (target, sizeBytes = 20_000) => {
    const headers = { expect: '100-continue', 'content-length': `${sizeBytes}` }
    const { sent, answer } = signer.begin('PUT', target, headers)
    sent.on('continue', () => sent.end(Buffer.alloc(sizeBytes)))
    const summary = await summaryOf(await answer)
    const wasAsked = sent.writableEnded
    sent.destroy()
    return [summary, wasAsked]
  }
  expect(await put('/box/wanted')).toEqual(['200', true])
  expect(await put('/none/key')).toEqual(['404 NoSuchBucket', false])
  expect(await put('/box/huge', 6 * 1_024 * MIB)).toEqual(['400 EntityTooLarge', false])
})

test.each([10, 2 * MIB])('stores nothing of %i bytes that are not as announced', async (size) => {
  const body = bytesOf('wrong', size)
  const put = (headers) => signer.send('PUT', '/box/wrong', headers, body)
  const sha256 = 'x-amz-content-sha256'
  expect(await put({ [sha256]: hash('sha256', '') })).toBe('400 XAmzContentSHA256Mismatch')
  expect(await put({ [sha256]: 'STREAMING-OTHER' })).toBe('400 InvalidArgument')
  expect(await put({ 'content-md5': hash('md5', '', 'base64') })).toBe('400 BadDigest')
  expect(await put({ 'transfer-encoding': 'chunked' })).toBe('411 MissingContentLength')
  const chunked = { 'x-amz-decoded-content-length': `${size}` }
  expect(await put(chunked)).toBe('400 InvalidRequest')
  chunked[sha256] = 'STREAMING-UNSIGNED-PAYLOAD-TRAILER'
  expect(await put(chunked)).toBe('400 IncompleteBody')
  expect(await signer.send('HEAD', '/box/wrong')).toBe('404')
})

test('refuses the headers of a copy where they would be ignored', async () => {
  await signer.send('PUT', '/box/source', {}, 'text')
  const source = { 'x-amz-copy-source': 'box/source' }
  const answers = await Promise.all([
    signer.send('PUT', '/box/copy', { ...source, 'x-amz-copy-source-range': 'bytes=0-1' }),
    signer.send('PUT', '/box/copy', { ...source, 'x-amz-checksum-crc32': 'AAAAAQ==' }),
    signer.send('PUT', '/box/copy', { 'x-amz-copy-source-if-match': '*' }),
    signer.send('PUT', '/box/', source),
  ])
  expect(answers).toEqual(answers.map(() => '501 NotImplemented'))
  expect(await signer.send('PUT', '/box/copy', source)).toBe('200')
})

test('an upload that is cut leaves no object, and frees its share of the quota', async () => {
  const own = new Signer(files.endpoint, files.credentials('tight', { quota: 3 * MIB }))
  await files.bucket('box', 'tight')
  const headers = { expect: '100-continue', 'content-length': `${2 * MIB}` }
  const { sent, answer } = own.begin('PUT', '/box/cut', headers)
  await once(sent, 'continue')
  const other = () => own.send('PUT', '/box/other', {}, Buffer.alloc(2 * MIB))
  expect(await other()).toBe('403 QuotaExceeded')
  sent.write(Buffer.alloc(1.5 * MIB), () => sent.destroy())
  await expect(answer).rejects.toThrow()
  await expect.poll(other).toBe('200')
  expect(await own.send('HEAD', '/box/cut')).toBe('404')
})

test('answers 503, and never 404, while its node is away', async () => {
  const away = await FilesFixture.open()
  onTestFinished(() => away.close())
  const Bucket = await away.bucket()
  const connection = away.node.client('files')
  connection.close()
  await away.stopServer()
  away.service = away.serviceOn('n1', connection)
  await away.startServer()
  const s3 = away.client()
  const name = { Bucket, Key: 'key' }
  const calls = [
    s3.getObject(name),
    s3.putObject(name),
    s3.deleteObject(name),
    s3.listObjects(name),
  ]
  expect(await Promise.all(calls.map(outcomeOf))).toEqual(calls.map(() => '503 ServiceUnavailable'))
})
