/** curl and redis-cli on the client of a test bed: one kind of request for each service. */
import { createHash } from 'node:crypto'
import { BALANCER, BLUEPRINT, PORTS, PUBLIC_URL, type TestBed, until } from './bed.ts'
import { DOMAIN, type Ran } from './network.ts'

/** Each method rejects with what the client has said. `via` is the name of a machine. */
export type Store = {
  write(via: string, key: string, value: string): Promise<unknown>
  read(via: string, key: string): Promise<string>
}

const BUCKET = 'uploads'
const STREAM = 'orders'

/** Above a failover, which looks like a slow answer. */
const ANSWER_SECONDS = '8'

export class Clients {
  readonly #bed: TestBed
  #s3Login = ''

  constructor(bed: TestBed) {
    this.#bed = bed
  }

  readonly artifacts: Store = {
    write: (via, key, value) => this.#artifact(via, key, value),
    read: (via, key) => this.#artifact(via, key),
  }

  readonly objects: Store = {
    write: (via, key, value) => this.#s3(via, `/${BUCKET}/${key}`, value),
    read: (via, key) => this.#s3(via, `/${BUCKET}/${key}`),
  }

  readonly cache: Store = {
    write: (via, key, value) => this.#redis(via, ['set', key, value]),
    read: (via, key) => this.#redis(via, ['get', key]),
  }

  /** Makes the bucket and the stream. A service that has just started may refuse for a moment. */
  async prepare(): Promise<void> {
    const key = JSON.parse(await this.#bed.aether('files', 'key', BLUEPRINT, '--json'))
    this.#s3Login = `${key.accessKeyId}:${key.secretAccessKey}`
    await until(() => failureOf(this.#s3('a', `/${BUCKET}`, '')))
    await until(() => failureOf(this.#stream('a', 'create', { partitions: 1 })))
  }

  /** Resolves with the offset of the message. */
  async append(via: string, value: string): Promise<number> {
    return (await this.#stream(via, 'append', { messages: [{ value }] })).positions[0].offset
  }

  async messages(via: string): Promise<{ offset: number; value: string }[]> {
    const found = []
    for (let from = 0; ;) {
      const { messages, nextOffset } = await this.#stream(via, 'read', { from, max: 500 })
      if (messages.length === 0) return found
      found.push(...messages)
      from = nextOffset
    }
  }

  /** Has the application's only instance send the value back, through the router of `via`. */
  async echo(via: string, value: string): Promise<void> {
    const answer = await this.#curl([`${originOf(via, PORTS.routing)}/echo/`], value)
    if (answer !== value) throw new Error(`the application has answered: ${answer}`)
  }

  #artifact(via: string, key: string, body?: string): Promise<string> {
    const origin = via === BALANCER ? PUBLIC_URL : originOf(via, PORTS.node)
    const url = `${origin}/repository/releases/com/acme/${key}/1/${key}-1.zip`
    const method = body === undefined ? 'GET' : 'PUT'
    return this.#curl(['-X', method, '-u', `:${this.#bed.token}`, url], body)
  }

  #s3(via: string, path: string, body?: string): Promise<string> {
    const digest = createHash('sha256')
      .update(body ?? '')
      .digest('hex')
    const signed = ['--aws-sigv4', 'aws:amz:us-east-1:s3', '-H', `x-amz-content-sha256: ${digest}`]
    const method = body === undefined ? 'GET' : 'PUT'
    const url = originOf(via, PORTS.files) + path
    return this.#curl(['-X', method, '-u', this.#s3Login, ...signed, url], body)
  }

  async #stream(via: string, operation: string, body: object) {
    const url = `${originOf(via, PORTS.messaging)}/v1/streams/${STREAM}/${operation}`
    const login = `${BLUEPRINT}:${this.#bed.token}`
    return JSON.parse(await this.#curl(['-u', login, url], JSON.stringify(body)))
  }

  async #redis(via: string, command: readonly string[]): Promise<string> {
    const { client, authority, token } = this.#bed
    const server = ['--tls', '--cacert', authority, '-h', `${via}.${DOMAIN}`, '--user', BLUEPRINT]
    const words = ['timeout', ANSWER_SECONDS, 'redis-cli', '-e', ...server, ...command]
    return outputOf(await client.run(words, { env: { REDISCLI_AUTH: token } })).trimEnd()
  }

  async #curl(args: readonly string[], body?: string): Promise<string> {
    const type = 'Content-Type: application/octet-stream'
    const sent = body === undefined ? [] : ['--data-binary', '@-', '-H', type]
    return outputOf(await this.#bed.curl(['--max-time', ANSWER_SECONDS, ...sent, ...args], body))
  }
}

/** Undefined when the request succeeds. */
export function failureOf(request: Promise<unknown>): Promise<string | undefined> {
  return request.then(
    () => undefined,
    ({ message }: Error) => message,
  )
}

function originOf(via: string, port: number): string {
  return `https://${via}.${DOMAIN}:${port}`
}

function outputOf({ code, stdout, stderr }: Ran): string {
  if (code === 0) return stdout
  throw new Error(`${stderr} ${stdout}`.replace(/\s+/g, ' ').trim().slice(0, 300) || 'no answer')
}
