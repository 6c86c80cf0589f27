/** Settles and reports what a fetched list adds to a site's next bundle. */
import { listUnsent, PROJECT_LINES_MAX, resendFiles } from '../../../api-types/mirror.ts'
import { showBytes } from '../../../base/quantity.ts'
import { ok, type Result } from '../../../base/result.ts'
import { showCount } from '../../../base/text.ts'
import { callRepository } from '../../../client/api.ts'
import type { Failure } from '../../../client/failure.ts'
import {
  artifactPath,
  formatEntry,
  METADATA_FILE,
  type TransferList,
} from '../../../maven/index.ts'
import { contentsOf, sizeOf } from '../../../mirror/contents.ts'
import { table } from '../../output/table.ts'
import type { Session } from '../../session/session.ts'

type Fetched = {
  /** The sizes of the files, by their paths. */
  readonly sizes: ReadonlyMap<string, number>
  /** The lines that have led to each version. */
  readonly origins: ReadonlyMap<string, readonly string[]>
}

type Addition = {
  readonly name: string
  readonly sizeBytes: number
  readonly lines: readonly string[]
}

/** The list's files that the next export sends. */
type Additions = {
  readonly files: number
  readonly sizeBytes: number
  /** The files among them that were sent before. */
  readonly resent: number
  /** The entries that were sent before and stay out, since the list is not the site's. */
  readonly alreadySent: number
  readonly largest: readonly Addition[]
}

/** Limits that keep the report to a part of a screen. */
const LARGEST_MAX = 10
const LINES_MAX = 2

/** Has the files that a site's own list names sent again, and returns what is due. */
export async function settleAdditions(
  site: string,
  list: TransferList,
  { sizes, origins }: Fetched,
  session: Session,
): Promise<Result<Additions, Failure>> {
  const resent = await resend(site, list, session)
  if (!resent.ok) return resent
  const unsent = await callRepository(session.server, listUnsent, { site })
  if (!unsent.ok) return unsent
  const files = unsent.value.paths.flatMap((path) => {
    const sizeBytes = sizes.get(path)
    // The site generates its own metadata.
    return sizeBytes === undefined || path.endsWith(`/${METADATA_FILE}`) ? [] : { path, sizeBytes }
  })
  const largest = contentsOf(files)
    .libraries.toSorted((a, b) => b.sizeBytes - a.sizeBytes)
    .slice(0, LARGEST_MAX)
    .map((library) => ({ ...library, lines: origins.get(library.name) ?? [] }))
  const paths = new Set(unsent.value.paths)
  const alreadySent = list.entries.filter((entry) => {
    const path = artifactPath({ extension: 'jar', ...entry })
    return sizes.has(path) && !paths.has(path)
  }).length
  return ok({
    files: files.length,
    alreadySent,
    sizeBytes: sizeOf(files),
    resent: resent.value,
    largest,
  })
}

async function resend(
  site: string,
  { kind, entries }: TransferList,
  session: Session,
): Promise<Result<number, Failure>> {
  const all = kind === undefined ? [] : entries.map(formatEntry)
  let files = 0
  for (let at = 0; at < all.length; at += PROJECT_LINES_MAX) {
    const lines = all.slice(at, at + PROJECT_LINES_MAX)
    const resent = await callRepository(session.server, resendFiles, { site, lines })
    if (!resent.ok) return resent
    files += resent.value.files
  }
  return ok(files)
}

export function describeAdditions(site: string, additions: Additions): readonly string[] {
  const { files, sizeBytes, resent, alreadySent, largest } = additions
  const again = `Sent before, and due again since the list names them: ${showCount(resent, 'file')}.`
  const omitted = `Sent before: ${showCount(alreadySent, 'artifact')}. Only a list with the #list= line of aether mirror wanted resends files.`
  const summary = [
    ...(alreadySent === 0 ? [] : [omitted]),
    ...(resent === 0 ? [] : [again]),
    `New for ${site}: ${showCount(files, 'file')} (${showBytes(sizeBytes)}).`,
  ]
  if (largest.length === 0) return summary
  const rows = largest.map(({ name, sizeBytes, lines }) => {
    const more = lines.length > LINES_MAX ? ` and ${lines.length - LINES_MAX} more` : ''
    return [showBytes(sizeBytes), name, lines.slice(0, LINES_MAX).join(', ') + more]
  })
  const lines = table([['size', 'largest additions', 'brought by'], ...rows])
  return [...summary, ...lines.map((line) => `  ${line.trimEnd()}`)]
}
