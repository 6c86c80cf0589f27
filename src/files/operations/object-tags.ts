import { ok } from '../../base/result.ts'
import { OBJECT_TAGS_MAX, parseTags, type Tags, tagFields } from '../protocol/tags.ts'
import { malformedXml } from '../protocol/xml.ts'
import type { S3Result } from '../refusal.ts'
import { type Call, NO_CONTENT, type Operation, readXml, xmlReply } from './call.ts'

export const getObjectTagging: Operation = async ({ request, store }) => {
  const record = await store.objects.head(request)
  return record.ok ? xmlReply('Tagging', tagFields(record.value.tags)) : record
}

export const putObjectTagging: Operation = async (call) => {
  const document = await readXml(call, 'Tagging')
  if (!document.ok) return document
  if (document.value === undefined) return malformedXml('it is empty')
  const tags = parseTags(document.value, OBJECT_TAGS_MAX)
  if (!tags.ok) return tags
  const stored = await setTags(call, tags.value)
  return stored.ok ? ok({ kind: 'ok' }) : stored
}

export const deleteObjectTagging: Operation = async (call) => {
  const deleted = await setTags(call, undefined)
  return deleted.ok ? NO_CONTENT : deleted
}

function setTags({ request, store }: Call, tags: Tags | undefined): Promise<S3Result> {
  return store.objects.update(request, (record) => ({ ...record, tags }))
}
