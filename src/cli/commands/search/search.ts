import { advisoryIdIn } from '../../../api-types/advisories-text.ts'
import { findArtifacts, reindex, type SearchHit } from '../../../api-types/catalog.ts'
import { getAffected } from '../../../api-types/contents.ts'
import { ARTIFACT_REPO } from '../../../api-types/repositories.ts'
import { ok } from '../../../base/result.ts'
import { showCount } from '../../../base/text.ts'
import { formatUtcMinute } from '../../../base/timestamp.ts'
import { formatGav } from '../../../maven/index.ts'
import { plainTable } from '../../output/table.ts'
import { warn } from '../../output/warn.ts'
import { callAdmin } from '../../session/call-admin.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { describeAffected } from '../contents/affected.ts'

export type SearchFlags = { readonly limit?: number; readonly reindex?: true }

/** Maximum length of a description, so that it fits on a line with the other columns. */
const DESCRIPTION_LENGTH_MAX = 70

/** Implements `aether search`. Without words, it lists the most recently updated artifacts. */
export async function search(
  words: readonly string[],
  flags: SearchFlags,
  session: Session,
): CommandOutcome {
  if (flags.reindex) {
    if (session.repository !== undefined) {
      warn(session, '--repository has no effect on --reindex, which indexes all repositories')
    }
    const indexed = await callAdmin(session, ARTIFACT_REPO, reindex, {})
    if (!indexed.ok) return indexed
    const text = `Indexed ${showCount(indexed.value.artifacts, 'artifact')}.`
    if (words.length === 0) return ok({ data: indexed.value, text })
  }
  const input = { q: words.join(' '), repository: session.repository, limit: flags.limit }
  const found = await callAdmin(session, ARTIFACT_REPO, findArtifacts, input)
  if (!found.ok) return found
  const { hits, hasMore, isIndexing } = found.value
  const advisory = hits.length === 0 ? advisoryIdIn(input.q) : undefined
  if (advisory !== undefined) {
    const affected = await callAdmin(session, ARTIFACT_REPO, getAffected, { target: advisory })
    if (affected.ok) {
      const data = { ...found.value, affected: affected.value }
      return ok({ data, text: describeAffected(affected.value) })
    }
    const { problem, message } = affected.error
    warn(session, `${advisory} was not checked: ${problem?.detail ?? message}`)
    return ok({ data: found.value, text: '', exitCode: 1 })
  }
  const rows = hits.map((hit) => [
    formatGav(hit),
    hit.repositories.join(', '),
    formatUtcMinute(hit.updatedMs),
    noteOf(hit),
  ])
  const lines = [
    hits.length === 0
      ? 'Nothing was found. Upstreams are not searched; results include only artifacts stored on this server.'
      : plainTable(['artifact', 'repositories', 'updated (UTC)', ''], rows),
  ]
  if (hasMore) lines.push('There are more results: add a word, or raise --limit.')
  if (isIndexing) lines.push('Artifacts are being indexed, so some may be missing.')
  return ok({ data: found.value, text: lines.join('\n') })
}

function noteOf({ blocked, missingVersion, path, classes, name, description }: SearchHit): string {
  const summary = (description ?? name ?? '').slice(0, DESCRIPTION_LENGTH_MAX)
  const notes = [
    blocked && `BLOCKED: ${blocked.reason}`,
    missingVersion && `${missingVersion} is not stored here`,
    path?.slice(path.lastIndexOf('/') + 1),
    classes?.join(', '),
  ]
  return notes.filter(Boolean).join('; ') || summary
}
