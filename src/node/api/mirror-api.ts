import type { ServerResponse } from 'node:http'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import * as z from 'zod'
import { utf8 } from '../../base/bytes.ts'
import { ownValue } from '../../base/own-value.ts'
import { err, ok, type Result } from '../../base/result.ts'
import {
  Frame,
  frameHead,
  inBlocks,
  type Manifest,
  parseManifest,
  readPublicKey,
  SITE_NAME,
  signersOf,
  signManifest,
} from '../../bundle-format/index.ts'
import type { Platform } from '../../platform/platform.driver.ts'
import { challengeOf } from '../../slice/challenge.http.ts'
import type { Action, Exchange } from '../../slice/index.ts'
import type { TokenStore } from '../access/token-store.ts'
import { sendJson } from '../http/json.ts'
import { readJson } from '../http/request-body.ts'
import {
  type ApiRefusal,
  badRequest,
  methodNotAllowed,
  notFound,
  unanswered,
} from './api-refusal.ts'
import { MIXED_CLUSTER, MirrorKeys, type MirrorKeysParts } from './mirror-keys.ts'
import { summarise } from './remote-summary.ts'
import { type RepositoryRefusal, refusalOf } from './repository-api.ts'

/** A part that the repository has made for a site. */
type NextPart = {
  readonly manifest: string
  readonly sbom: string
  readonly set: string
  readonly sizeBytes: number
  readonly bytes: AsyncIterable<Uint8Array>
  readonly gone: readonly string[]
  readonly left: object
}

type Answer<T> = Promise<Result<T, RepositoryRefusal>>

/** The mirror as the artifact service has it. */
export type MirrorClient = {
  readonly sites: () => Answer<readonly object[]>
  readonly open: (site: string) => Answer<void>
  readonly next: (site: string) => Answer<NextPart | undefined>
  readonly again: (site: string) => Answer<void>
  readonly sent: (manifest: Manifest) => Answer<void>
  readonly examine: (manifest: Manifest) => Answer<object>
  readonly take: (manifest: Manifest, sent: Sending, frame: Frame) => Answer<void>
  readonly missing: () => Answer<readonly object[]>
  /** The SHA-1 that the upstream of a `proxy` repository has for a file. */
  readonly checksum: (repository: string, path: string) => Answer<string | undefined>
}

type MirrorParts = MirrorKeysParts & {
  readonly mirror: MirrorClient
  readonly tokens: TokenStore
  readonly platform: Pick<Platform, 'remotes'>
}

type Audit = (exchange: Exchange, action: string, subject: string) => Promise<void>

type Sending = { readonly files: readonly number[]; readonly hasSet: boolean }

/** The first line of what is sent with a part. `allowUntrusted` takes a part in whoever has signed it. */
const Head = z.object({
  manifest: z.string(),
  signature: z.string().optional(),
  allowUntrusted: z.boolean().default(false),
  files: z.array(z.int().nonnegative()).default([]),
  hasSet: z.boolean().default(false),
})
type Head = z.output<typeof Head>

/** Large enough that a block costs more than its event. */
const BLOCK_BYTES = 256 * 1_024

/** Recordings, the parts for closed sites, and parts that arrive there. */
export class MirrorApi {
  readonly #parts: MirrorParts
  readonly #keys: MirrorKeys
  readonly #audit: Audit

  /** `audit` records who has changed what. */
  constructor(parts: MirrorParts, audit: Audit) {
    this.#parts = parts
    this.#keys = new MirrorKeys(parts)
    this.#audit = audit
  }

  /** Answers a request for what is at `rest` below `/api/v1/mirror`, or gives the reason not to. */
  async serve(exchange: Exchange, rest: string): Promise<ApiRefusal | undefined> {
    const { request, principal } = exchange
    const [, what = '', name, more] = rest.split('/')
    const route = ownValue(ROUTES, more === undefined ? what : `${what}/${more}`)
    if (route === undefined) return notFound(`Below /api/v1/mirror there are ${KNOWN}.`)
    const methods = Object.keys(route)
    const method = request.method === 'HEAD' ? 'GET' : (request.method ?? '')
    const action = ownValue(route, method)
    if (action === undefined) return methodNotAllowed(methods.join(', '))
    if (!principal.may(action)) return challengeOf(principal)
    const { mirror } = this.#parts
    switch (`${method} ${more ?? what}`) {
      case 'GET sites':
        return list(exchange, 'sites', await mirror.sites())
      case 'GET missing':
        return list(exchange, 'sites', await mirror.missing())
      case 'GET remotes':
        return this.#remotes(exchange)
      case 'GET key':
        return this.#publicKey(exchange)
      case 'GET trusted':
        return this.#listTrusted(exchange)
      case 'PATCH trusted':
        return this.#changeTrusted(exchange)
      case 'POST checksums':
        return this.#checksum(exchange)
      case 'POST recordings':
        return this.#record(exchange)
      case 'DELETE recordings':
        return this.#endRecording(exchange, name ?? '')
      case 'GET next':
        return this.#next(exchange, name ?? '')
      case 'POST again':
        return done(exchange, await mirror.again(name ?? ''))
      default:
        return this.#receive(exchange, `${method} ${what}`)
    }
  }

