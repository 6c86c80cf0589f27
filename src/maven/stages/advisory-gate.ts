/** The `--fail-on` check of a stage. */
import { isAtLeast, NO_ADVISORIES } from '../../api-types/advisories-text.ts'
import type { StageChecks } from '../../api-types/stages.ts'
import { ok, type Result } from '../../base/result.ts'
import type { Principal } from '../../slice/index.ts'
import type { ContentsService } from '../advisories/contents/contents-service.ts'
import { check, describeFindings, isOpen } from '../advisories/findings/checked.ts'
import type { AdvisoryStore } from '../advisories/osv/advisory-store.ts'
import type { ResolverParts } from '../dependencies/resolver.ts'
import {
  type Copying,
  moduleName,
  type SourceModule,
} from '../lifecycle/publication/module-plan.ts'
import type { OnProgress } from '../lifecycle/publication/progress.ts'
import type { Refusal } from '../model/refusal.ts'
import { filesOf } from '../read/stored-versions.ts'

export type GateParts = ResolverParts & {
  readonly advisories: AdvisoryStore
  readonly contents: Pick<ContentsService, 'ofStaged'>
}

type GateRequest = Copying &
  StageChecks & {
    readonly principal: Principal
    readonly modules: readonly SourceModule[]
    readonly onProgress: OnProgress
  }

type Verdict = { readonly faults: readonly string[]; readonly warnings: readonly string[] }

/** As `aether advisories check --fail-on` for each module. What was not checked does not pass. */
export async function checkAdvisories(
  { advisories, contents, store }: GateParts,
  { from, modules, failOn, principal, onProgress }: GateRequest,
): Promise<Result<Verdict, Refusal>> {
  if (failOn === undefined) return ok({ faults: [], warnings: [] })
  const matcher = await advisories.current()
  if (!matcher.ok) return matcher
  if (matcher.value.status === undefined) return ok({ faults: [NO_ADVISORIES], warnings: [] })
  const faults: string[] = []
  const warnings: string[] = []
  for (const [done, module] of modules.entries()) {
    onProgress({ message: 'checking advisories', done, total: modules.length })
    const files = filesOf(store, { repository: from.name, ...module }, module.files)
    const [first] = files
    if (first === undefined) continue
    const found = await contents.ofStaged(principal, first, files)
    if (!found.ok) return found
    const { findings, doubts, worstGap } = check(matcher.value, found.value)
    const failing = findings.filter((it) => isOpen(it) && isAtLeast(it.advisory.severity, failOn))
    const described = describeFindings(moduleName(module), failing)
    if (described !== undefined) faults.push(described)
    const gap = `${moduleName(module)} was not checked in full: ${doubts[0]}.`
    if (worstGap === 'aborted') faults.push(gap)
    if (worstGap === 'unread') warnings.push(gap)
  }
  return ok({ faults, warnings })
}
