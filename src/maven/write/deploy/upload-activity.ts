/**
 * Shows a slow upload to the replacements that wait on any node; see `replacement-wait.ts`. It
 * stamps the newest file of its release, so a crash leaves nothing to clean up.
 */
import type { ArtifactPath, OtherPath } from '../../model/layout.ts'
import { newestTimeMs } from '../../model/metadata/metadata.ts'
import { possibleReleaseOf } from '../../model/release-layout.ts'
import { isStage } from '../../repositories/repository.ts'
import type { FileRecord } from '../../store/record.ts'
import { readRelease } from '../../store/stored-release.ts'
import type { VersionSources } from '../../store/whole-versions.ts'
import { leftoversUntilMsOf, QUIET_MS } from './replacement-wait.ts'
import type { UploadOf } from './upload.ts'

/** Interval between stamps, a few of which may fail. A shorter upload reads and writes nothing. */
const STAMP_MS = QUIET_MS / 5

type Request = UploadOf<ArtifactPath | OtherPath>

/** Returns the body, which stamps the release while its bytes arrive. It never waits for a stamp. */
export function withActivity(
  parts: VersionSources,
  request: Request,
  replaces: FileRecord | undefined,
  body: AsyncIterable<Uint8Array>,
): AsyncIterable<Uint8Array> {
  if (isStage(request.repository) || possibleReleaseOf(request.layout) === undefined) return body
  const { store } = parts
  const startMs = store.nowMs()
  let stampedMs = store.wallMs()
  let isStamping = false
  const pieces = body[Symbol.asyncIterator]()
  const iterator: AsyncIterator<Uint8Array> = {
    async next() {
      const piece = await pieces.next()
      if (piece.done || isStamping || Math.abs(store.wallMs() - stampedMs) < STAMP_MS) return piece
      stampedMs = store.wallMs()
      isStamping = true
      const onEnd = () => {
        isStamping = false
      }
      stamp(parts, request, replaces, startMs).then(onEnd, onEnd)
      return piece
    },
    return: async () => (await pieces.return?.()) ?? { done: true, value: undefined },
  }
  return { [Symbol.asyncIterator]: () => iterator }
}

/**
 * Stamps the release, unless the upload belongs to a repeated deploy that has stored nothing yet.
 * Maven 3.9 uploads in parallel, and would otherwise keep its own replacements waiting.
 */
async function stamp(
  parts: VersionSources,
  { repository, layout }: Request,
  replaces: FileRecord | undefined,
  startMs: number,
): Promise<void> {
  const release = await readRelease(parts, repository.name, layout)
  const files = (release.ok && release.value?.files) || []
  const newestMs = newestTimeMs(files)
  const newest = files.find(({ timeMs }) => timeMs === newestMs)
  if (newest === undefined || startMs - newestMs >= QUIET_MS) return
  if (replaces !== undefined && replaces.timeMs > leftoversUntilMsOf(files)) return
  const { store } = parts
  await store.changeFile(newest.place, (record) => ({ ...record, activeMs: store.nowMs() }))
}
