import { GAP_WORDS } from '../../../api-types/advisories-text.ts'
import { listGaps } from '../../../api-types/contents.ts'
import { describeAnalysed, describeWorstDoubt } from '../../../api-types/contents-text.ts'
import { ARTIFACT_REPO } from '../../../api-types/repositories.ts'
import { ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { showCount } from '../../../base/text.ts'
import { plain } from '../../../client/plain.ts'
import { plainTable } from '../../output/table.ts'
import { callAdmin } from '../../session/call-admin.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

/** Runs `aether advisories gaps`, which lists the versions that could not be fully analysed. */
export async function gaps(limit: number | undefined, session: Session): CommandOutcome {
  const listed = await callAdmin(session, ARTIFACT_REPO, listGaps, {
    limit,
    repository: session.repository,
  })
  if (!listed.ok) return listed
  const { versions, coverage, isIndexing } = listed.value
  const rows = versions.map((it) => [
    GAP_WORDS[it.worstGap],
    it.artifact,
    it.repository,
    describeWorstDoubt(it),
  ])
  const [worst] = versions
  const omittedCount = coverage.incomplete - rows.length
  const lines = worst ? [plainTable(['gap', 'version', 'repository', 'what'], rows)] : []
  if (omittedCount > 0) lines.push(`and ${showCount(omittedCount, 'more version')}: raise --limit`)
  lines.push(describeAnalysed(coverage, isIndexing))
  if (worst) {
    const command = `aether advisories check ${shellWord(worst.artifact)}`
    lines.push(plain(`To see what could not be analysed in a version: ${command}`))
  }
  return ok({ data: listed.value, text: lines.join('\n') })
}
