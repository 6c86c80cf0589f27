/** The parsers and signatures, against the examples of S3's reference and against random input. */
import { crc32 } from 'node:zlib'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { AwsChunkedDecoder } from '../../src/files/protocol/aws-chunked.ts'
import { parseRange } from '../../src/files/protocol/conditions.ts'
import { CRCS } from '../../src/files/protocol/crc.ts'
import { Payload } from '../../src/files/protocol/payload.ts'
import { parseRequest, percentEncodePath } from '../../src/files/protocol/request.ts'
import { verifySignature } from '../../src/files/protocol/signature.ts'
import { childText, formatXml, parseXml } from '../../src/files/protocol/xml.ts'
import { readWhole } from '../../src/files/store/source.ts'

const TEXT = fc.string({ unit: fc.constantFrom(...'a/.%+?&=#<>"\' ]\r\n\tä\u0085\u2028😀') })

const EXAMPLE_MS = Date.UTC(2013, 4, 24)
const EXAMPLE_SECRET = 'wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY'
const SCOPE = 'example/20130524/us-east-1/s3/aws4_request'

function verify(method: string, target: string, headers: Record<string, string>) {
  const request = parseRequest({ method, target, headers: new Map(Object.entries(headers)) }, [])
  return request.ok ? verifySignature(request.value, () => EXAMPLE_SECRET, EXAMPLE_MS) : request
}

/** "Signature Calculations for the Authorization Header: Including Trailing Headers" */
const CHUNKED = {
  headers: {
    'content-encoding': 'aws-chunked',
    host: 's3.amazonaws.com',
    'x-amz-content-sha256': 'STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER',
    'x-amz-date': '20130524T000000Z',
    'x-amz-decoded-content-length': '66560',
    'x-amz-storage-class': 'REDUCED_REDUNDANCY',
    'x-amz-trailer': 'x-amz-checksum-crc32c',
  },
  signature: '106e2a8a18243abcf37539882f36619c00e2dfc72633413f02d3b74544bfeb8e',
  lines: [
    '10000;chunk-signature=b474d8862b1487a5145d686f57f013e54db672cee1c953b3010fb58501ef5aa2',
    'a'.repeat(65_536),
    '400;chunk-signature=1c1344b170168f8e65b41376b44b20fe354e373826ccbbe2c1d40a8cae51e5c7',
    'a'.repeat(1_024),
    '0;chunk-signature=2ca2aba2005185cf7159c6277faf83795951dd77a3a99e6e65d5c9f85863f992',
    'x-amz-checksum-crc32c:sOO8/Q==',
    'x-amz-trailer-signature:d81f82fc3505edab99d459891051a732e8730629a2e4a59689829ca17fe2e435',
    '\r\n',
  ],
}

/** The size of the decoded body, or the refusal. */
async function readChunked(lines: readonly string[]) {
  const names = Object.keys(CHUNKED.headers).join(';')
  const authorization = `AWS4-HMAC-SHA256 Credential=${SCOPE},SignedHeaders=${names},Signature=${CHUNKED.signature}`
  const signed = verify('PUT', '/examplebucket/chunkObject.txt', {
    ...CHUNKED.headers,
    authorization,
  })
  const headers = new Map(Object.entries(CHUNKED.headers))
  const raw = [Buffer.from(lines.join('\r\n'))]
  const payload = Payload.open(headers, signed.value, raw, { bytesMax: 1e6, needsSize: true })
  const read = await readWhole(payload.value)
  return read.ok ? read.value.length : read.error.kind
}

test('takes signed chunks with a signed trailer, and no change to them', async () => {
  const { lines } = CHUNKED
  expect(await readChunked(lines)).toBe(66_560)
  expect(await readChunked(lines.with(3, 'b'.repeat(1_024)))).toBe('SignatureDoesNotMatch')
  expect(await readChunked(lines.toSpliced(0, 2))).toBe('SignatureDoesNotMatch')
  expect(await readChunked(lines.with(0, '10000'))).toBe('SignatureDoesNotMatch')
  expect(await readChunked(lines.toSpliced(6, 1))).toBe('SignatureDoesNotMatch')
  expect(await readChunked(lines.toSpliced(5, 2))).toBe('BadDigest')
  expect(await readChunked(lines.slice(0, 4))).toBe('IncompleteBody')
})

test('takes the presigned URL of the reference, and none with a changed character', async () => {
  const target =
    `/test.txt?X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=${SCOPE.replace('example', 'AKIAIOSFODNN7EXAMPLE')}` +
    '&X-Amz-Date=20130524T000000Z&X-Amz-Expires=86400&X-Amz-SignedHeaders=host' +
    '&X-Amz-Signature=aeeed9bbccd4d02ee5c0109b86d86835f995330da4c265957d157751f604d404'
  const headers = { host: 'examplebucket.s3.amazonaws.com' }
  expect(verify('GET', target, headers).ok).toBe(true)
  const changes = fc.tuple(fc.nat(target.length - 1), fc.string({ minLength: 1, maxLength: 1 }))
  const property = fc.property(changes, ([at, character]) => {
    const changed = target.slice(0, at) + character + target.slice(at + 1)
    return verify('GET', changed, headers).ok === (changed === target)
  })
  await fc.assert(property, { numRuns: 500 })
})

test('rejects a signing time that is not in the calendar', () => {
  const headers = {
    authorization: `AWS4-HMAC-SHA256 Credential=${SCOPE},SignedHeaders=host,Signature=0`,
    'x-amz-date': '20130230T000000Z',
  }
  expect(verify('GET', '/', headers).error.kind).toBe('AccessDenied')
})

