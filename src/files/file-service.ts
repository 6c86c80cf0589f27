import type { Log, ServiceView } from 'aether/slice'
import type { JobResult } from '../base/jobs.ts'
import { ownValue } from '../base/own-value.ts'
import { ok } from '../base/result.ts'
import { showCount } from '../base/text.ts'
import { crossOriginHeaders, preflight, publicBucket, publicDownload } from './anonymous.ts'
import type { Reply, ReplyHeaders } from './operations/call.ts'
import { postObject } from './operations/form-upload.ts'
import { route } from './operations/routing.ts'
import type { Form } from './protocol/form.ts'
import { Payload } from './protocol/payload.ts'
import { parseRequest, type Request, type RequestHead } from './protocol/request.ts'
import {
  claimedAccessKey,
  claimedFormKey,
  MUST_BE_SIGNED,
  type SecretOf,
  verifyForm,
  verifySignature,
} from './protocol/signature.ts'
import type { Outcome } from './refusal.ts'
import { BlueprintStore, readOwners } from './store/blueprint-store.ts'
import type { Expired } from './store/expiry.ts'
import type { Host } from './store/host.ts'
import { type OwnedBucket, PublicNames } from './store/public-names.ts'
import { Transfers } from './store/transfers.ts'

/** As `service.toml` declares them for a blueprint: in bytes and milliseconds. */
export type BlueprintSettings = { readonly quota: number; readonly abortUploadsAfter: number }

/** Read only if the request needs it, and in one of the two ways. */
export type Body = {
  /** They may end early, but do not throw. */
  readonly pieces: AsyncIterable<Uint8Array>
  withForm(use: (form: Form) => Promise<Outcome<Reply>>): Promise<Outcome<Reply>>
}

export type Answer = {
  /** Empty when the request was refused before that was known. */
  readonly operation: string
  readonly outcome: Outcome<Reply>
  readonly corsHeaders?: ReplyHeaders | undefined
  /** The `x-amz-` headers of a signed request that had no effect. */
  readonly unknownHeaders?: readonly string[]
}

/** The S3 service without its sockets and timers. Every node's process can answer every request. */
export class FileService {
  readonly publicNames: PublicNames
  readonly #host: Host
  readonly #domains: readonly string[]
  readonly #transfers = new Transfers()
  readonly #stores = new Map<string, BlueprintStore>()
  #blueprints: ServiceView['blueprints'] = {}

  /** In a host name, what precedes one of `domains` is a bucket. */
  constructor(host: Host, domains: readonly string[]) {
    this.#host = host
    this.#domains = domains
    this.publicNames = new PublicNames(host, (blueprint) => this.storeOf(blueprint))
  }

  /** The blueprints that require the service. Only their keys are valid. */
  use(blueprints: ServiceView['blueprints']): void {
    this.#blueprints = blueprints
  }

