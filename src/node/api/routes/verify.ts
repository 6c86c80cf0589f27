import { getUnreadable, getVerification, startVerification } from '../../../api-types/verify.ts'
import type { Unavailable } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import type { MemberCheck, RecordKey, Unreadable, Verifier } from '../../../cluster/verify/index.ts'
import { unanswered } from '../api-refusal.ts'
import { type Route, route } from '../route.ts'

/** Where the repository keeps its files: by `<repository>/<directory>`, then by their paths. */
const FILE_SPACE = 'artifacts'

/** Before the path in the key of a small file's bytes. Other keys with a colon are no files. */
const BODY = 'body:'

const NEXT = 'Upgrade and start all nodes: see aether cluster status.'

export function verifyRoutes(verifier: Verifier): Route[] {
  const answer = (nodes: Result<readonly MemberCheck[], Unavailable>) =>
    nodes.ok ? ok({ nodes: nodes.value }) : err(unanswered(nodes.error, NEXT))
  return [
    route(startVerification, async () => answer(await verifier.start())),

    route(getVerification, async () => answer(await verifier.progress())),

    route(getUnreadable, async ({ query }) => {
      const found = await verifier.unreadable([FILE_SPACE], query.recount === true)
      return found.ok ? ok(named(found.value)) : err(unanswered(found.error, NEXT))
    }),
  ]
}

function named({ blobs, holders, records, isComplete }: Unreadable) {
  const files = new Set<string>()
  const unnamed = new Set(blobs)
  for (const holder of holders) {
    // A small file's bytes may quote the digest of another file.
    if (holder.sortKey.includes(':')) continue
    files.add(pathOf(holder, holder.sortKey))
    unnamed.delete(holder.blob)
  }
  const others = new Set([...unnamed].map((digest) => `blob ${digest}`))
  for (const key of records) {
    const { space, partitionKey, sortKey } = key
    const path = sortKey.startsWith(BODY) ? sortKey.slice(BODY.length) : sortKey
    if (space === FILE_SPACE && !path.includes(':')) files.add(pathOf(key, path))
    else others.add(`record ${space} ${partitionKey} ${sortKey}`)
  }
  return { files: [...files].sort(), others: [...others].sort(), isComplete }
}

function pathOf({ partitionKey }: RecordKey, path: string): string {
  return `${partitionKey.split('/', 1)[0]}/${path}`
}