test('refuses random targets and authorizations without throwing', async () => {
  const words = ['/', '?', '&', '=', '%', '%ff', '%00', 'AWS4-HMAC-SHA256 ', 'Credential=', SCOPE]
  words.push(',', 'SignedHeaders=', 'host', 'Signature=', 'X-Amz-Algorithm=', '20130524T000000Z')
  const text = fc.string({ unit: fc.oneof(fc.constantFrom(...words), fc.string()), maxLength: 14 })
  const property = fc.property(text, text, text, (target, authorization, date) => {
    const headers = { authorization, date, host: 'h', 'x-amz-content-sha256': date }
    return !verify('GET', `/${target}`, headers).ok
  })
  await fc.assert(property, { numRuns: 500 })
})

test('reads any key from its path, and a bucket from the host', async () => {
  const property = fc.property(TEXT, (key) => {
    const head = (target, host) => ({ method: 'GET', target, headers: new Map([['host', host]]) })
    const path = `/${percentEncodePath(key)}`
    for (const each of [head(`/a.b${path}`, 'localhost:1'), head(path, 'a.b.localhost:1')]) {
      expect(parseRequest(each, ['localhost']).value).toMatchObject({ bucket: 'a.b', key })
    }
  })
  await fc.assert(property)
})

function decode(bytes: Uint8Array, cuts: readonly number[]) {
  const decoder = new AwsChunkedDecoder(undefined)
  const ends = [...cuts.map((cut) => cut % (bytes.length + 1)).sort((a, b) => a - b), bytes.length]
  const data = []
  for (const [at, end] of ends.entries()) {
    const pushed = decoder.push(bytes.subarray(ends[at - 1] ?? 0, end))
    if (!pushed.ok) return pushed.error.kind
    data.push(...pushed.value)
  }
  const trailer = decoder.end()
  return trailer.ok
    ? { data: Buffer.concat(data), trailer: [...trailer.value] }
    : trailer.error.kind
}

test('decodes chunks the same wherever the bytes are cut, also damaged ones', async () => {
  const chunks = fc.array(fc.uint8Array({ minLength: 1, maxLength: 40 }), { maxLength: 5 })
  const property = fc.property(
    chunks,
    fc.array(fc.nat()),
    fc.nat(),
    fc.nat(255),
    (all, cuts, at, byte) => {
      const parts = all.flatMap((chunk) => [`${chunk.length.toString(16)}\r\n`, chunk, '\r\n'])
      const bytes = Buffer.concat(
        [...parts, '0\r\nName: value\r\n\r\n'].map((it) => Buffer.from(it)),
      )
      expect(decode(bytes, cuts)).toEqual({
        data: Buffer.concat(all),
        trailer: [['name', 'value']],
      })
      bytes[at % bytes.length] = byte
      expect(decode(bytes, cuts)).toEqual(decode(bytes, []))
    },
  )
  await fc.assert(property, { numRuns: 300 })
  expect(decode(Buffer.alloc(100_000, '1'), [])).toBe('IncompleteBody')
  expect(decode(Buffer.from(`0\r\n${'a:b\r\n'.repeat(100)}`), [])).toBe('IncompleteBody')
})

test('reads the XML that it writes, and refuses other text without throwing', async () => {
  const property = fc.property(TEXT, fc.nat(), fc.nat(255), (Key, at, byte) => {
    const bytes = formatXml('Delete', { Key })
    expect(childText(parseXml(bytes, 'Delete').value, 'Key')).toBe(Key)
    bytes[at % bytes.length] = byte
    expect(parseXml(bytes, 'Delete').error?.kind ?? 'MalformedXML').toBe('MalformedXML')
  })
  await fc.assert(property, { numRuns: 300 })
  const parse = (text) => parseXml(Buffer.from(text), 'Delete')
  expect(parse('\ufeff<s3:Delete/>\r\n').ok).toBe(true)
  expect(parse('<!DOCTYPE a [<!ENTITY b "c">]><Delete>&b;</Delete>').ok).toBe(false)
  expect(parse(`<Delete>${'<a>'.repeat(100_000)}`).error.detail).toContain('60000 elements')
})

test('a range is inside its object, whatever the header says', async () => {
  const number = fc.oneof(fc.constantFrom('', '9'.repeat(400), '-1', 'x'), fc.nat(30).map(String))
  const property = fc.property(number, number, fc.nat(20), (first, last, sizeBytes) => {
    const { value } = parseRange(new Map([['range', `bytes=${first}-${last}`]]), { sizeBytes })
    return !value || (value.start >= 0 && value.start < value.end && value.end <= sizeBytes)
  })
  await fc.assert(property, { numRuns: 500 })
})

test.each([
  ['CRC32', 0xcbf4_3926n],
  ['CRC32C', 0xe306_9283n],
  ['CRC64NVME', 0xae8b_1486_0a79_9888n],
])('%s has its check value, and is the same continued or combined', async (name, check) => {
  const crc = CRCS[name]
  expect(crc.update(Buffer.from('123456789'))).toBe(check)
  const property = fc.property(fc.array(fc.uint8Array({ maxLength: 50, size: 'max' })), (parts) => {
    const whole = crc.update(Buffer.concat(parts))
    expect(parts.reduce((before, part) => crc.update(part, before), 0n)).toBe(whole)
    const known = parts.map((part) => ({ crc: crc.update(part), sizeBytes: part.length }))
    expect(crc.combine(known)).toBe(whole)
    if (name === 'CRC32') expect(Number(whole)).toBe(crc32(Buffer.concat(parts)))
  })
  await fc.assert(property, { numRuns: 30 })
})
