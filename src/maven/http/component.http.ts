import type { IncomingMessage } from 'node:http'
import busboy from 'busboy'
import { formParts } from '../../base/form-parts.http.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { type Exchange, maySomewhere } from '../../slice/index.ts'
import { forbidden, type Refusal, refusal } from '../model/refusal.ts'
import { repositoryNameFor } from '../model/repository-name.ts'
import type { UploadRouterParts } from '../stages/upload-router.ts'
import { notConditional, preconditionOf } from '../store/precondition.ts'
import { announcedSums, CheckedBody } from '../write/deploy/announced-sums.ts'
import { type ComponentParts, ComponentUpload } from '../write/deploy/component-upload.ts'
import { interrupted } from '../write/deploy/request-body.ts'
import { bodyOf } from './body.http.ts'
import { clientAddressOf } from './client-address.http.ts'
import { type ReadParts, readOfNexus } from './component-read.http.ts'
import { findFormTarget } from './form-target.http.ts'
import { refuse } from './problem.http.ts'
import { isStaging, refuseStaging } from './staging.http.ts'

/**
 * Enough for twenty files with their fields. Files of up to 64 KiB are in memory until the form has
 * ended.
 */
const PARTS_MAX = 64
/** Together they hold some hundred megabytes at most, and mostly next to nothing. */
const FORMS_MAX = 64
/**
 * Parts are parsed while an earlier file is still being stored, and wait in memory. One more than
 * allowed is enough to refuse the form; the rest is discarded.
 */
const LIMITS = {
  fields: PARTS_MAX + 1,
  files: PARTS_MAX + 1,
  /** No path is longer. */
  fieldSize: 1_024,
}

const COMPONENTS = /^(?:https?:\/\/[^/]*)?\/service\/rest\/v1\/components(?:\?(.*))?$/i

/**
 * What scripts use of the interface of Sonatype Nexus:
 * `POST /service/rest/v1/components?repository=<name>`, and those that read and delete.
 */
export class ComponentHttp {
  readonly #parts: ComponentParts & ReadParts & UploadRouterParts
  #forms = 0

  constructor(parts: ComponentParts & ReadParts & UploadRouterParts) {
    this.#parts = parts
  }

  readonly handle = async (exchange: Exchange): Promise<void> => {
    if (isStaging(exchange)) return refuseStaging(exchange)
    const read = readOfNexus(this.#parts, exchange)
    if (read !== undefined) {
      const refused = await read
      if (refused !== undefined) refuse(exchange, refused)
      return
    }
    const stored = await this.#take(exchange)
    if (stored.ok) exchange.response.writeHead(204).end()
    else refuse(exchange, stored.error)
  }

  async #take(exchange: Exchange): Promise<Result<void, Refusal>> {
    const { request, principal } = exchange
    const target = COMPONENTS.exec(request.url ?? '')
    if (request.method !== 'POST' || target === null) {
      return err(maySomewhere(principal, 'read') ? refusal('not-found', ONLY_THIS) : forbidden())
    }
    const [name = '', ...others] = new URLSearchParams(target[1]).getAll('repository')
    const destination = await findFormTarget(this.#parts, exchange, repositoryNameFor(name))
    if (!destination.ok) return destination
    if (others.length > 0) return err(refusal('invalid', ONE_REPOSITORY))
    if (preconditionOf(request.headers) !== undefined) return err(notConditional())
    const sums = announcedSums(request.headers)
    if (!sums.ok) return sums
    const form = formOf(request)
    if (form === undefined) return err(refusal('invalid', NO_FORM))
    if (this.#forms >= FORMS_MAX) {
      return err(
        refusal('unavailable', `${FORMS_MAX} form uploads are already in progress. Try again.`),
      )
    }
    this.#forms += 1
    const from = clientAddressOf(exchange)
    const upload = new ComponentUpload(this.#parts, destination.value, principal, from)
    try {
      exchange.acceptBody()
      const body = new CheckedBody(bodyOf(request), sums.value)
      const read = await readForm(body, form, upload)
      if (!read.ok) return body.refusal === undefined ? read : err(body.refusal)
      return await upload.store()
    } finally {
      await upload.end()
      this.#forms -= 1
    }
  }
}

const ONLY_THIS =
  'Only these Nexus API endpoints are supported: ' +
  'POST /service/rest/v1/components?repository=<name>. ' +
  'GET or DELETE: .../components/<id>, .../assets/<id>. GET: .../components, ' +
  '.../assets, .../search, .../search/assets, .../search/assets/download, ' +
  '.../repositories, .../status.'

const ONE_REPOSITORY = 'The URL specifies several repositories. Specify only one.'

const NO_FORM = 'Send a form (multipart/form-data), as curl does with -F.'

/**
 * Passes the parts to `upload` as they arrive. After a refusal the rest of the body is discarded.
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
      const taken =
        typeof content === 'string' ? upload.field(name, content) : await upload.file(name, content)
      if (!taken.ok) return taken
    }
    return ok(undefined)
  } catch (cause) {
    return err(interrupted(cause))
  } finally {
    form.destroy()
  }
}

function formOf({ headers }: IncomingMessage): busboy.Busboy | undefined {
  try {
    return busboy({ headers, limits: LIMITS })
  } catch {
    return undefined
  }
}
