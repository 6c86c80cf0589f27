/** What `apply` and `promote` say of findings. They never refuse, and never wait long. */

import { staleness } from '../../../api-types/advisories-text.ts'
import type { Contents } from '../../../api-types/contents.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { showCount } from '../../../base/text.ts'
import type { AdvisoryQuery, Principal } from '../../../slice/index.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { type Scope, scopeOf } from '../../policy/access/scope.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Matcher } from '../osv/matcher.ts'
import { check, warningOn } from './checked.ts'
import type { FindingsOptions } from './finding-admin.ts'

export type WarningsOptions = FindingsOptions & {
  readonly store: ArtifactStore
  readonly sleep: (ms: number) => Promise<void>
}

/** A large jar that was never read takes some seconds. */
export const WARNING_WAIT_MS_MAX = 15_000

/** The modules of one build mostly have the same findings. */
const WARNINGS_MAX = 10

const TOO_SLOW = refusal('unavailable', 'It timed out.')

type Subject = {
  readonly artifact: string
  readonly contents: (scope: Scope) => Promise<Result<Contents, Refusal>>
}

type Reader = { readonly principal: Principal; readonly repository?: string }

export class FindingWarnings {
  readonly #options: WarningsOptions

  constructor(options: WarningsOptions) {
    this.#options = options
  }

  /** Of the jars of a blueprint. */
  ofJars({ builds, caller }: AdvisoryQuery): Promise<readonly string[]> {
    const subjects = builds.map((jars) => ({
      artifact: jars.jar.artifact,
      contents: (scope: Scope) => this.#options.contents.ofJars(scope, jars),
    }))
    return this.#warn(subjects, { principal: caller })
  }

  /** Of versions `g:a:v` of a repository. */
  ofVersions(names: readonly string[], reader: Reader): Promise<readonly string[]> {
    const subjects = names.map((name) => {
      const [groupId, artifactId, version = ''] = name.split(':')
      const request = { artifact: `${groupId}:${artifactId}`, version }
      const contents = (scope: Scope) => this.#options.contents.ofCheckedVersion(scope, request)
      return { artifact: name, contents }
    })
    return this.#warn(subjects, reader)
  }

  async #warn(subjects: readonly Subject[], reader: Reader): Promise<readonly string[]> {
    const { advisories, sleep } = this.#options
    if (advisories.records.set === undefined) return []
    const deadline = { aborted: false }
    const timedOut = sleep(WARNING_WAIT_MS_MAX).then(() => {
      deadline.aborted = true
      return err(TOO_SLOW)
    })
    const warnings = await Promise.race([this.#check(subjects, reader, deadline), timedOut])
    if (warnings.ok) return warnings.value
    return [`The advisory check was skipped. ${warnings.error.detail}`]
  }

  async #check(
    subjects: readonly Subject[],
    { principal, repository }: Reader,
    deadline: { readonly aborted: boolean },
  ): Promise<Result<readonly string[], Refusal>> {
    const scope = scopeOf(this.#options.repositories, principal, repository)
    if (!scope.ok) return scope
    const matcher = await this.#options.advisories.current()
    if (!matcher.ok) return matcher
    const warnings = new Map<string, string>()
    for (const { artifact, contents: read } of subjects) {
      if (deadline.aborted) return err(TOO_SLOW)
      const contents = await read(scope.value)
      if (!contents.ok) return contents
      const warning = warningOn(artifact, check(matcher.value, contents.value))
      if (warning !== undefined) warnings.set(artifact, warning)
    }
    return ok(this.#sentences(warnings, matcher.value))
  }

  #sentences(warnings: ReadonlyMap<string, string>, { status }: Matcher): string[] {
    const [first] = warnings.keys()
    const stale = status && staleness(status, this.#options.store.nowMs())
    const more = warnings.size - WARNINGS_MAX
    return [
      ...[...warnings.values()].slice(0, WARNINGS_MAX),
      ...(more > 0
        ? [
            `${showCount(more, 'more artifact has', 'more artifacts have')} findings or could not be fully checked.`,
          ]
        : []),
      ...(first === undefined ? [] : [`See them all: aether advisories check ${shellWord(first)}`]),
      ...(stale === undefined ? [] : [`The advisories may be outdated. ${stale}`]),
    ]
  }
}
