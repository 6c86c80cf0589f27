import { getUnreadable, getVerification, startVerification } from '../../../api-types/verify.ts'
import type { Unavailable } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import type { MemberCheck, Unreadable, Verifier } from '../../../cluster/verify/index.ts'
import { FILE_SPACE, fileOfRecord, recordName } from '../../backup/record-name.ts'
import { unanswered } from '../api-refusal.ts'
import { type Route, route } from '../route.ts'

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
    files.add(recordName(holder))
    unnamed.delete(holder.blob)
  }
  const others = new Set([...unnamed].map((digest) => `blob ${digest}`))
  for (const key of records) {
    const names = fileOfRecord(key) === undefined ? others : files
    names.add(recordName(key))
  }
  return { files: [...files].sort(), others: [...others].sort(), isComplete }
}