  async answer(head: RequestHead, body: Body): Promise<Answer> {
    const parsed = parseRequest(head, this.#domains)
    if (!parsed.ok) return { operation: '', outcome: parsed }
    const request = parsed.value
    const { method, bucket, key, query } = request
    const blueprint = claimedAccessKey(request)
    if (method === 'OPTIONS') {
      return { operation: 'Preflight', outcome: await preflight(this, request, blueprint) }
    }
    if (method === 'POST' && bucket !== '' && key === '' && query.size === 0) {
      return this.#answerForm(request, body)
    }
    if (blueprint === undefined) return this.#answerAnonymous(request)
    const corsHeaders = await this.#corsHeaders(request, { blueprint, bucket })
    return { ...(await this.#answerSigned(request, body)), corsHeaders }
  }

  /** The blueprints that require the service. */
  served(): readonly string[] {
    return Object.keys(this.#blueprints)
  }

  secretOf(blueprint: string): string | undefined {
    return ownValue(this.#blueprints, blueprint)?.secret
  }

  /** Undefined for a blueprint that does not require the service. */
  settingsOf(blueprint: string): BlueprintSettings | undefined {
    return ownValue(this.#blueprints, blueprint)?.settings as BlueprintSettings | undefined
  }

  storeOf(blueprint: string): BlueprintStore {
    const store =
      this.#stores.get(blueprint) ?? new BlueprintStore(this.#host, blueprint, this.#transfers)
    this.#stores.set(blueprint, store)
    store.quota.limitBytes = this.settingsOf(blueprint)?.quota ?? 0
    return store
  }

  /** Those that require the service, and those that have left buckets behind. Ascending. */
  async blueprints(): Promise<Outcome<readonly string[]>> {
    const owners = await readOwners(this.#host)
    if (!owners.ok) return owners
    return ok([...new Set([...this.served(), ...owners.value])].sort())
  }

  /** Removes abandoned uploads, garbage and what has expired. What fails is left for the next call. */
  async cleanUp(log: Log, signal?: AbortSignal): Promise<JobResult> {
    const blueprints = await this.blueprints()
    if (!blueprints.ok) return blueprints
    let failure: JobResult
    for (const blueprint of blueprints.value) {
      if (signal?.aborted) break
      // Without a key nobody can go on with an upload, but the blueprint may be applied again.
      const expiryMs = this.settingsOf(blueprint)?.abortUploadsAfter ?? ORPHANED_UPLOAD_MS
      const store = this.storeOf(blueprint)
      const report = (expired: Expired) => {
        log.info({ blueprint, ...expired }, 'lifecycle rules deleted expired data')
        const { bucket, objects, uploads } = expired
        const amount = `${showCount(objects, 'object')} and ${showCount(uploads, 'open upload')}`
        this.#host.auditPurge(`bucket ${blueprint}/${bucket}`, `${amount}, by lifecycle rules`)
      }
      const collected = await store.cleanUp(expiryMs)
      const cleaned = collected.ok ? await store.expiry.run(report) : collected
      if (cleaned.ok) continue
      log.warn(
        { blueprint, reason: cleaned.error.detail },
        'could not remove unused data; will retry',
      )
      failure = cleaned
    }
    return failure
  }

  /** While a blueprint's key changes, a signature with its previous secret is good too. */
  #verify<T>(verify: (secretOf: SecretOf) => Outcome<T>): Outcome<T> {
    const verified = verify((key) => this.secretOf(key))
    if (verified.ok || verified.error.kind !== 'SignatureDoesNotMatch') return verified
    const again = verify((key) => ownValue(this.#blueprints, key)?.previousSecret)
    return again.ok ? again : verified
  }

  async #answerSigned(sent: Request, body: Body): Promise<Answer> {
    const routed = route(sent)
    if (!routed.ok) return { operation: '', outcome: routed }
    const { route: found, request, unknownHeaders } = routed.value
    const operation = found.name
    const nowMs = this.#host.nowMs()
    const signed = this.#verify((secretOf) =>
      verifySignature(sent, secretOf, nowMs, request.headers),
    )
    if (!signed.ok) return { operation, outcome: signed }
    const outcome = await found.run({
      request,
      store: this.storeOf(signed.value.accessKeyId),
      payload: (options) => Payload.open(request.headers, signed.value, body.pieces, options),
    })
    return { operation, outcome, unknownHeaders }
  }

  async #answerAnonymous(sent: Request): Promise<Answer> {
    const routed = route(sent)
    if (!routed.ok) return { operation: '', outcome: routed }
    const { route: found, request } = routed.value
    const operation = found.name
    if (request.bucket === '') return { operation, outcome: MUST_BE_SIGNED }
    const owned = await publicBucket(this, request.bucket)
    if (!owned.ok) return { operation, outcome: found.isDownload ? owned : MUST_BE_SIGNED }
    const corsHeaders = await this.#corsHeaders(request, owned.value)
    const { blueprint, bucket } = owned.value
    const outcome = found.isDownload
      ? await publicDownload(request, bucket, this.storeOf(blueprint))
      : MUST_BE_SIGNED
    return { operation, outcome, corsHeaders }
  }

  async #answerForm(request: Request, body: Body): Promise<Answer> {
    let corsHeaders: ReplyHeaders | undefined
    const outcome = await body.withForm(async (form) => {
      const blueprint = claimedFormKey(form.fields) ?? ''
      corsHeaders = await this.#corsHeaders(request, { blueprint, bucket: request.bucket })
      const signer = this.#verify((secretOf) => verifyForm(form.fields, secretOf))
      return signer.ok ? postObject(request, form, this.storeOf(signer.value)) : signer
    })
    return { operation: 'PostObject', outcome, corsHeaders }
  }

  /** Also for a wrong or expired signature, so that the page can read why it was refused. */
  async #corsHeaders(request: Request, owned: OwnedBucket): Promise<ReplyHeaders | undefined> {
    if (!request.headers.has('origin') || this.secretOf(owned.blueprint) === undefined) {
      return undefined
    }
    const allowed = await crossOriginHeaders(this, request, owned)
    return allowed.ok ? allowed.value : undefined
  }
}

const ORPHANED_UPLOAD_MS = 7 * 86_400_000
