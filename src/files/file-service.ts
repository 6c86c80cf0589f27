import type { Log, ServiceView } from 'aether/slice'
import type { JobResult } from '../base/jobs.ts'
import { ownValue } from '../base/own-value.ts'
import { ok } from '../base/result.ts'
import { showCount } from '../base/text.ts'
import { crossOriginHeaders, findPublicBucket, preflight, publicDownload } from './anonymous.ts'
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
import type { S3Result } from './refusal.ts'
import { BlueprintStore, readOwners } from './store/blueprint-store.ts'
import type { Expired } from './store/expiry.ts'
import type { Host } from './store/host.ts'
import { type OwnedBucket, PublicNames } from './store/public-names.ts'
import { Transfers } from './store/transfers.ts'

/** Per-blueprint settings declared in `service.toml`. Units are bytes and milliseconds. */
export type BlueprintSettings = { readonly quota: number; readonly abortUploadsAfter: number }

/** Request body. It is read only if the operation needs it, either as raw pieces or as a form. */
export type Body = {
  /** Raw body bytes. The iterator may end early, but never throws. */
  readonly pieces: AsyncIterable<Uint8Array>
  withForm(use: (form: Form) => Promise<S3Result<Reply>>): Promise<S3Result<Reply>>
}

export type HandledRequest = {
  /** S3 operation name. Empty if the request was rejected before it was routed. */
  readonly operation: string
  readonly outcome: S3Result<Reply>
  readonly corsHeaders?: ReplyHeaders | undefined
  /** Names of the `x-amz-` headers in a signed request that were ignored. */
  readonly unknownHeaders?: readonly string[]
}

/** The S3 service without sockets and timers. The process on any node can handle any request. */
export class FileService {
  readonly publicNames: PublicNames
  readonly #host: Host
  readonly #domains: readonly string[]
  readonly #transfers = new Transfers()
  readonly #stores = new Map<string, BlueprintStore>()
  #blueprints: ServiceView['blueprints'] = {}

  /** `domains` enables virtual-hosted addressing: the host `<bucket>.<domain>` selects a bucket. */
  constructor(host: Host, domains: readonly string[]) {
    this.#host = host
    this.#domains = domains
    this.publicNames = new PublicNames(host, (blueprint) => this.storeOf(blueprint))
  }

  /** Sets the blueprints that require the service. Only their access keys are valid. */
  use(blueprints: ServiceView['blueprints']): void {
    this.#blueprints = blueprints
  }

