/** Builds the unified diff of the changed sources. The server only supplies their text. */
import { createTwoFilesPatch, FILE_HEADERS_ONLY } from 'diff'
import type { Comparison } from '../../../api-types/compare.ts'
import {
  type ArchiveLocation,
  type EntryText,
  getArchiveEntry,
} from '../../../api-types/sources.ts'
import { ok, type Result } from '../../../base/result.ts'
import { callRepository } from '../../../client/api.ts'
import type { Failure } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { type Archive, readEntryText } from '../../../maven/index.ts'
import { TaskProgress } from '../../output/task-progress.ts'
import type { Session } from '../../session/session.ts'

/** The time of a diff grows with the square of the changed lines. This many take some seconds. */
const CHANGED_LINES_MAX = 10_000

const OPTIONS = { context: 3, maxEditLength: CHANGED_LINES_MAX, headerOptions: FILE_HEADERS_ONLY }

const EMPTY = ok<EntryText>({ kind: 'text', text: '' })

export async function buildPatch(
  { sources }: Comparison,
  local: Archive | undefined,
  session: Session,
): Promise<Result<string | undefined, Failure>> {
  if (sources === undefined) return ok(undefined)
  const read = async (archive: ArchiveLocation | undefined, entry: string) => {
    if (archive) return callRepository(session.server, getArchiveEntry, { ...archive, entry })
    const found = local?.entries.get(entry)
    return local && found ? ok(await readEntryText(local.zip, found)) : EMPTY
  }
  using progress = new TaskProgress(session)
  const patches: string[] = []
  for (const [done, { path, kind }] of sources.files.entries()) {
    progress.show({ message: 'reading sources', done, total: sources.files.length })
    const old = kind === 'added' ? EMPTY : await read(sources.from, path)
    if (!old.ok) return old
    const now = kind === 'removed' ? EMPTY : await read(sources.to, path)
    if (!now.ok) return now
    const oldName = kind === 'added' ? '/dev/null' : `a/${path}`
    const newName = kind === 'removed' ? '/dev/null' : `b/${path}`
    const patch =
      old.value.kind === 'text' && now.value.kind === 'text'
        ? createTwoFilesPatch(
            oldName,
            newName,
            old.value.text,
            now.value.text,
            undefined,
            undefined,
            OPTIONS,
          )
        : undefined
    patches.push(patch ?? `Files ${oldName} and ${newName} differ\n`)
  }
  return ok(patches.join('').split('\n').map(plain).join('\n'))
}
