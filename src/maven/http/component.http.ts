import type { IncomingMessage } from 'node:http'
import busboy from 'busboy'
import { formParts } from '../../base/form-parts.http.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { type Exchange, maySomewhere } from '../../slice/index.ts'
import { forbidden, type Refusal, refusal } from '../model/refusal.ts'
import { repositoryNameFor } from '../model/repository-name.ts'
import type { UploadRouterParts } from '../stages/upload-router.ts'
import { preconditionOf, preconditionUnsupported } from '../store/precondition.ts'
import { CheckedBody, parseAnnouncedSums } from '../write/deploy/announced-sums.ts'
import { type ComponentParts, ComponentUpload } from '../write/deploy/component-upload.ts'
import { interrupted } from '../write/deploy/request-body.ts'
import { bodyOf } from './body.http.ts'
import { handleNexusRead, type NexusReadParts } from './component-read.http.ts'
import { findFormTarget } from './form-target.http.ts'
import { refuse } from './problem.http.ts'
import { isNexusStagingRequest, refuseStaging } from './staging.http.ts'

/**
 * Limit on the parts of a form, enough for twenty files with their fields. Files up to 64 KiB stay
 * in memory until the form is complete.
 */
const PARTS_MAX = 64
/**
 * Limit on concurrent form uploads. Together they use a few hundred megabytes at most, and usually
 * far less.
 */
const FORMS_MAX = 64
/**
 * Parser limits. Parts are parsed while an earlier file is being stored, and wait in memory. One
 * part above the maximum is enough to reject the form, so further parts are discarded.
 */
const LIMITS = {
  fields: PARTS_MAX + 1,
  files: PARTS_MAX + 1,
  /** A field can hold a path, which has at most this many bytes. */
  fieldSize: 1_024,
}

const COMPONENTS = /^(?:https?:\/\/[^/]*)?\/service\/rest\/v1\/components(?:\?(.*))?$/i

/**
 * Serves the parts of Sonatype Nexus's REST API that scripts use: `POST
 * /service/rest/v1/components?repository=<name>`, and the read and delete endpoints.
 */
export class ComponentHttp {
  readonly #parts: ComponentParts & NexusReadParts & UploadRouterParts
  #activeForms = 0

  constructor(parts: ComponentParts & NexusReadParts & UploadRouterParts) {
    this.#parts = parts
  }

  readonly handle = async (exchange: Exchange): Promise<void> => {
    if (isNexusStagingRequest(exchange)) return refuseStaging(exchange)
    const read = handleNexusRead(this.#parts, exchange)
    if (read !== undefined) {
      const error = await read
      if (error !== undefined) refuse(exchange, error)
      return
    }
    const stored = await this.#upload(exchange)
    if (!stored.ok) return refuse(exchange, stored.error)
    exchange.response.writeHead(204, { 'X-Aether-Unchanged': `${stored.value.isUnchanged}` }).end()
  }

  async #upload(exchange: Exchange): ReturnType<ComponentUpload['store']> {
    const { request, principal } = exchange
    const target = COMPONENTS.exec(request.url ?? '')
    if (request.method !== 'POST' || target === null) {
      return err(
        maySomewhere(principal, 'read') ? refusal('not-found', SUPPORTED_ENDPOINTS) : forbidden(),
      )
    }
    const [name = '', ...otherNames] = new URLSearchParams(target[1]).getAll('repository')
    const destination = await findFormTarget(this.#parts, exchange, repositoryNameFor(name))
    if (!destination.ok) return destination
    if (otherNames.length > 0) return err(refusal('invalid', ONE_REPOSITORY))
    if (preconditionOf(request.headers) !== undefined) return err(preconditionUnsupported())
    const sums = parseAnnouncedSums(request.headers)
    if (!sums.ok) return sums
    const form = createFormParser(request)
    if (form === undefined) return err(refusal('invalid', NO_FORM))
    if (this.#activeForms >= FORMS_MAX) {
      return err(
        refusal('unavailable', `${FORMS_MAX} form uploads are already in progress. Try again.`),
      )
    }
    this.#activeForms += 1
    const { clientAddress } = exchange
    const upload = new ComponentUpload(this.#parts, destination.value, principal, clientAddress)
    try {
      exchange.acceptBody()
      const body = new CheckedBody(bodyOf(request), sums.value)
      const read = await readForm(body, form, upload)
      if (!read.ok) return err(body.refusal ?? read.error)
      return await upload.store()
    } finally {
      await upload.releaseUnstored()
      this.#activeForms -= 1
    }
  }
}

const SUPPORTED_ENDPOINTS =
  'Only these Nexus API endpoints are supported: ' +
  'POST /service/rest/v1/components?repository=<name>. ' +
  'GET or DELETE: .../components/<id>, .../assets/<id>. GET: .../components, ' +
  '.../assets, .../search, .../search/assets, .../search/assets/download, ' +
  '.../repositories, .../status.'

const ONE_REPOSITORY = 'The URL specifies several repositories. Specify only one.'

const NO_FORM = 'Send a form (multipart/form-data), as curl does with -F.'

/**
 * Passes the form's parts to `upload` as they arrive. After an error, the rest of the body is
 * discarded.
 */
async function readForm(
  body: AsyncIterable<Uint8Array>,
  form: busboy.Busboy,
  upload: ComponentUpload,
): Promise<Result<void, Refusal>> {
  let count = 0
  try {
    for await (const { name = '', content } of formParts(body, form)) {
      count += 1
      if (count > PARTS_MAX) {
        return err(refusal('too-large', `A form can have at most ${PARTS_MAX} fields and files.`))
      }
      const added =
        typeof content === 'string' ? upload.field(name, content) : await upload.file(name, content)
      if (!added.ok) return added
    }
    return ok(undefined)
  } catch (cause) {
    return err(interrupted(cause))
  } finally {
    form.destroy()
  }
}

/** Creates the parser for a form, or returns undefined if the request's body is not a form. */
function createFormParser({ headers }: IncomingMessage): busboy.Busboy | undefined {
  try {
    return busboy({ headers, limits: LIMITS })
  } catch {
    return undefined
  }
}
