import { ok } from '../base/result.ts'
import { isKeyTooLong, KEY_TOO_LONG } from './protocol/request.ts'
import type { BlueprintStore } from './store/blueprint-store.ts'
import { list } from './store/listing.ts'
import type { OwnedBucket } from './store/public-names.ts'
import { isPublic, OBJECTS } from './store/records.ts'

type Position = OwnedBucket & {
  readonly prefix?: string | undefined
  readonly after?: string | undefined
}

/** Entries per page, chosen to fit into a dialog with some scrolling. */
const PAGE_SIZE = 100

/** Lists one page of a bucket for the console: folders, then objects, with navigation links. */
export async function browse(store: BlueprintStore, position: Position) {
  const { blueprint, bucket, prefix = '', after = '' } = position
  if (isKeyTooLong(prefix) || isKeyTooLong(after)) return KEY_TOO_LONG
  const query = { bucket, prefix, delimiter: '/', after, countMax: PAGE_SIZE }
  const listing = await list(store.partition, OBJECTS, query)
  if (!listing.ok) return listing
  const { rows, commonPrefixes, last } = listing.value
  const positionOf = (folder: string) => ({ blueprint, bucket, prefix: folder })
  const parentLength = prefix.lastIndexOf('/') + 1
  const folders = commonPrefixes.map((each) => ({
    name: each.slice(parentLength),
    opens: positionOf(each),
  }))
  const objects = rows.map(({ key, value }) => ({
    // Tools mark a folder with an empty object that has the folder's name. Show it as ".".
    name: key.slice(parentLength) || '.',
    sizeBytes: value.sizeBytes,
    contentType: value.metadata['content-type'],
    modifiedAt: new Date(value.modifiedMs).toISOString(),
    isPublic: isPublic(value),
  }))
  const parents = [...prefix.matchAll(/([^/]*)\//g)].map((match) => {
    const [nameWithSlash, name] = match
    const folder = prefix.slice(0, match.index + nameWithSlash.length)
    return { label: name || '/', opens: positionOf(folder) }
  })
  return ok({
    entries: [...folders, ...objects],
    breadcrumbs: [{ label: bucket, opens: positionOf('') }, ...parents],
    nextPage: last && { blueprint, bucket, prefix, after: last.key },
  })
}
