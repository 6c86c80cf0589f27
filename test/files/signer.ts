/** Signs requests by hand: for what no SDK sends, and for load without an SDK's cost. */
import { createHmac, hash } from 'node:crypto'
import { type Agent, type IncomingMessage, request } from 'node:http'

type Credentials = { accessKeyId: string; secretAccessKey: string }

export class Signer {
  readonly endpoint: string
  readonly #accessKeyId: string
  readonly #time = new Date().toISOString().replace(/[-:]|\.\d+/g, '')
  readonly #scope = `${this.#time.slice(0, 8)}/us-east-1/s3/aws4_request`
  readonly #key: Buffer

  /** Its signatures are valid for 15 minutes. */
  constructor(endpoint: string, { accessKeyId, secretAccessKey }: Credentials) {
    this.endpoint = endpoint
    this.#accessKeyId = accessKeyId
    this.#key = this.#scope.split('/').reduce(hmac, Buffer.from(`AWS4${secretAccessKey}`))
  }

  /** The query of `target` must be sorted and encoded, and the names of `given` in lower case. */
  headers(method: string, target: string, given = {}): Record<string, string> {
    const headers = {
      host: this.endpoint.replace(/.*\//, ''),
      'x-amz-content-sha256': 'UNSIGNED-PAYLOAD',
      'x-amz-date': this.#time,
      ...given,
    }
    const names = Object.keys(headers).sort()
    const [path, query = ''] = target.split('?')
    const lines = names.map((name) => `${name}:${headers[name]}`)
    const signed = [names.join(';'), headers['x-amz-content-sha256']]
    const canonical = [method, path, query, ...lines, '', ...signed].join('\n')
    const text = ['AWS4-HMAC-SHA256', this.#time, this.#scope, hash('sha256', canonical)].join('\n')
    const fields = [
      `Credential=${this.#accessKeyId}/${this.#scope}`,
      `SignedHeaders=${names.join(';')}`,
      `Signature=${hmac(this.#key, text).toString('hex')}`,
    ]
    return { ...headers, authorization: `AWS4-HMAC-SHA256 ${fields.join(', ')}` }
  }

  /** The fields of a form that is valid for a minute, with a condition for each of `given`. */
  form(given: Record<string, string>, conditions = [], expiresMs = Date.now() + 60_000) {
    const fields = {
      ...given,
      'X-Amz-Algorithm': 'AWS4-HMAC-SHA256',
      'X-Amz-Credential': `${this.#accessKeyId}/${this.#scope}`,
      'X-Amz-Date': this.#time,
    }
    const exact = Object.entries(fields).map(([name, value]) => ({ [name]: value }))
    const document = { expiration: new Date(expiresMs), conditions: [...exact, ...conditions] }
    const Policy = Buffer.from(JSON.stringify(document)).toString('base64')
    return { ...fields, Policy, 'X-Amz-Signature': hmac(this.#key, Policy).toString('hex') }
  }

  /** A request whose body the caller writes. */
  begin(method: string, target: string, headers = {}, agent?: Agent) {
    const options = { method, path: target, headers: this.headers(method, target, headers), agent }
    const sent = request(this.endpoint, options)
    const answer = new Promise<IncomingMessage>((resolve, reject) => {
      sent.on('response', resolve).on('error', reject)
    })
    return { sent, answer }
  }

  /** `200`, or `400 BadDigest`. */
  async send(method: string, target: string, headers = {}, body?: Uint8Array | string) {
    const { sent, answer } = this.begin(method, target, headers)
    sent.end(body)
    return summaryOf(await answer)
  }
}

export async function summaryOf(answer: IncomingMessage): Promise<string> {
  const code = /<Code>(\w+)/.exec(`${Buffer.concat(await answer.toArray())}`)?.[1]
  return [answer.statusCode, code ?? []].flat().join(' ')
}

function hmac(key: Buffer, text: string): Buffer {
  return createHmac('sha256', key).update(text).digest()
}