  async #remotes({ request, response }: Exchange): Promise<undefined> {
    const reports = await this.#parts.platform.remotes()
    sendJson(response, 200, summarise(reports, Date.now()), request.method)
  }

  async #publicKey({ request, response }: Exchange): Promise<ApiRefusal | undefined> {
    const key = await this.#keys.signingKey()
    if (!key.ok) return key.error
    if (key.value === undefined) return MIXED_CLUSTER
    sendJson(response, 200, { publicKey: key.value.publicKey }, request.method)
    return undefined
  }

  async #listTrusted({ request, response }: Exchange): Promise<ApiRefusal | undefined> {
    const keys = await this.#keys.trusted()
    if (!keys.ok) return keys.error
    sendJson(response, 200, { keys: keys.value }, request.method)
    return undefined
  }

  async #changeTrusted(exchange: Exchange): Promise<ApiRefusal | undefined> {
    const body = await readJson(exchange, Trust)
    if (body === 'cut') return undefined
    const key = body && readPublicKey(body.key)
    if (body === undefined || key === undefined) return NOT_A_KEY
    const changed = await (body.isTrusted ? this.#keys.trust(key) : this.#keys.distrust(key))
    if (!changed.ok) return changed.error
    await this.#audit(exchange, body.isTrusted ? 'trust' : 'distrust', `mirror key ${key}`)
    return this.#listTrusted(exchange)
  }

  async #checksum(exchange: Exchange): Promise<ApiRefusal | undefined> {
    const body = await readJson(exchange, UpstreamFile, UPSTREAM_FILE_BYTES_MAX)
    if (body === 'cut') return undefined
    if (body === undefined) return badRequest('The body names a repository and a path.')
    const found = await this.#parts.mirror.checksum(body.repository, body.path)
    if (!found.ok) return refusalOf(found.error)
    sendJson(exchange.response, 200, { sha1: found.value ?? null })
    return undefined
  }

  /** Makes a token whose requests are noted for the site. */
  async #record(exchange: Exchange): Promise<ApiRefusal | undefined> {
    const { mirror, tokens } = this.#parts
    const body = await readJson(exchange, Recording)
    if (body === 'cut') return undefined
    if (body === undefined) return NOT_A_SITE
    const { site } = body
    const opened = await mirror.open(site)
    if (!opened.ok) return refusalOf(opened.error)
    const name = `record-${site}-${Date.now().toString(36)}`
    const created = await tokens.create({ name, role: 'read', records: site })
    if (!created.ok) {
      const { error } = created
      return unanswered(
        error.kind === 'name-taken' ? { kind: 'unavailable', reason: 'Others record too' } : error,
        'Try again.',
      )
    }
    sendJson(exchange.response, 201, { name, site, token: created.value.token })
    return undefined
  }

  /** Only tokens of recordings can be revoked here, by whoever may record. */
  async #endRecording(exchange: Exchange, name: string): Promise<ApiRefusal | undefined> {
    const { tokens } = this.#parts
    const known = await tokens.list()
    if (!known.ok) return unanswered(known.error, 'Try again.')
    const token = known.value.find((each) => each.name === name)
    if (token?.records === undefined) return notFound('There is no such recording.')
    const revoked = await tokens.revoke(name)
    if (!revoked.ok && revoked.error.kind !== 'unknown-token') {
      return badRequest('The token of this recording cannot be revoked now. Try again.')
    }
    sendJson(exchange.response, 200, { name, site: token.records })
    return undefined
  }

  /** Sends the next part: a line with its documents, then the bytes of its files. */
  async #next({ response }: Exchange, site: string): Promise<ApiRefusal | undefined> {
    const key = await this.#keys.signingKey()
    if (!key.ok) return key.error
    const next = await this.#parts.mirror.next(site)
    if (!next.ok) return refusalOf(next.error)
    if (next.value === undefined) {
      sendJson(response, 200, { isComplete: true })
      return undefined
    }
    const { bytes, sizeBytes, ...documents } = next.value
    const signature = key.value && signManifest(utf8(documents.manifest), key.value)
    const head = frameHead({ ...documents, sizeBytes, signature, signer: key.value?.publicKey })
    response.writeHead(200, {
      'Content-Type': 'application/octet-stream',
      'Content-Length': head.length + sizeBytes,
    })
    response.write(head)
    await send(response, bytes)
    return undefined
  }

  /** Requests that bring a manifest. */
  async #receive(exchange: Exchange, what: string): Promise<ApiRefusal | undefined> {
    const { mirror } = this.#parts
    exchange.acceptBody()
    // The connection is still needed for the answer.
    const frame = new Frame(exchange.request.iterator({ destroyOnReturn: false }))
    const read = await frame.head().catch(() => undefined)
    // Nobody waits for an answer.
    if (read === undefined) return undefined
    const head = read.ok ? Head.safeParse(read.value).data : undefined
    if (head === undefined) return NOT_A_PART
    const isArriving = what !== 'PUT sent'
    const admitted = isArriving ? await this.#admit(head) : ok([])
    if (!admitted.ok) return admitted.error
    const manifest = parseManifest(utf8(head.manifest))
    if (!manifest.ok) return badRequest(`This is no part: ${manifest.error.detail}.`)
    if (!isArriving) return done(exchange, await mirror.sent(manifest.value))
    if (what === 'PUT parts') {
      const { files, hasSet } = head
      const taken = await mirror.take(manifest.value, { files, hasSet }, frame)
      await frame.close()
      return done(exchange, taken)
    }
    const examined = await mirror.examine(manifest.value)
    if (!examined.ok) return refusalOf(examined.error)
    sendJson(exchange.response, 200, { ...examined.value, signers: admitted.value })
    return undefined
  }

  /** The keys that have signed the part, if one of them is trusted. */
  async #admit(head: Head): Promise<Result<readonly string[], ApiRefusal>> {
    const { manifest, signature, allowUntrusted } = head
    const signed = signature === undefined ? ok([]) : signersOf(utf8(signature), utf8(manifest))
    if (!signed.ok) return err(badRequest(`This part cannot be trusted: ${signed.error.detail}.`))
    const signers: readonly string[] = signed.value
    if (allowUntrusted) return ok(signers)
    const trusted = await this.#keys.trusted()
    if (!trusted.ok) return trusted
    const isTrusted = signers.some((key) => trusted.value.includes(key))
    return isTrusted ? ok(signers) : err(untrusted(signers, trusted.value))
  }
}

