/**
 * Adds upgrade advice to errors from outdated services. A service keeps its version when the nodes
 * are upgraded, so a newer CLI may use a method or field that the service does not have.
 */

import { adminMethodPath } from '../../../api-types/admin.ts'
import { API_ROOT } from '../../../api-types/endpoint.ts'
import { shellWord } from '../../../base/shell-word.ts'
import type { ApiRefusal } from '../api-refusal.ts'

/** A service whose running version is older than the version bundled with the node. */
export type OutdatedService = {
  readonly name: string
  readonly running: string
  readonly bundled: string
  /** Whether the service runs inside the node. If so, it may have routes outside `/services`. */
  readonly isInside: boolean
}

/** Adds upgrade advice to a 404 or 405 for a path that a newer service version may serve. */
export function withUnknownPathAdvice(
  refusal: ApiRefusal,
  path: string,
  outdated: readonly OutdatedService[],
): ApiRefusal {
  const { problem } = refusal
  if (problem.status !== 404 && problem.status !== 405) return refusal
  const prefixOf = (name: string) => API_ROOT + adminMethodPath(name, '')
  const addressed = outdated.find(({ name }) => path.startsWith(prefixOf(name)))
  if (addressed !== undefined && problem.status === 404) {
    const { name, running } = addressed
    const detail = `${name} ${running} has no method ${path.slice(prefixOf(name).length)}.`
    return { problem: { ...problem, detail, next: upgradeAdvice(addressed) } }
  }
  if (path.startsWith(`${API_ROOT}/services/`)) return refusal
  const inlineService = outdated.find(({ isInside }) => isInside)
  return withAdvice(refusal, inlineService)
}

/** Adds upgrade advice to a 400, since an outdated service may not know an input field or value. */
export function withInputAdvice(
  refusal: ApiRefusal,
  service: OutdatedService | undefined,
): ApiRefusal {
  return refusal.problem.status === 400 ? withAdvice(refusal, service) : refusal
}

function withAdvice(refusal: ApiRefusal, service: OutdatedService | undefined): ApiRefusal {
  const { problem } = refusal
  if (service === undefined || problem.next !== undefined) return refusal
  const { name, running, bundled } = service
  const next = `${name} still runs ${running}, and the request may need ${bundled}. ${upgradeAdvice(service)}`
  return { ...refusal, problem: { ...problem, next } }
}

/** The nodes come first, because a new service still rejects what an older node would ignore. */
function upgradeAdvice({ name, bundled }: OutdatedService): string {
  return `Once every node runs ${bundled}, upgrade the service: aether infra upgrade ${shellWord(name)}`
}
