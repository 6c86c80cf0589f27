/**
 * The `--fail-on` check of a publication. A module passes, fails, or could not be checked. Blocked
 * libraries are warnings, since a consumer can override their versions.
 */
import { isAtLeast, NO_ADVISORIES } from '../../../api-types/advisories-text.ts'
import type { AdvisoryCheck } from '../../../api-types/findings.ts'
import type { StageChecks } from '../../../api-types/stages.ts'
import { ok, type Result } from '../../../base/result.ts'
import { showCount } from '../../../base/text.ts'
import type { Principal } from '../../../slice/index.ts'
import type { ContentsService, StagedFiles } from '../../advisories/contents/contents-service.ts'
import { checkContents, describeFindings, isOpen } from '../../advisories/findings/checked.ts'
import { WARNING_WAIT_MS_MAX } from '../../advisories/findings/warnings.ts'
import { compareAdvisories } from '../../advisories/osv/advisory-set.ts'
import type { AdvisoryStore } from '../../advisories/osv/advisory-store.ts'
import type { ResolverParts } from '../../dependencies/resolver.ts'
import { idsOf } from '../../model/artifact-ids.ts'
import type { Refusal } from '../../model/refusal.ts'
import type { Blocks } from '../../policy/blocks/blocks.ts'
import { contentOf } from '../../read/stored-versions.ts'
import type { ArtifactStore } from '../../store/store.ts'
import { joinParts } from '../../store/whole-versions.ts'
import { type BlockedLibraryParts, blockedLibraryWarnings } from './blocked-libraries.ts'
import { type CopyRequest, moduleName, type SourceModule } from './module-plan.ts'
import type { OnProgress } from './progress.ts'

export type AdvisoryGateParts = ResolverParts &
  BlockedLibraryParts & {
    readonly blocks: Blocks
    readonly advisories: AdvisoryStore
    readonly contents: Pick<ContentsService, 'ofStage'>
    readonly sleep: (ms: number) => Promise<void>
  }

type GateRequest = CopyRequest &
  StageChecks & {
    readonly principal: Principal
    readonly modules: readonly SourceModule[]
    readonly onProgress: OnProgress
  }

type Verdict = { readonly faults: readonly string[]; readonly warnings: readonly string[] }

const HOW_TO_CHECK =
  'The advisory gate rejects anything that could not be checked. ' +
  "If dependencies are missing, make the server fetch them: empty your local cache, then build against the repository 'public'. " +
  'If dependencies are private, use a token that can read them. To accept an incomplete check, add --allow-unchecked.'

/**
 * Checks the modules against the advisories. Without `failOn`, findings are only warnings, and the
 * check has a time limit so that it does not hold up the publication.
 */
export async function checkAdvisories(
  parts: AdvisoryGateParts,
  request: GateRequest,
): Promise<Result<Verdict, Refusal>> {
  if (request.failOn !== undefined) return checkModules(parts, request, { aborted: false })
  const hasAdvisories = parts.advisories.records.set !== undefined
  if (!hasAdvisories && parts.blocks.all.length === 0) return ok({ faults: [], warnings: [] })
  const deadline = { aborted: false }
  const verdict = await Promise.race([
    checkModules(parts, request, deadline),
    parts.sleep(WARNING_WAIT_MS_MAX).then(() => undefined),
  ])
  deadline.aborted = true
  const unfinishedWarning = hasAdvisories
    ? 'The advisory check did not finish, and an advisory gate requires a complete check.'
    : 'The check for blocked libraries did not finish.'
  const warnings = verdict?.ok ? verdict.value.warnings : [unfinishedWarning]
  return ok({ faults: [], warnings })
}

async function checkModules(
  parts: AdvisoryGateParts,
  request: GateRequest,
  deadline: { readonly aborted: boolean },
): Promise<Result<Verdict, Refusal>> {
  const { advisories, contents, store } = parts
  const { from, modules, failOn, allowUnchecked, principal, onProgress } = request
  const matcher = await advisories.current()
  if (!matcher.ok) return matcher
  const hasAdvisories = matcher.value.status !== undefined
  if (!hasAdvisories && failOn !== undefined) return ok({ faults: [NO_ADVISORIES], warnings: [] })
  const analyse = await contents.ofStage(principal, from, failOn !== undefined)
  const versions = groupByVersion(store, from.name, modules)
  const reports: ModuleReport[] = []
  const blockWarnings: string[] = []
  for (const [done, staged] of versions.entries()) {
    if (deadline.aborted) break
    onProgress({ message: 'checking advisories', done, total: versions.length })
    const found = await analyse(staged)
    if (!found.ok) return found
    const blocked = await blockedLibraryWarnings(parts, principal, staged.name, found.value)
    if (!blocked.ok) return blocked
    blockWarnings.push(...blocked.value)
    if (!hasAdvisories) continue
    reports.push(reportOn(staged.name, checkContents(matcher.value, found.value), request))
  }
  const faults = reports.flatMap(({ failure }) => failure ?? [])
  const warnings = [...blockWarnings, ...reports.flatMap(({ warning }) => warning ?? [])]
  const gaps = reports.flatMap(({ gap }) => gap ?? [])
  const areGapsAllowed = failOn === undefined || allowUnchecked
  if (areGapsAllowed || gaps.length === 0) return ok({ faults, warnings: [...warnings, ...gaps] })
  return ok({ faults: [...faults, ...gaps, HOW_TO_CHECK], warnings })
}

type ModuleReport = Readonly<Record<'failure' | 'warning' | 'gap', string | undefined>>

/**
 * Sorts a module's findings into failures, warnings and gaps. As in `aether advisories check`, a
 * finding that is based only on a file name is never a failure.
 */
function reportOn(name: string, checked: AdvisoryCheck, { failOn }: StageChecks): ModuleReport {
  const { findings, probable = [], doubts, worstGap } = checked
  const failing = findings.filter(({ advisory }) => failOn && isAtLeast(advisory.severity, failOn))
  const others = [...findings, ...probable]
    .filter((finding) => !failing.includes(finding))
    .sort((a, b) => compareAdvisories(a.advisory, b.advisory))
  const isUnread = worstGap === 'aborted' || worstGap === 'unread'
  const more = doubts.length > 1 ? ` (and ${showCount(doubts.length - 1, 'more gap')})` : ''
  return {
    failure: describeFindings(name, failing.filter(isOpen)),
    warning: describeFindings(name, others.filter(isOpen)),
    gap: isUnread ? `Could not check ${name}: ${doubts[0]}${more}.` : undefined,
  }
}

/** Groups the modules' files by version. Files outside any version are grouped by directory. */
function groupByVersion(
  store: ArtifactStore,
  stage: string,
  modules: readonly SourceModule[],
): readonly (StagedFiles & { readonly name: string })[] {
  return joinParts(modules).map((module) => {
    const { artifactDirectory, version, files } = module
    const own = version === undefined ? undefined : { ...idsOf(artifactDirectory), version }
    return { name: moduleName(module), own, content: contentOf(store, stage, files) }
  })
}
