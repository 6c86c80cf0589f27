import { createHash } from 'node:crypto'
import { hex } from '../../../base/bytes.ts'
import { ok, type Result } from '../../../base/result.ts'
import { CHECKSUM_ALGORITHMS, type ChecksumAlgorithm, HEX_DIGITS } from '../../model/checksum.ts'
import { invalid, type Refusal, refusal } from '../../model/refusal.ts'

/** The checksums that an upload's headers announce for its body, in lowercase hex. */
export type AnnouncedSums = Readonly<Partial<Record<ChecksumAlgorithm, string>>>

type Headers = Readonly<Record<string, string | readonly string[] | undefined>>

/**
 * Parses all headers that carry a checksum of the body. Unknown algorithms are ignored (RFC 9530
 * §2).
 */
export function parseAnnouncedSums(headers: Headers): Result<AnnouncedSums, Refusal> {
  const sums: Partial<Record<ChecksumAlgorithm, string>> = {}
  for (const { header, algorithm, sum } of parseHeaderSums(headers)) {
    if (sum?.length !== HEX_DIGITS[algorithm]) {
      return invalid(`${header} does not contain a valid ${algorithm.toUpperCase()}.`)
    }
    const earlier = sums[algorithm]
    if (earlier !== undefined && earlier !== sum) {
      return invalid(
        `The request headers specify two different ${algorithm.toUpperCase()} checksums.`,
      )
    }
    sums[algorithm] = sum
  }
  return ok(sums)
}

/**
 * Wraps a body, and throws at its end if it does not match the announced checksums, so that nothing
 * is stored.
 */
export class CheckedBody implements AsyncIterableIterator<Uint8Array, undefined> {
  /** Set if the body failed because of a checksum mismatch. */
  refusal: Refusal | undefined
  readonly #body: AsyncIterableIterator<Uint8Array, undefined>
  readonly #checks

  constructor(body: AsyncIterableIterator<Uint8Array, undefined>, sums: AnnouncedSums) {
    this.#body = body
    this.#checks = CHECKSUM_ALGORITHMS.flatMap((algorithm) => {
      const announced = sums[algorithm]
      return announced === undefined ? [] : { algorithm, announced, hash: createHash(algorithm) }
    })
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  async next(): Promise<IteratorResult<Uint8Array, undefined>> {
    const step = await this.#body.next()
    if (step.done === true) this.#throwOnMismatch()
    else for (const { hash } of this.#checks) hash.update(step.value)
    return step
  }

  #throwOnMismatch(): void {
    for (const { algorithm, announced, hash } of this.#checks) {
      const actual = hash.digest('hex')
      if (actual === announced) continue
      const name = algorithm.toUpperCase()
      const detail = `The ${name} of the body is ${actual}, but the request header says ${announced}. Nothing was stored.`
      this.refusal = refusal('invalid', detail)
      throw new Error(detail)
    }
  }

  async return(): Promise<IteratorResult<Uint8Array, undefined>> {
    await this.#body.return?.()
    return { done: true, value: undefined }
  }
}

type HeaderSum = {
  readonly header: string
  readonly algorithm: ChecksumAlgorithm
  /** Checksum in hex. Undefined if the header value is malformed. */
  readonly sum: string | undefined
}

/** Digest headers of RFC 9530, and of the older RFC 3230, whose algorithm names are uppercase. */
const DIGEST_HEADERS = ['Content-Digest', 'Repr-Digest', 'Digest']

const DIGEST_ALGORITHMS: ReadonlyMap<string, ChecksumAlgorithm> = new Map([
  ['sha-256', 'sha256'],
  ['sha-512', 'sha512'],
  ['sha', 'sha1'],
  ['md5', 'md5'],
])

/** One digest: `sha-256=:…:`, or without the colons in the older header. Parameters may follow. */
const DIGEST = /^\s*([\w*.-]+)\s*=\s*:?([^:;]*)/

/** A quoted string. These are removed before a header is split, because they may contain commas. */
const QUOTED = /"(?:[^"\\]|\\.)*"/g

function* parseHeaderSums(headers: Headers): Generator<HeaderSum> {
  for (const algorithm of CHECKSUM_ALGORITHMS) {
    const value = headers[`x-checksum-${algorithm}`]
    if (value === undefined) continue
    const sum = String(value).toLowerCase()
    const isHex = /^[0-9a-f]+$/.test(sum)
    const header = `X-Checksum-${algorithm.toUpperCase()}`
    yield { header, algorithm, sum: isHex ? sum : undefined }
  }
  const md5 = headers['content-md5']
  if (md5 !== undefined) {
    yield { header: 'Content-MD5', algorithm: 'md5', sum: hexOfBase64(String(md5)) }
  }
  for (const header of DIGEST_HEADERS) {
    const members = String(headers[header.toLowerCase()] ?? '').replace(QUOTED, '')
    for (const member of members.split(',')) {
      const [, name = '', value = ''] = DIGEST.exec(member) ?? []
      const algorithm = DIGEST_ALGORITHMS.get(name.toLowerCase())
      if (algorithm !== undefined) yield { header, algorithm, sum: hexOfBase64(value) }
    }
  }
}

function hexOfBase64(value: string): string | undefined {
  try {
    return hex(Uint8Array.fromBase64(value))
  } catch {
    return undefined
  }
}
