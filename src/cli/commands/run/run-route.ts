import { shellWord } from '../../../base/shell-word.ts'
import { plain } from '../../../client/plain.ts'
import type { CommandOutcome, Report, Session } from '../../session/session.ts'
import { listRoutes } from '../route/route-admin.ts'
import { configuredContextPath, detectContextPath, isMissing } from './context-path.ts'

export type RouteChoice = {
  /** The blueprint's name. */
  readonly name: string
  /** The program's environment variables and arguments, as `name=value`. */
  readonly settings: readonly string[]
  /**
   * Applies the blueprint. It is routed at `contextPath` with the prefix preserved, or at
   * `/<name>/` by default.
   */
  readonly apply: (contextPath?: string) => CommandOutcome
}

/**
 * Applies the blueprint of `aether run` with a route that reaches the program: `/<name>/`, or the
 * program's context path if it has one. Changing the route does not restart the program.
 */
export async function applyWithWorkingRoute(choice: RouteChoice, session: Session): CommandOutcome {
  const { name, settings, apply } = choice
  const configuredPath = configuredContextPath(settings)
  // Keep the current route at first, so that the running version stays reachable during the
  // rollout.
  const currentPrefix = await fetchPreservedPrefix(name, session)
  if (currentPrefix !== undefined) {
    const replaced = await apply(currentPrefix)
    if (!replaced.ok || configuredPath === currentPrefix) return replaced
    const url = urlOf(replaced.value)
    if (configuredPath === undefined) {
      const isRouteBroken = url !== undefined && (await isMissing(url))
      if (!isRouteBroken) return replaced
    }
  }
  const applied = await apply()
  if (!applied.ok) return applied
  const url = urlOf(applied.value)
  if (!url) return applied
  const contextPath = configuredPath ?? (await detectContextPath(url))
  if (contextPath === undefined) return applied
  const rerouted = await apply(contextPath)
  const note = rerouted.ok
    ? `${name} has the context path ${contextPath}/, so its route is now ${contextPath}/ too. Aether forwards requests without removing that prefix`
    : `${name} has the context path ${contextPath}/, which cannot be used as its route. Route by host name instead: --route ${shellWord(name)}.example`
  if (!session.json) session.environment.stderr.write(`note: ${plain(note)}\n`)
  return rerouted.ok ? rerouted : applied
}

/**
 * Returns the prefix of the blueprint's current route, if it has exactly one route, which preserves
 * its prefix and applies to all hosts.
 */
async function fetchPreservedPrefix(name: string, session: Session): Promise<string | undefined> {
  const listed = await listRoutes(session)
  if (!listed.ok) return undefined
  const [route, ...others] = listed.value.routes.filter(
    ({ blueprint, source }) => blueprint === name && source === 'blueprint',
  )
  if (route === undefined || others.length > 0) return undefined
  if (!route.keepsPrefix || route.host !== undefined) return undefined
  return route.path.slice(0, -'/*'.length)
}

/**
 * Returns the program's URL if it has exactly one. A program that registers its own routes has
 * several, and needs no context path detection.
 */
function urlOf({ data }: Report): string | undefined {
  const { urls = [] } = data as { readonly urls?: readonly string[] }
  return urls.length === 1 ? urls[0] : undefined
}
