/** The admin method with which `aether import` deploys many small files in one request. */
import {
  BATCH_FILES_MAX,
  type BatchedFile,
  BatchHead,
  HISTORY_HEADERS,
  importFiles,
} from '../../api-types/import.ts'
import { streamOf } from '../../base/bytes.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { Frame } from '../../bundle-format/index.ts'
import {
  type AdminCall,
  type AdminMethod,
  type AuditEvent,
  type AuditRecorder,
  defineAdminMethod,
} from '../../slice/index.ts'
import { CHECKSUM_ALGORITHMS } from '../model/checksum.ts'
import { isStoredAsNamed, parseLayout } from '../model/layout.ts'
import { checkPath } from '../model/path.ts'
import { invalid, type Refusal, refusal } from '../model/refusal.ts'
import { checkDeploy, findWritable } from '../policy/access/writable.ts'
import type { Repositories } from '../repositories/repository.ts'
import { CombinedWrites } from '../store/combined-writes.ts'
import { announcedSums, CheckedBody } from '../write/deploy/announced-sums.ts'
import { Deployer } from '../write/deploy/deployer.ts'
import { announcedHistory } from '../write/deploy/history-headers.ts'
import { readBody } from '../write/deploy/request-body.ts'
import type { DeployerParts, Stored } from '../write/deploy/upload.ts'

export type FileBatchParts = {
  readonly deploying: DeployerParts & { readonly audit: AuditRecorder }
  readonly repositories: Repositories
  readonly keepsHistory: () => Promise<boolean>
  readonly sleep: (ms: number) => Promise<void>
}

type Received = { readonly file: BatchedFile; readonly bytes: Uint8Array }

/** An import has four full batches under way at most. This bounds the memory of all together. */
const BATCHES_MAX = 8

/** Room for the longest path and all headers of each file. */
const HEAD_BYTES_MAX = BATCH_FILES_MAX * 4 * 1_024

/** A file with another header, such as a condition, needs its own PUT. */
const OBEYED_HEADERS: ReadonlySet<string> = new Set([
  ...Object.values(HISTORY_HEADERS),
  ...CHECKSUM_ALGORITHMS.map((algorithm) => `x-checksum-${algorithm}`),
])

export function fileBatchMethod(parts: () => FileBatchParts): AdminMethod {
  let batches = 0
  return defineAdminMethod(importFiles, async (_, call) => {
    if (batches >= BATCHES_MAX) {
      return err(refusal('unavailable', `${BATCHES_MAX} batches are under way already. Try again.`))
    }
    batches += 1
    try {
      const received = await receive(call)
      return received.ok
        ? ok({ outcomes: await deployAll(parts(), call, received.value) })
        : received
    } finally {
      batches -= 1
    }
  })
}

async function receive({ body }: AdminCall): Promise<Result<Received[], Refusal>> {
  const frame = body && new Frame(body())
  const line = await frame?.head(HEAD_BYTES_MAX).catch(() => undefined)
  const head = line?.ok ? BatchHead.safeParse(line.value).data : undefined
  if (frame === undefined || head === undefined) {
    return invalid('The body begins with a line of JSON that lists its files.')
  }
  const received: Received[] = []
  for (const file of head.files) {
    const bytes = await readBody(frame.file(file.sizeBytes), file.sizeBytes)
    if (!bytes.ok) return invalid('The body ends before its last file. Nothing was stored.')
    received.push({ file, bytes: bytes.value })
  }
  await frame.close()
  return ok(received)
}

async function deployAll(parts: FileBatchParts, call: AdminCall, files: readonly Received[]) {
  const { deploying, repositories, keepsHistory, sleep } = parts
  if (!(await keepsHistory())) return files.map(() => 'skipped' as const)
  const { store, audit } = deploying
  const events: AuditEvent[] = []
  const deployer = new Deployer({
    ...deploying,
    writes: new CombinedWrites(store, () => sleep(0)),
    audit: { enqueue: (event) => events.push(event) },
  })
  const outcomes = await Promise.all(
    files.map((each) => deploy(deployer, repositories, call, each)),
  )
  // Wait for the audit log, which would otherwise fall behind an import and drop entries.
  const last = events.pop()
  for (const event of events) audit.enqueue(event)
  if (last !== undefined) await audit.record(last)
  return outcomes
}

/** Takes only files for which a repeated batch changes nothing. */
async function deploy(
  deployer: Deployer,
  repositories: Repositories,
  { principal, from = '' }: AdminCall,
  { file: { repository, path, sizeBytes, headers }, bytes }: Received,
): Promise<Stored['outcome'] | 'skipped'> {
  if (!checkPath(path).ok) return 'skipped'
  if (!Object.keys(headers).every((name) => OBEYED_HEADERS.has(name))) return 'skipped'
  const layout = parseLayout(path)
  if (layout.kind !== 'artifact' || !isStoredAsNamed(layout)) return 'skipped'
  const hosted = findWritable(repositories, principal, repository, 'deploy')
  if (!hosted.ok || checkDeploy(principal, hosted.value, path) !== undefined) return 'skipped'
  const [sums, history] = [announcedSums(headers), announcedHistory(headers, principal)]
  if (!sums.ok || !history.ok) return 'skipped'
  const upload = await deployer.begin({
    repository: hosted.value,
    path,
    sizeBytes,
    publisher: principal.name,
    from,
    history: history.value,
  })
  if (!upload.ok) return 'skipped'
  const stored = await upload.value.receive(new CheckedBody(streamOf([bytes]), sums.value))
  return stored.ok ? stored.value.outcome : 'skipped'
}
