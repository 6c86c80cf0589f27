/**
 * The router parses the answers of programs itself. Node's client reads generated answers, valid
 * and damaged ones, from a program and through the router, and has to get the same both times.
 */
import { type IncomingMessage, request } from 'node:http'
import type { Socket } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { afterAll, expect, test } from 'vitest'
import { rounds, SEED } from '../support/fixture/seed.ts'
import { seededRandom } from '../support/twin/random.ts'
import { Place } from './place.ts'

const place = new Place()
afterAll(() => place.end())

type Sample = { readonly method: string; readonly text: string; readonly cuts: readonly number[] }

let sample: Sample
const program = await place.rawProgram((received, socket) => {
  if (received.indexOf('\r\n\r\n') === received.length - 4) void send(socket, sample)
})
const { port } = await place.limitedRouter({ skipsRewrite: true }, program)

async function send(socket: Socket, { text, cuts }: Sample): Promise<void> {
  socket.setNoDelay()
  for (const [at, cut] of cuts.entries()) {
    socket.write(text.slice(cuts[at - 1] ?? 0, cut), 'latin1')
    await nextTurn()
  }
  socket.end(text.slice(cuts.at(-1) ?? 0), 'latin1')
}

/** Headers for one connection, and those that the router adds. */
const HOP = /^(?:connection|keep-alive|transfer-encoding|content-length|date|x-request-id)$/i

/** What a client has received in full; `refused` for errors, of Node or of the router. */
async function read(from: number): Promise<object | 'refused'> {
  const options = { host: '127.0.0.1', port: from, path: '/shop/', method: sample.method }
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request({ ...options, agent: false }, resolve)
        .on('error', reject)
        .on('close', reject)
        .end()
    })
    const body = (await buffer(response)).toString('latin1')
    const { statusCode, statusMessage, rawHeaders } = response
    if (response.headers['content-type'] === 'application/problem+json') return 'refused'
    const headers = rawHeaders.filter((_, at) => !HOP.test(rawHeaders[at - (at % 2)] ?? ''))
    return { statusCode, statusMessage, headers, body }
  } catch {
    return 'refused'
  }
}

class Answers {
  readonly #random: () => number

  constructor(seed: number) {
    this.#random = seededRandom(seed)
  }

  valid(): Sample {
    const method = this.#pick(['GET', 'GET', 'GET', 'POST', 'HEAD'])
    const status = this.#pick([200, 200, 200, 201, 204, 304, 404, 500, 999])
    const reason = this.#pick([' OK', ' ', ' Not  found', ' Gr\xfc\xdfe'])
    const interim = this.#pick(['', '', '', 'HTTP/1.1 103 Hints\r\nLink: </a>\r\n\r\n'])
    const lines = this.#some(4, () => this.#header())
    const { framing, body } = this.#body()
    lines.splice(this.#below(lines.length + 1), 0, ...framing)
    const hasBody = method !== 'HEAD' && status !== 204 && status !== 304
    const head = [`HTTP/1.1 ${status}${reason}`, ...lines, '', ''].join('\r\n')
    return this.#inPieces(method, interim + head + (hasBody ? body : ''))
  }

  damaged({ method, text }: Sample): Sample {
    const at = this.#below(text.length)
    const inserted = this.#pick([...'\r\n\0\t\v \x7f\xa0:;,0-+xf"', '\r\n', '', ''])
    const rest = this.#below(12) === 0 ? '' : text.slice(at + this.#below(3))
    return this.#inPieces(method, text.slice(0, at) + inserted + rest)
  }

  #header(): string {
    const name = this.#pick(['X-A', 'x-a', 'Set-Cookie', 'Content-Disposition', "!#$%&'*+.^_`|~"])
    const value = this.#some(4, () => this.#pick([...'a:;," \t\xa0\x85\xff', '\xc3\xa0'])).join('')
    return `${name}:${this.#pick(['', ' ', '\t '])}${value}`
  }

  #body(): { framing: string[]; body: string } {
    const parts = this.#some(3, () =>
      this.#pick(['a', '\r\n', '0\r\n\r\n', '\xff\0', 'b'.repeat(26)]),
    )
    const zeros = this.#pick(['', '', '0', '0'.repeat(14)])
    const body = parts.join('')
    const kind = this.#below(5)
    if (kind === 0) return { framing: [], body }
    if (kind < 3) return { framing: [`content-length: ${zeros}${body.length}`], body }
    const extension = this.#pick(['', '', ';a', ';a=b', ';a="b c"'])
    const chunks = parts.map((it) => `${zeros}${it.length.toString(16)}${extension}\r\n${it}\r\n`)
    return {
      framing: [`Transfer-Encoding: ${this.#pick(['chunked', 'Chunked'])}`],
      body: `${chunks.join('')}0\r\n${this.#pick(['', 'X-T: a\r\n'])}\r\n`,
    }
  }

  #inPieces(method: string, text: string): Sample {
    const cuts = this.#some(3, () => this.#below(text.length)).sort((a, b) => a - b)
    return { method, text, cuts }
  }

  #some<T>(most: number, make: () => T): T[] {
    return Array.from({ length: this.#below(most + 1) }, make)
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[this.#below(choices.length)] as T
  }

  #below(limit: number): number {
    return Math.floor(this.#random() * limit)
  }
}

test(`valid answers arrive as Node reads them (SEED=${SEED})`, async () => {
  const answers = new Answers(SEED)
  for (let count = 0; count < rounds(150, 1_000); count++) {
    sample = answers.valid()
    const direct = await read(program)
    expect(direct, JSON.stringify(sample)).not.toBe('refused')
    expect(await read(port), JSON.stringify(sample)).toEqual(direct)
  }
})

test(`damaged answers arrive as Node reads them, or not at all (SEED=${SEED})`, async () => {
  const answers = new Answers(SEED)
  for (let count = 0; count < rounds(300, 1_000); count++) {
    const original = answers.valid()
    sample = answers.damaged(original)
    const shown = JSON.stringify(sample)
    const [direct, routed] = [await read(program), await read(port)]
    if (routed === 'refused' || isDeepStrictEqual(routed, direct)) continue
    // The router may overlook damage to what it drops, such as the extension of a chunk.
    sample = original
    expect(routed, shown).toEqual(await read(program))
  }
})
