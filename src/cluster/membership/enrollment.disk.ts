/**
 * The file with which `aether cluster init` or `join` tells a new data directory how to begin. It is
 * lost with the disk, so the same settings never found a second cluster.
 */
import { text, utf8 } from '../../base/bytes.ts'
import { AetherError } from '../../base/fault.ts'
import type { NodeId } from '../../base/ids.ts'
import { type Disk, FailStop } from '../../storage/index.ts'
import { SnapshotFile } from '../../storage/snapshot.disk.ts'

export type Enrollment =
  | { readonly kind: 'found' }
  /** `contacts` are the members at the time of the invitation, with their addresses. */
  | { readonly kind: 'join'; readonly contacts: readonly (readonly [NodeId, string])[] }

/** Checks whether the data directory belongs to a cluster, or has been told how to begin. */
export async function isEnrolled(disk: Disk, data: string): Promise<boolean> {
  // An interrupted recovery, about which the start has its own message.
  if (await disk.exists(`${data}/consensus.new`)) return true
  return (await has(disk, data, 'identity')) || has(disk, data, 'enrollment')
}

/** Rejects with `data-damaged`. */
export async function readEnrollment(disk: Disk, data: string): Promise<Enrollment | undefined> {
  if (!(await has(disk, data, 'enrollment'))) return undefined
  const { content } = await open(disk, data)
  return content && (JSON.parse(text(content)) as Enrollment)
}

/** Writes the file durably into `data`, which exists. Rejects with an AetherError. */
export async function enroll(disk: Disk, data: string, enrollment: Enrollment): Promise<void> {
  await disk.makeDirectory(`${data}/consensus`)
  await disk.syncDirectory(data)
  const { file } = await open(disk, data)
  if ((await file.save(utf8(JSON.stringify(enrollment)))).ok) return
  throw new AetherError(
    'no-space',
    `the disk of ${data} is full`,
    'Free up disk space and run the command again.',
  )
}

export function notEnrolled(data: string): AetherError {
  const next = [
    'If this node had data, mount its disk. Otherwise:',
    '  to join the existing cluster:  aether cluster join <invitation>',
    '    (to get an invitation, run aether cluster invite on a member)',
    '  to start a new, empty cluster: aether cluster init',
  ]
  const message = `the data directory ${data} belongs to no cluster`
  return new AetherError('not-enrolled', message, next.join('\n'))
}

async function has(disk: Disk, data: string, name: string): Promise<boolean> {
  return (await disk.exists(`${data}/consensus`)) && disk.exists(`${data}/consensus/${name}`)
}

function open(disk: Disk, data: string) {
  const path = `${data}/consensus/enrollment`
  return SnapshotFile.open({ disk, path, failStop: new FailStop(), admit: async () => true })
}
