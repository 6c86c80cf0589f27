import { request } from 'node:http'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { Instance, moduleJar, prepared } from './jars.ts'

/** What a user deploys: a handler with a part in another file, and what it is told of its life. */
const SOURCE = `
import { greeting } from './parts/greeting.mjs'
let aborted = 0
const method = (invoke) => ({ invoke })
class CallError extends Error {
  constructor(kind, message, method) {
    super(message)
    Object.assign(this, { name: 'CallError', kind, method })
  }
}
export const slice = {
  methods: {
    add: method(async ({ a, b }) => ({ sum: a + b })),
    nothing: method(async () => {}),
    plain: method(({ a }) => a),
    sudden: method(() => { throw new Error('at once') }),
    remaining: method(async (_, call) => call.remainingMs),
    refuse: method(async () => { throw new CallError('refused-input', 'only 3 books are left') }),
    relay: method(async () => { throw new CallError('no-instance', 'secret detail', 'stock.reserve') }),
  },
  start: ({ identity, configuration }) => console.log('started', identity.artifact, configuration.colour),
  stop: () => console.log('stopped'),
}
export default {
  async fetch(request) {
    const { pathname } = new URL(request.url)
    if (pathname === '/fail') throw new Error('the database is away')
    if (pathname === '/nothing') return undefined
    if (pathname === '/echo') return new Response(request.body, { status: 201, headers: { 'X-Kind': request.method } })
    if (pathname === '/aborted') return Response.json({ aborted })
    if (pathname === '/slow') {
      await new Promise((resolve) => setTimeout(resolve, 500))
      return new Response('at last')
    }
    if (pathname === '/endless') {
      request.signal.addEventListener('abort', () => aborted++)
      return new Response(new ReadableStream({ pull: (stream) => stream.enqueue(new Uint8Array(65536)) }))
    }
    if (pathname === '/broken') {
      let isFirst = true
      return new Response(new ReadableStream({
        async pull(stream) {
          if (!isFirst) {
            await new Promise((resolve) => setTimeout(resolve, 50))
            throw new Error('secret detail')
          }
          isFirst = false
          stream.enqueue(new Uint8Array(100_000))
        },
      }))
    }
    return new Response(greeting)
  },
}`

