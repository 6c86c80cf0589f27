/** Object tags and bucket tags. */
import { ok } from '../../base/result.ts'
import { refuse, type S3Result } from '../refusal.ts'
import { type Headers, percentDecode, splitOnce } from './request.ts'
import { childrenOf, childText, malformedXml, type XmlElement, type XmlFields } from './xml.ts'

/** Key-value pairs, sorted by key. */
export type Tags = readonly (readonly [key: string, value: string])[]

/** Limits on tag counts and lengths, as in S3. */
export const OBJECT_TAGS_MAX = 10
export const BUCKET_TAGS_MAX = 50
const KEY_LENGTH_MAX = 128
const VALUE_LENGTH_MAX = 256

/**
 * Parses `x-amz-tagging`, which is formatted like a query string. Returns undefined for no tags.
 */
export function parseTagHeader(headers: Headers): S3Result<Tags | undefined> {
  const tags: [string, string][] = []
  for (const pair of headers.get('x-amz-tagging')?.split('&') ?? []) {
    if (pair === '') continue
    const [key, value] = splitOnce(pair.replaceAll('+', ' '), '=').map(percentDecode)
    const isPrintableAscii = /^[ -~]*$/.test(pair)
    if (key === undefined || value === undefined || !isPrintableAscii) {
      return refuse('InvalidArgument', 'x-amz-tagging must be percent-encoded: a=1&b=2.')
    }
    tags.push([key, value])
  }
  return checkTags(tags, OBJECT_TAGS_MAX)
}

/** Parses a `<Tagging>` document. Returns undefined for no tags. */
export function parseTags(document: XmlElement, countMax: number): S3Result<Tags | undefined> {
  const [set] = childrenOf(document, 'TagSet')
  if (set === undefined) return malformedXml('<TagSet> is missing')
  const tags = childrenOf(set, 'Tag').map((tag) => {
    return [childText(tag, 'Key') ?? '', childText(tag, 'Value') ?? ''] as const
  })
  return checkTags(tags, countMax)
}

export function tagFields(tags: Tags = []): XmlFields {
  return { TagSet: { Tag: tags.map(([Key, Value]) => ({ Key, Value })) } }
}

function checkTags(tags: Tags, countMax: number): S3Result<Tags | undefined> {
  if (tags.length === 0) return ok(undefined)
  if (tags.length > countMax) return refuse('InvalidTag', `At most ${countMax} tags are allowed.`)
  if (new Map(tags).size < tags.length) return refuse('InvalidTag', 'Two tags have the same key.')
  const isValid = tags.every(([key, value]) => {
    return key !== '' && key.length <= KEY_LENGTH_MAX && value.length <= VALUE_LENGTH_MAX
  })
  if (isValid) return ok(tags.toSorted(byKey))
  const detail = `A tag key must have 1 to ${KEY_LENGTH_MAX} characters, and a tag value at most ${VALUE_LENGTH_MAX}.`
  return refuse('InvalidTag', detail)
}

function byKey([a]: Tags[number], [b]: Tags[number]): number {
  return a < b ? -1 : 1
}
