/** Writes the records for the uploaded files of one version. */

import type { MapOperation } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { hasMetConflict, retryOnConflict } from '../../../base/retry-on-conflict.ts'
import { FILE_CONTENDED, type Refusal } from '../../model/refusal.ts'
import { isStage } from '../../repositories/repository.ts'
import { recordKeyOf } from '../../store/partition-key.ts'
import { ADMITTED_OPERATIONS_MAX, type AdmittedWrite } from '../admission.ts'
import type { FilePlan, PendingFile, PlanAttempt } from './pending-file.ts'
import { ReplacementWait } from './replacement-wait.ts'
import type { DeployerParts, Stored } from './upload.ts'

type Planned = Extract<FilePlan, { kind: 'write' }> & { readonly pending: PendingFile }

/**
 * Admits the files together, and retries if the records that were read have changed. All files are
 * written under the partition key of the first file. About twenty files fit into one write, and
 * further writes keep the order of the files. The content of files that are not stored is released.
 */
export async function commitFiles(
  parts: DeployerParts,
  files: readonly PendingFile[],
): Promise<Result<readonly Stored[], Refusal>> {
  const [first] = files
  if (first === undefined) return ok([])
  const { actor, repository, layout, writer } = first.request
  const results = new Map<PendingFile, Stored>()
  const wait = new ReplacementWait(parts, first.request)
  let undecided: Refusal | undefined
  const admitted = await retryOnConflict(FILE_CONTENDED, async (conflicts) => {
    const remaining = files.filter((file) => !results.has(file))
    const isFirstAttempt = conflicts === 0
    const planned = await planAll(remaining, { isFirstAttempt, wait }, results)
    if (!planned.ok) return planned
    if (planned.value === 'build-taken') return 'conflict'
    for (const each of planned.value) noteUpload(parts, each)
    const writes = batchesOf(planned.value).map((batch) =>
      writeOf(layout.artifactDirectory, batch, results),
    )
    const written = await parts.admission.admit({ actor, repository, writes, writer })
    if (written.ok) return written.value === 'conflict' ? 'conflict' : written
    if (!hasMetConflict(written.error)) return written
    undecided = written.error
    for (const file of files.filter((each) => !results.has(each))) {
      if (!(await file.renewReference())) return written
    }
    return 'conflict'
  })
  for (const file of files) await file.releaseUnlessRecorded()
  if (!admitted.ok) {
    // Only another file at the path explains an undecided write.
    const hasLost = admitted.error.kind === 'exists' || admitted.error.kind === 'precondition'
    return undecided === undefined || hasLost ? admitted : err(undecided)
  }
  return ok(files.flatMap((file) => results.get(file) ?? []))
}

/** Notes a file that its publisher may take back. */
function noteUpload({ recentFiles }: DeployerParts, { pending, file }: Planned): void {
  const { actor, repository, history } = pending.request
  if (actor.entryPoint !== 'deploy' || history || isStage(repository)) return
  recentFiles.noteUpload(recordKeyOf(repository.name, file.layout), file.record)
}

/** Plans the write of each file. Files that need no write are added to `results`. */
async function planAll(
  files: readonly PendingFile[],
  attempt: PlanAttempt,
  results: Map<PendingFile, Stored>,
): Promise<Result<readonly Planned[] | 'build-taken', Refusal>> {
  const planned: Planned[] = []
  for (const pending of files) {
    // Files with a literal SNAPSHOT name join the build of the first file.
    const firstLayout = planned[0]?.file.layout
    const build = firstLayout?.kind === 'artifact' ? firstLayout.fileVersion : undefined
    const plan = await pending.plan(attempt, build)
    if (!plan.ok) return plan
    if (plan.value.kind === 'build-taken') return ok('build-taken')
    if (plan.value.kind === 'unchanged') results.set(pending, plan.value.stored)
    else planned.push({ ...plan.value, pending })
  }
  return ok(planned)
}

function batchesOf(planned: readonly Planned[]): readonly (readonly Planned[])[] {
  const batches: Planned[][] = []
  for (const file of planned) {
    const last = batches.at(-1)
    const fitsLast =
      last !== undefined && operationsOf([...last, file]).length <= ADMITTED_OPERATIONS_MAX
    if (fitsLast) last.push(file)
    else batches.push([file])
  }
  return batches
}

/**
 * Returns the batch's operations without duplicate keys. Duplicates arise because each file that
 * replaces a release file checks the same completeness mark.
 */
function operationsOf(batch: readonly Planned[]): readonly MapOperation[] {
  const all = batch.flatMap(({ operations }) => operations)
  const firstIndexOf = (key: string) => all.findIndex(({ sortKey }) => sortKey === key)
  return all.filter(({ sortKey }, at) => firstIndexOf(sortKey) === at)
}

function writeOf(
  artifactDirectory: string,
  batch: readonly Planned[],
  results: Map<PendingFile, Stored>,
): AdmittedWrite {
  return {
    artifactDirectory,
    files: batch.map(({ file }) => file),
    operations: async () => ok(operationsOf(batch)),
    onRecorded(outcome) {
      for (const { pending, stored } of batch) {
        pending.keepsBlob = true
        if (outcome === 'written') results.set(pending, stored)
      }
    },
  }
}