function untrusted(signers: readonly string[], trusted: readonly string[]): ApiRefusal {
  const [signer] = signers
  const by = signer === undefined ? 'not signed' : `signed by ${signers.join(' and ')}`
  const detail = `The part is ${by}; this server trusts ${trusted.join(', ') || 'no key yet'}.`
  const remedy =
    signer === undefined
      ? 'Write it anew outside: aether mirror export --for <site> --again -o <directory>'
      : `If aether mirror key prints this key outside: aether mirror trust ${signer}`
  const next = `${remedy} (or take this part in as it is, with --allow-untrusted)`
  const title = 'Not signed by a trusted key'
  return { problem: { status: 403, title, kind: 'untrusted', detail, next } }
}

/** What each route takes, and the right that it needs. Builds record; the other tasks are an administrator's. */
const ROUTES: Readonly<Record<string, Readonly<Record<string, Action>>>> = {
  sites: { GET: 'deploy' },
  missing: { GET: 'read' },
  remotes: { GET: 'read' },
  checksums: { POST: 'deploy' },
  key: { GET: 'administer' },
  trusted: { GET: 'administer', PATCH: 'administer' },
  recordings: { POST: 'deploy', DELETE: 'deploy' },
  'sites/next': { GET: 'administer' },
  'sites/again': { POST: 'administer' },
  sent: { PUT: 'administer' },
  parts: { POST: 'administer', PUT: 'administer' },
}

const KNOWN = Object.keys(ROUTES).join(', ').replaceAll('/', '/<site>/')

const Trust = z.strictObject({ key: z.string(), isTrusted: z.boolean() })
const NOT_A_KEY = badRequest('The body has a public Ed25519 key: {"key":"MCow…","isTrusted":true}.')

const UpstreamFile = z.strictObject({ repository: z.string(), path: z.string() })

/** Room for the longest path. */
const UPSTREAM_FILE_BYTES_MAX = 4_096

const Recording = z.strictObject({ site: z.string().regex(SITE_NAME) })

const NOT_A_SITE = badRequest(
  'The body names a site: {"site":"site-a"}, with at most 40 lowercase letters, digits, - and _.',
)

const NOT_A_PART = badRequest('The body begins with a line of JSON that has a part’s manifest.')

function list(
  { request, response }: Exchange,
  name: string,
  listed: Result<readonly object[], RepositoryRefusal>,
): ApiRefusal | undefined {
  if (!listed.ok) return refusalOf(listed.error)
  sendJson(response, 200, { [name]: listed.value }, request.method)
  return undefined
}

function done(
  { response }: Exchange,
  result: Result<unknown, RepositoryRefusal>,
): ApiRefusal | undefined {
  if (!result.ok) return refusalOf(result.error)
  sendJson(response, 200, {})
  return undefined
}

/** A failure in the middle ends the connection: the client must notice that bytes are missing. */
async function send(response: ServerResponse, bytes: AsyncIterable<Uint8Array>): Promise<void> {
  const blocks = Readable.from(inBlocks(bytes, BLOCK_BYTES), { objectMode: false })
  await pipeline(blocks, response).catch(() => response.destroy())
}
