/** Put, get and delete operations for a bucket's CORS rules, lifecycle rules and tags. */
import { ok } from '../../base/result.ts'
import { corsFields, parseCors } from '../protocol/cors.ts'
import { lifecycleFields, parseLifecycle } from '../protocol/lifecycle.ts'
import { BUCKET_TAGS_MAX, parseTags, tagFields } from '../protocol/tags.ts'
import { malformedXml, type XmlElement, type XmlFields } from '../protocol/xml.ts'
import { type ErrorCode, refuse, type S3Result } from '../refusal.ts'
import type { BucketSettings } from '../store/records.ts'
import { NO_CONTENT, type Operation, readXml, xmlReply } from './call.ts'

type Setting<Name extends keyof BucketSettings> = {
  readonly name: Name
  /** Root element of the setting's XML document. */
  readonly root: string
  /** Error code for a GET when the bucket does not have the setting. */
  readonly missingCode: ErrorCode
  /** Reply kind for a successful PUT. */
  readonly putReply: 'ok' | 'no-content'
  parse(document: XmlElement): S3Result<BucketSettings[Name]>
  fields(value: NonNullable<BucketSettings[Name]>): XmlFields
}

export type SettingOperations = Readonly<Record<'put' | 'get' | 'delete', Operation>>

export const bucketCors = defineOperations({
  name: 'cors',
  root: 'CORSConfiguration',
  missingCode: 'NoSuchCORSConfiguration',
  putReply: 'ok',
  parse: parseCors,
  fields: corsFields,
})

export const bucketLifecycle = defineOperations({
  name: 'lifecycle',
  root: 'LifecycleConfiguration',
  missingCode: 'NoSuchLifecycleConfiguration',
  putReply: 'ok',
  parse: parseLifecycle,
  fields: lifecycleFields,
})

export const bucketTagging = defineOperations({
  name: 'tags',
  root: 'Tagging',
  missingCode: 'NoSuchTagSet',
  putReply: 'no-content',
  parse: (document) => parseTags(document, BUCKET_TAGS_MAX),
  fields: tagFields,
})

function defineOperations<Name extends keyof BucketSettings>(
  setting: Setting<Name>,
): SettingOperations {
  const { name, root } = setting
  return {
    async put(call) {
      const document = await readXml(call, root)
      if (!document.ok) return document
      const parsed = document.value ? setting.parse(document.value) : malformedXml('it is empty')
      if (!parsed.ok) return parsed
      const stored = await call.store.buckets.set(call.request.bucket, name, parsed.value)
      return stored.ok ? ok({ kind: setting.putReply }) : stored
    },

    async get({ request, store }) {
      const settings = await store.buckets.settings(request.bucket)
      if (!settings.ok) return settings
      const value = settings.value[name]
      if (value) return xmlReply(root, setting.fields(value))
      return refuse(setting.missingCode, `The bucket ${request.bucket} has no ${root}.`)
    },

    async delete({ request, store }) {
      const deleted = await store.buckets.set(request.bucket, name, undefined)
      return deleted.ok ? NO_CONTENT : deleted
    },
  }
}