describe('the host of a JavaScript slice', () => {
  let instance: Instance

  async function start(): Promise<Instance> {
    const jar = await moduleJar(SOURCE, [['parts/greeting.mjs', `export const greeting = 'hello'`]])
    return Instance.start(await prepared(jar, { config: { colour: 'blue' } }))
  }

  beforeAll(async () => {
    instance = await start()
  })
  afterAll(() => instance.stop())

  it('starts the slice with its configuration, then serves its handler', async () => {
    expect(instance.output).toContain('started com.example:hello:1.0 blue')
    expect(await (await fetch(instance.url)).text()).toBe('hello')
  })

  it('answers calls: requests with a header that says so', async () => {
    const call = async (method: string, body: string, headers = {}) => {
      const answer = await fetch(`${instance.url}/${method}`, {
        method: 'POST',
        headers: { 'Aether-Call': method, ...headers },
        body,
      })
      const text = await answer.text()
      return [answer.status, text === '' ? undefined : JSON.parse(text)]
    }
    expect(await call('add', '{"a":1,"b":2}')).toEqual([200, { sum: 3 }])
    expect(await call('nothing', '')).toEqual([204, undefined])
    expect(await call('plain', '{"a":7}')).toEqual([200, 7])
    const [, remainingMs] = await call('remaining', '', { 'Aether-Deadline-Ms': '500' })
    expect(remainingMs).toBeGreaterThan(0)
    expect(remainingMs).toBeLessThanOrEqual(500)
    const refusals = {
      add: ['{"a":', 400, 'refused-input', 'the input is not JSON'],
      refuse: ['', 400, 'refused-input', 'only 3 books are left'],
      relay: ['', 500, 'failed', 'the method failed; see the slice log for details'],
      sudden: ['', 500, 'failed', 'the method failed; see the slice log for details'],
      valueOf: ['', 404, 'unknown', expect.stringContaining("'hello' has add, nothing")],
    }
    for (const [method, [body, status, kind, detail]] of Object.entries(refusals)) {
      expect(await call(method, `${body}`)).toEqual([
        status,
        expect.objectContaining({ kind, detail }),
      ])
    }
    expect(await (await fetch(`${instance.url}/add`, { method: 'POST' })).text()).toBe('hello')
  })

  it('streams a body that is sent back while it comes in', async () => {
    const outgoing = request(`${instance.url}/echo`, { method: 'POST' })
    const answer = new Promise<string>((resolve) => {
      outgoing.on('response', (response) => {
        expect(response.statusCode).toBe(201)
        expect(response.headers['x-kind']).toBe('POST')
        response.once('data', (chunk) => resolve(`${chunk}`)).resume()
      })
    })
    outgoing.write('first')
    expect(await answer).toBe('first')
    outgoing.end('second')
  })

  it('answers 500 when the handler fails or gives no response, and logs why', async () => {
    for (const path of ['/fail', '/nothing']) {
      const answer = await fetch(instance.url + path)
      expect(answer.status).toBe(500)
      expect(await answer.text()).toBe('Internal Server Error\n')
    }
    await expect.poll(() => instance.output).toContain('the database is away')
    await expect.poll(() => instance.output).toContain('returned nothing, not a Response')
  })

  it('breaks an answer off when its body fails, and tells the client nothing of it', async () => {
    const answer = await fetch(`${instance.url}/broken`)
    let received = ''
    await expect(async () => {
      for await (const chunk of answer.body ?? []) received += Buffer.from(chunk).toString('latin1')
    }).rejects.toThrow()
    expect(received).not.toContain('secret')
    await expect.poll(() => instance.output).toContain('secret detail')
  })

  it('takes no memory for a client that does not read, and aborts when it leaves', async () => {
    const memory = () => process.memoryUsage().rss
    const before = memory()
    const controller = new AbortController()
    const answer = await fetch(`${instance.url}/endless`, { signal: controller.signal })
    expect(answer.status).toBe(200)
    expect(memory() - before).toBeLessThan(100e6)
    controller.abort()
    await expect
      .poll(async () => (await fetch(`${instance.url}/aborted`)).json())
      .toEqual({ aborted: 1 })
  })

  it('may not write outside its own directories', async () => {
    const source = `import { writeFileSync } from 'node:fs'
      export default () => { writeFileSync('/etc/aether-test', 'x'); return new Response('written') }`
    const other = await Instance.start(await prepared(await moduleJar(source)))
    expect((await fetch(other.url)).status).toBe(500)
    await expect.poll(() => other.output).toContain('Use --allow-fs-write')
    expect(await other.stop()).toBe(0)
  })

  it('answers what is under way when it is to end, then stops the slice', async () => {
    const instance = await start()
    const slow = fetch(`${instance.url}/slow`)
    await fetch(instance.url)
    const ended = instance.stop()
    expect(await (await slow).text()).toBe('at last')
    expect(await ended).toBe(0)
    expect(instance.output).toMatch(/stopped\n$/)
  })
})

it('does not start a slice whose methods are none, and says which', async () => {
  const jar = await moduleJar('export const slice = { methods: { count() {} } }', [])
  const refusal = 'methods.count is not a method: create it with defineMethod from aether/slice'
  await expect(prepared(jar).then(Instance.start)).rejects.toThrow(refusal)
})

const OWN_SERVER = `import { createServer } from 'node:http'
  const listen = () => createServer((_, response) => response.end('mine'))
    .listen(process.env.PORT, process.env.HOST)
  `

it.each([
  ['when it starts', 'export const slice = { start: listen }'],
  ['some time later', 'export const slice = { start() { setTimeout(listen, 100) } }'],
  ['and exports its application', 'listen(); export default (request, response) => {}'],
])('leaves PORT to a module that listens on it %s', async (_, source) => {
  const own = await Instance.start(await prepared(await moduleJar(OWN_SERVER + source)))
  onTestFinished(() => own.stop())
  await expect.poll(async () => (await fetch(own.url)).text()).toBe('mine')
})

it('says why a slice with methods cannot listen on PORT itself', async () => {
  const source = 'export const slice = { start: listen, methods: { count: { invoke() {} } } }'
  const jar = await moduleJar(OWN_SERVER + source)
  await expect(prepared(jar).then(Instance.start)).rejects.toThrow('must not listen on PORT')
})
