/**
 * A service keeps its version when the nodes are upgraded, so a command of the new release may ask
 * it for a method or a field that it lacks. These refusals say what to do about that.
 */

import { adminMethodPath } from '../../../api-types/admin.ts'
import { API_ROOT } from '../../../api-types/endpoint.ts'
import { shellWord } from '../../../base/shell-word.ts'
import type { ApiRefusal } from '../api-refusal.ts'

/** A service whose running version is older than the one that came with the node. */
export type OutdatedService = {
  readonly name: string
  readonly running: string
  readonly bundled: string
  /** It runs inside the node, and its methods may have paths outside of `/services`. */
  readonly isInside: boolean
}

/** For a request that no route has taken. */
export function withUnknownPathAdvice(
  refusal: ApiRefusal,
  path: string,
  outdated: readonly OutdatedService[],
): ApiRefusal {
  const { problem } = refusal
  if (problem.status !== 404 && problem.status !== 405) return refusal
  const prefixOf = (name: string) => API_ROOT + adminMethodPath(name, '')
  const named = outdated.find(({ name }) => path.startsWith(prefixOf(name)))
  if (named !== undefined && problem.status === 404) {
    const { name, running, bundled } = named
    const detail = `${name} ${running} has no method ${path.slice(prefixOf(name).length)}.`
    const next = `Version ${bundled} is bundled with the nodes. To upgrade to it: aether infra upgrade ${shellWord(name)}`
    return { problem: { ...problem, detail, next } }
  }
  const isOfService = path.startsWith(`${API_ROOT}/services/`)
  return withAdvice(refusal, isOfService ? undefined : outdated.find(({ isInside }) => isInside))
}

/** For the refusal of a method, which may not know a field or a value of its input. */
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
  const next =
    `${name} still runs ${running}, and the request may need ${bundled}. To upgrade, run: ` +
    `aether infra upgrade ${shellWord(name)}`
  return { ...refusal, problem: { ...problem, next } }
}
