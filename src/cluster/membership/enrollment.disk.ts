/**
 * The enrollment file, which `aether cluster init` or `join` writes to tell a new node whether to
 * create or join a cluster. It is lost together with the disk, so the same settings never create a
 * second cluster.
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

/** Reports whether the data directory belongs to a cluster or has an enrollment file. */
export async function isEnrolled(disk: Disk, dataDirectory: string): Promise<boolean> {
  // An interrupted recovery counts as enrolled. The start reports it with a specific error.
  if (await disk.exists(`${dataDirectory}/consensus.new`)) return true
  return (
    (await hasConsensusFile(disk, dataDirectory, 'identity')) ||
    hasConsensusFile(disk, dataDirectory, 'enrollment')
  )
}

/** Reads the enrollment file, if there is one. Rejects with `data-damaged`. */
export async function readEnrollment(
  disk: Disk,
  dataDirectory: string,
): Promise<Enrollment | undefined> {
  if (!(await hasConsensusFile(disk, dataDirectory, 'enrollment'))) return undefined
  const { content } = await openEnrollmentFile(disk, dataDirectory)
  return content && (JSON.parse(text(content)) as Enrollment)
}

/**
 * Durably writes the enrollment file into the existing `dataDirectory`. Rejects with an
 * AetherError.
 */
export async function enroll(
  disk: Disk,
  dataDirectory: string,
  enrollment: Enrollment,
): Promise<void> {
  await disk.makeDirectory(`${dataDirectory}/consensus`)
  await disk.syncDirectory(dataDirectory)
  const { file } = await openEnrollmentFile(disk, dataDirectory)
  const saved = await file.save(utf8(JSON.stringify(enrollment)))
  if (saved.ok) return
  throw new AetherError(
    'no-space',
    `the disk of ${dataDirectory} is full`,
    'Free up disk space and run the command again.',
  )
}

export function notEnrolled(dataDirectory: string): AetherError {
  const nextSteps = [
    'If this node had data, mount its disk. Otherwise:',
    '  to join the existing cluster:  aether cluster join <invitation>',
    '    (to get an invitation, run aether cluster invite on a member)',
    '  to start a new, empty cluster: aether cluster init',
  ]
  const message = `the data directory ${dataDirectory} belongs to no cluster`
  return new AetherError('not-enrolled', message, nextSteps.join('\n'))
}

async function hasConsensusFile(disk: Disk, dataDirectory: string, name: string): Promise<boolean> {
  return (
    (await disk.exists(`${dataDirectory}/consensus`)) &&
    disk.exists(`${dataDirectory}/consensus/${name}`)
  )
}

function openEnrollmentFile(disk: Disk, dataDirectory: string) {
  const path = `${dataDirectory}/consensus/enrollment`
  return SnapshotFile.open({ disk, path, failStop: new FailStop(), admit: async () => true })
}
