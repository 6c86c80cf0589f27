import { getUnreadable, getVerification, startVerification } from '../../../api-types/verify.ts'
import type { Unavailable } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { FILE_SPACE } from '../../../base/stored-names.ts'
import type { MemberCheck, Unreadable, Verifier } from '../../../cluster/verify/index.ts'
import { fileOfRecord, recordName } from '../../backup/record-name.ts'
import { clusterFailure } from '../api-refusal.ts'
import { type Route, route } from '../route.ts'

const UPGRADE_ALL_NODES = 'Upgrade and start all nodes: see aether cluster status.'

export function verifyRoutes(verifier: Verifier): Route[] {
  const respond = (nodes: Result<readonly MemberCheck[], Unavailable>) =>
    nodes.ok ? ok({ nodes: nodes.value }) : err(clusterFailure(nodes.error, UPGRADE_ALL_NODES))
  return [
    route(startVerification, async () => respond(await verifier.start())),

    route(getVerification, async () => respond(await verifier.progress())),

    route(getUnreadable, async ({ query }) => {
      const found = await verifier.unreadable([FILE_SPACE], query.recount === true)
      return found.ok
        ? ok(describeUnreadable(found.value))
        : err(clusterFailure(found.error, UPGRADE_ALL_NODES))
    }),
  ]
}

function describeUnreadable({ blobs, holders, records, isComplete }: Unreadable) {
  const files = new Set<string>()
  const blobsWithoutFile = new Set(blobs)
  for (const holder of holders) {
    // Skip keys that are not file records: the body of a small file may contain a blob's digest.
    if (holder.sortKey.includes(':')) continue
    files.add(recordName(holder))
    blobsWithoutFile.delete(holder.blob)
  }
  const others = new Set([...blobsWithoutFile].map((digest) => `blob ${digest}`))
  for (const key of records) {
    const names = fileOfRecord(key) === undefined ? others : files
    names.add(recordName(key))
  }
  return { files: [...files].sort(), others: [...others].sort(), isComplete }
}
