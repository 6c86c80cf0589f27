/** PostObject: an upload from a browser form, restricted by a policy that an application signed. */
import { utf8 } from '../../base/bytes.ts'
import { ok } from '../../base/result.ts'
import { checkPolicy, type Form, type FormFields, type SizeRange } from '../protocol/form.ts'
import { isMetadata } from '../protocol/metadata.ts'
import { Payload } from '../protocol/payload.ts'
import {
  isKeyTooLong,
  KEY_TOO_LONG,
  percentEncode,
  percentEncodePath,
  type Request,
} from '../protocol/request.ts'
import { SIGNATURE_PARAMETERS, UNSIGNED_PAYLOAD } from '../protocol/signature.ts'
import { OBJECT_TAGS_MAX, parseTags } from '../protocol/tags.ts'
import { parseXml } from '../protocol/xml.ts'
import { refuse, type S3Result } from '../refusal.ts'
import type { BlueprintStore } from '../store/blueprint-store.ts'
import type { ObjectDescription } from '../store/records.ts'
import type { Source } from '../store/source.ts'
import { addHeader, checkHeaders, type HeaderRules } from './amz-headers.ts'
import { type Reply, xmlReply } from './call.ts'
import { BODY_BYTES_MAX, parseDescription, storedHeaders } from './objects.ts'

const POST_OBJECT: HeaderRules = { name: 'PostObject', headers: ['x-amz-acl'] }

const FILE_NAME_VARIABLE = /\$\{filename\}/g

/** Pattern that splits an HTTP or HTTPS URL of printable ASCII into its page and its fragment. */
const REDIRECT_URL = /^(https?:\/\/[!"$-~]+)(#[!-~]*)?$/

/** Stores the form's file. `store` belongs to the blueprint that signed the form's policy. */
export async function postObject(
  request: Request,
  form: Form,
  store: BlueprintStore,
): Promise<S3Result<Reply>> {
  const { bucket } = request
  const key = (form.fields.get('key') ?? '').replace(FILE_NAME_VARIABLE, () => form.file.name)
  if (key === '') return refuse('InvalidArgument', 'The form needs a key field before the file.')
  if (isKeyTooLong(key)) return KEY_TOO_LONG
  const fields = new Map([...form.fields, ['key', key], ['bucket', bucket]])
  const sizes = checkPolicy(fields, store.partition.host.nowMs())
  if (!sizes.ok) return sizes
  const headers = toHeaders(fields)
  if (!headers.ok) return headers
  const description = parseFormDescription(fields, headers.value)
  if (!description.ok) return description
  const source = openSource(request, form, headers.value, sizes.value)
  if (!source.ok) return source
  const options = { ...description.value, precondition: () => ok(undefined) }
  const stored = await store.objects.put({ bucket, key }, source.value, options)
  return stored.ok ? replyTo(request, fields, key, storedHeaders(stored.value)) : stored
}

/** Converts form fields into the headers of an equivalent PutObject request. */
function toHeaders(fields: FormFields): S3Result<ReadonlyMap<string, string>> {
  const headers = new Map<string, string>()
  for (const [field, text] of fields) {
    const name = field === 'acl' ? 'x-amz-acl' : field
    const isHeader = isMetadata(name) || name === 'content-md5' || name.startsWith('x-amz-')
    if (!isHeader) continue
    const isSignatureField = SIGNATURE_PARAMETERS.some((each) => each.toLowerCase() === name)
    if (isSignatureField) continue
    const added = addHeader(headers, name, text)
    if (!added.ok) return added
  }
  const checked = checkHeaders(POST_OBJECT, headers)
  return checked.ok ? ok(headers) : checked
}

function parseFormDescription(
  fields: FormFields,
  headers: ReadonlyMap<string, string>,
): S3Result<ObjectDescription> {
  const description = parseDescription(headers)
  const tagging = fields.get('tagging')
  if (!description.ok || !tagging) return description
  const document = parseXml(utf8(tagging), 'Tagging')
  if (!document.ok) return document
  const tags = parseTags(document.value, OBJECT_TAGS_MAX)
  return tags.ok ? ok({ ...description.value, tags: tags.value }) : tags
}

/**
 * Wraps the form's file as a `Source`. A form does not declare its file size, so the request size
 * serves as an upper bound.
 */
function openSource(
  request: Request,
  { file }: Form,
  headers: ReadonlyMap<string, string>,
  sizes: SizeRange,
): S3Result<Source> {
  const requestBytes = Number(request.headers.get('content-length'))
  if (Number.isNaN(requestBytes)) {
    return refuse(
      'MissingContentLength',
      'The request needs a Content-Length header with the size of the form.',
    )
  }
  const bytesMax = Math.min(sizes.bytesMax, BODY_BYTES_MAX, requestBytes)
  const unsigned = { payloadHash: UNSIGNED_PAYLOAD }
  const payload = Payload.open(headers, unsigned, file.pieces(), { bytesMax, needsSize: false })
  if (!payload.ok) return payload
  return ok({
    sizeBytes: bytesMax,
    mayBeShorter: true,
    pieces: () => payload.value.pieces(),
    verify() {
      const digests = payload.value.verify()
      if (!digests.ok) return digests
      if (!file.isComplete())
        return refuse('IncompleteBody', 'The form ended before the file was complete.')
      if (digests.value.sizeBytes >= sizes.bytesMin) return digests
      return refuse('EntityTooSmall', `The policy requires at least ${sizes.bytesMin} bytes.`)
    },
  })
}

function replyTo(
  { bucket, path }: Request,
  fields: FormFields,
  key: string,
  stored: ReturnType<typeof storedHeaders>,
): S3Result<Reply> {
  const redirect = fields.get('success_action_redirect') ?? fields.get('redirect') ?? ''
  const [, page, fragment = ''] = REDIRECT_URL.exec(redirect) ?? []
  if (page !== undefined) {
    const query = `bucket=${bucket}&key=${percentEncode(key)}&etag=${percentEncode(stored.etag)}`
    const separator = page.includes('?') ? '&' : '?'
    const location = `${page}${separator}${query}${fragment}`
    return ok({ kind: 'see-other', headers: { ...stored, location } })
  }
  const location = `${path.replace(/\/$/, '')}/${percentEncodePath(key)}`
  const headers = { ...stored, location }
  const status = fields.get('success_action_status')
  if (status === '200') return ok({ kind: 'ok', headers })
  if (status !== '201') return ok({ kind: 'no-content', headers })
  const result = { Location: location, Bucket: bucket, Key: key, ETag: stored.etag }
  const reply = xmlReply('PostResponse', result, headers)
  return reply.ok ? ok({ ...reply.value, kind: 'created' }) : reply
}
