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
import { type AdminCall, type AdminMethod, defineAdminMethod } from '../../slice/index.ts'
import { CHECKSUM_ALGORITHMS } from '../model/checksum.ts'
import { isStoredAsNamed, parseLayout } from '../model/layout.ts'
import { checkPath } from '../model/path.ts'
import { invalid, type Refusal, refusal } from '../model/refusal.ts'
import { findWritable } from '../policy/access/writable.ts'
import type { Repositories } from '../repositories/repository.ts'
import { CombinedWrites } from '../store/combined-writes.ts'
import type { ArtifactStore } from '../store/store.ts'
import { CheckedBody, parseAnnouncedSums } from '../write/deploy/announced-sums.ts'
import type { Deployer } from '../write/deploy/deployer.ts'
import { parseHistoryHeaders } from '../write/deploy/history-headers.ts'
import { readBody } from '../write/deploy/request-body.ts'
import type { Stored } from '../write/deploy/upload.ts'
import { clientActor } from '../write/entry-points.ts'
import type { Outbox } from '../write/outbox.ts'

export type FileBatchParts = {
  readonly store: ArtifactStore
  readonly deployer: Deployer
  readonly outbox: Outbox
  readonly repositories: Repositories
  readonly sleep: (ms: number) => Promise<void>
}

type ReceivedFile = { readonly file: BatchedFile; readonly bytes: Uint8Array }

/**
 * Maximum number of concurrent batches, to bound their total memory. One import sends at most four
 * full batches at a time.
 */
const BATCHES_MAX = 8

/**
 * Size limit of the batch's JSON head. It allows the longest path and all headers for each file.
 */
const HEAD_BYTES_MAX = BATCH_FILES_MAX * 4 * 1_024

/**
 * Headers that a batch supports. A file with any other header, such as a precondition, needs its
 * own PUT.
 */
const SUPPORTED_HEADERS: ReadonlySet<string> = new Set([
  ...Object.values(HISTORY_HEADERS),
  ...CHECKSUM_ALGORITHMS.map((algorithm) => `x-checksum-${algorithm}`),
])

export function fileBatchMethod(parts: () => FileBatchParts): AdminMethod {
  let activeBatches = 0
  return defineAdminMethod(importFiles, async (_, call) => {
    if (activeBatches >= BATCHES_MAX) {
      return err(
        refusal('unavailable', `${BATCHES_MAX} batch imports are already in progress. Try again.`),
      )
    }
    activeBatches += 1
    try {
      const received = await receive(call)
      if (!received.ok) return received
      return ok({ outcomes: await deployAll(parts(), call, received.value) })
    } finally {
      activeBatches -= 1
    }
  })
}

const INVALID_HEAD = 'The request body must begin with a line of JSON that lists its files.'

async function receive({ body }: AdminCall): Promise<Result<ReceivedFile[], Refusal>> {
  if (body === undefined) return invalid(INVALID_HEAD)
  const frame = new Frame(body())
  const line = await frame.head(HEAD_BYTES_MAX).catch(() => undefined)
  if (!line?.ok) return invalid(INVALID_HEAD)
  const head = BatchHead.safeParse(line.value).data
  if (head === undefined) return invalid(INVALID_HEAD)
  const received: ReceivedFile[] = []
  for (const file of head.files) {
    const bytes = await readBody(frame.file(file.sizeBytes), file.sizeBytes)
    if (!bytes.ok) return invalid('The request body is truncated. Nothing was stored.')
    received.push({ file, bytes: bytes.value })
  }
  await frame.close()
  return ok(received)
}

async function deployAll(parts: FileBatchParts, call: AdminCall, files: readonly ReceivedFile[]) {
  const { store, outbox, sleep } = parts
  const writer = new CombinedWrites(store, () => sleep(0))
  const outcomes = await Promise.all(files.map((each) => deploy(parts, writer, call, each)))
  await outbox.confirm()
  return outcomes
}

/**
 * Deploys one file of a batch, or skips it. Accepts only files that can safely be deployed twice,
 * so that a batch can be retried.
 */
async function deploy(
  { deployer, repositories }: FileBatchParts,
  writer: CombinedWrites,
  { principal, from }: AdminCall,
  { file: { repository, path, sizeBytes, headers }, bytes }: ReceivedFile,
): Promise<Stored['outcome'] | 'skipped'> {
  if (!checkPath(path).ok) return 'skipped'
  if (!Object.keys(headers).every((name) => SUPPORTED_HEADERS.has(name))) return 'skipped'
  const layout = parseLayout(path)
  if (layout.kind !== 'artifact' || !isStoredAsNamed(layout)) return 'skipped'
  const hosted = findWritable(repositories, principal, repository, 'deploy')
  if (!hosted.ok) return 'skipped'
  const sums = parseAnnouncedSums(headers)
  const history = parseHistoryHeaders(headers, principal)
  if (!sums.ok || !history.ok) return 'skipped'
  const upload = await deployer.begin({
    repository: hosted.value,
    path,
    sizeBytes,
    actor: clientActor('deploy', principal, from),
    writer,
    history: history.value,
  })
  if (!upload.ok) return 'skipped'
  const stored = await upload.value.receive(new CheckedBody(streamOf([bytes]), sums.value))
  return stored.ok ? stored.value.outcome : 'skipped'
}
