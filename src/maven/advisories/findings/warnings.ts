/**
 * Produces the advisory warnings of `apply` and `promote`. The check never fails these commands,
 * and has a time limit.
 */

import { stalenessWarning } from '../../../api-types/advisories-text.ts'
import type { Contents } from '../../../api-types/contents.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { showCount } from '../../../base/text.ts'
import type { AdvisoryQuery, Principal } from '../../../slice/index.ts'
import { formatGa, formatGav, parseGav } from '../../model/coordinates.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { type Scope, scopeOf } from '../../policy/access/scope.ts'
import type { ArtifactStore } from '../../store/store.ts'
import { parseSliceGav } from '../contents/names.ts'
import type { Matcher } from '../osv/matcher.ts'
import { checkContents, warningOn } from './checked.ts'
import type { FindingsOptions } from './finding-admin.ts'

export type WarningsOptions = FindingsOptions & {
  readonly store: ArtifactStore
  readonly sleep: (ms: number) => Promise<void>
}

/** Time limit of a check. The first scan of a large jar takes several seconds. */
export const WARNING_WAIT_MS_MAX = 15_000

/** Maximum number of warnings shown. The modules of one build mostly have the same findings. */
const WARNINGS_MAX = 10

const TIMED_OUT = refusal('unavailable', 'It timed out.')

type Subject = {
  /** The coordinates as the user wrote them. */
  readonly artifact: string
  /** The `g:a:v` to pass to `aether advisories check`. */
  readonly checkTarget: string
  readonly contents: (scope: Scope) => Promise<Result<Contents, Refusal>>
}

type Warning = Pick<Subject, 'checkTarget'> & { readonly text: string }

type Requester = { readonly principal: Principal; readonly repository?: string }

export class FindingWarnings {
  readonly #options: WarningsOptions

  constructor(options: WarningsOptions) {
    this.#options = options
  }

  /** Returns the warnings for a blueprint's jars. */
  ofJars({ builds, caller }: AdvisoryQuery): Promise<readonly string[]> {
    const subjects = builds.map((jars) => ({
      artifact: jars.jar.artifact,
      checkTarget: formatGav(parseSliceGav(jars.jar.artifact)),
      contents: (scope: Scope) => this.#options.contents.ofJars(scope, jars),
    }))
    return this.#warn(subjects, { principal: caller })
  }

  /** Returns the warnings for versions in a repository, given as `g:a:v`. */
  ofVersions(names: readonly string[], requester: Requester): Promise<readonly string[]> {
    const shared = new Map()
    const subjects = names.map((name) => {
      const gav = parseGav(name)
      const request = { artifact: formatGa(gav), version: gav.version, shared }
      const contents = (scope: Scope) => this.#options.contents.ofCheckedVersion(scope, request)
      return { artifact: name, checkTarget: name, contents }
    })
    return this.#warn(subjects, requester)
  }

  async #warn(subjects: readonly Subject[], requester: Requester): Promise<readonly string[]> {
    const { advisories, sleep } = this.#options
    if (advisories.records.set === undefined) return []
    const deadline = { aborted: false }
    const timedOut = sleep(WARNING_WAIT_MS_MAX).then(() => {
      deadline.aborted = true
      return err(TIMED_OUT)
    })
    const warnings = await Promise.race([this.#check(subjects, requester, deadline), timedOut])
    if (warnings.ok) return warnings.value
    return [`The advisory check was skipped. ${warnings.error.detail}`]
  }

  async #check(
    subjects: readonly Subject[],
    { principal, repository }: Requester,
    deadline: { readonly aborted: boolean },
  ): Promise<Result<readonly string[], Refusal>> {
    const scope = scopeOf(this.#options.repositories, principal, repository)
    if (!scope.ok) return scope
    const matcher = await this.#options.advisories.current()
    if (!matcher.ok) return matcher
    const warnings = new Map<string, Warning>()
    for (const { artifact, checkTarget, contents: read } of subjects) {
      if (deadline.aborted) return err(TIMED_OUT)
      const contents = await read(scope.value)
      if (!contents.ok) return contents
      const text = warningOn(artifact, checkContents(matcher.value, contents.value))
      if (text !== undefined) warnings.set(artifact, { text, checkTarget })
    }
    return ok(this.#formatWarnings([...warnings.values()], matcher.value))
  }

  #formatWarnings(warnings: readonly Warning[], { status }: Matcher): string[] {
    const [first] = warnings
    const stale = status && stalenessWarning(status, this.#options.store.nowMs())
    const omittedCount = warnings.length - WARNINGS_MAX
    const lines = warnings.slice(0, WARNINGS_MAX).map(({ text }) => text)
    if (omittedCount > 0) {
      lines.push(
        `${showCount(omittedCount, 'more artifact has', 'more artifacts have')} findings or could not be fully checked.`,
      )
    }
    if (first !== undefined) {
      lines.push(`See them all: aether advisories check ${shellWord(first.checkTarget)}`)
    }
    if (stale !== undefined) lines.push(`The advisories may be outdated. ${stale}`)
    return lines
  }
}