  async handle(head: RequestHead, body: Body): Promise<HandledRequest> {
    const parsed = parseRequest(head, this.#domains)
    if (!parsed.ok) return { operation: '', outcome: parsed }
    const request = parsed.value
    const { method, bucket, key, query } = request
    const blueprint = claimedAccessKey(request)
    if (method === 'OPTIONS') {
      return { operation: 'Preflight', outcome: await preflight(this, request, blueprint) }
    }
    const targetsBucket = bucket !== '' && key === ''
    const isFormUpload = method === 'POST' && targetsBucket && query.size === 0
    if (isFormUpload) return this.#handleForm(request, body)
    if (blueprint === undefined) return this.#handleAnonymous(request)
    const corsHeaders = await this.#corsHeaders(request, { blueprint, bucket })
    return { ...(await this.#handleSigned(request, body)), corsHeaders }
  }

  /** Returns the blueprints that require the service. */
  served(): readonly string[] {
    return Object.keys(this.#blueprints)
  }

  secretOf(blueprint: string): string | undefined {
    return ownValue(this.#blueprints, blueprint)?.secret
  }

  /** Returns a blueprint's settings, or undefined if it does not require the service. */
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

  /**
   * Returns the sorted names of all blueprints that require the service or may still own buckets.
   */
  async blueprints(): Promise<S3Result<readonly string[]>> {
    const owners = await readOwners(this.#host)
    if (!owners.ok) return owners
    return ok([...new Set([...this.served(), ...owners.value])].sort())
  }

  /** Removes abandoned uploads, garbage and expired objects. The next call retries failed work. */
  async cleanUp(log: Log, signal?: AbortSignal): Promise<JobResult> {
    const blueprints = await this.blueprints()
    if (!blueprints.ok) return blueprints
    let failure: JobResult
    for (const blueprint of blueprints.value) {
      if (signal?.aborted) break
      // A removed blueprint has no settings. Its uploads are kept for a while, because the
      // blueprint may be applied again.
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

  /**
   * Verifies a signature. During key rotation, the blueprint's previous secret is also accepted.
   */
  #verify<T>(verify: (secretOf: SecretOf) => S3Result<T>): S3Result<T> {
    const verified = verify((key) => this.secretOf(key))
    if (verified.ok || verified.error.kind !== 'SignatureDoesNotMatch') return verified
    const withPrevious = verify((key) => ownValue(this.#blueprints, key)?.previousSecret)
    return withPrevious.ok ? withPrevious : verified
  }

  async #handleSigned(original: Request, body: Body): Promise<HandledRequest> {
    const routed = route(original)
    if (!routed.ok) return { operation: '', outcome: routed }
    const { route: matched, request, unknownHeaders } = routed.value
    const operation = matched.name
    const nowMs = this.#host.nowMs()
    const signed = this.#verify((secretOf) =>
      verifySignature(original, secretOf, nowMs, request.headers),
    )
    if (!signed.ok) return { operation, outcome: signed }
    const outcome = await matched.run({
      request,
      store: this.storeOf(signed.value.accessKeyId),
      payload: (options) => Payload.open(request.headers, signed.value, body.pieces, options),
    })
    return { operation, outcome, unknownHeaders }
  }

  async #handleAnonymous(original: Request): Promise<HandledRequest> {
    const routed = route(original)
    if (!routed.ok) return { operation: '', outcome: routed }
    const { route: matched, request } = routed.value
    const operation = matched.name
    if (request.bucket === '') return { operation, outcome: MUST_BE_SIGNED }
    const ownedBucket = await findPublicBucket(this, request.bucket)
    if (!ownedBucket.ok)
      return { operation, outcome: matched.isDownload ? ownedBucket : MUST_BE_SIGNED }
    const corsHeaders = await this.#corsHeaders(request, ownedBucket.value)
    const { blueprint, bucket } = ownedBucket.value
    const outcome = matched.isDownload
      ? await publicDownload(request, bucket, this.storeOf(blueprint))
      : MUST_BE_SIGNED
    return { operation, outcome, corsHeaders }
  }

  async #handleForm(request: Request, body: Body): Promise<HandledRequest> {
    let corsHeaders: ReplyHeaders | undefined
    const outcome = await body.withForm(async (form) => {
      const blueprint = claimedFormKey(form.fields) ?? ''
      corsHeaders = await this.#corsHeaders(request, { blueprint, bucket: request.bucket })
      const signer = this.#verify((secretOf) => verifyForm(form.fields, secretOf))
      return signer.ok ? postObject(request, form, this.storeOf(signer.value)) : signer
    })
    return { operation: 'PostObject', outcome, corsHeaders }
  }

  /**
   * Returns the CORS headers for a request. They are sent even if the signature is wrong or
   * expired, so that the web page can read the error.
   */
  async #corsHeaders(
    request: Request,
    ownedBucket: OwnedBucket,
  ): Promise<ReplyHeaders | undefined> {
    if (!request.headers.has('origin') || this.secretOf(ownedBucket.blueprint) === undefined) {
      return undefined
    }
    const allowed = await crossOriginHeaders(this, request, ownedBucket)
    return allowed.ok ? allowed.value : undefined
  }
}

/** Idle time after which uploads are aborted if their blueprint does not require the service. */
const ORPHANED_UPLOAD_MS = 7 * 86_400_000
