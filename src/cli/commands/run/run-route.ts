import { shellWord } from '../../../base/shell-word.ts'
import { plain } from '../../../client/plain.ts'
import type { Outcome, Report, Session } from '../../session/session.ts'
import { listRoutes } from '../route/route-admin.ts'
import { isMissing, observedContextPath, statedContextPath } from './context-path.ts'

export type RouteChoice = {
  /** The blueprint's name. */
  readonly name: string
  /** The program's variables and arguments, as `name=value`. */
  readonly settings: readonly string[]
  /** Applies it: with a route that keeps this prefix, or else below `/<name>/`. */
  readonly apply: (contextPath?: string) => Outcome
}

/**
 * Applies the blueprint of `aether run` with a route at which the program answers: `/<name>/`, or
 * its context path if it turns out to have one. Changing a route restarts nothing.
 */
export async function applyWithWorkingRoute(choice: RouteChoice, session: Session): Outcome {
  const { name, settings, apply } = choice
  const stated = statedContextPath(settings)
  // The running version stays reachable while it is replaced.
  const current = await keptPrefixOf(name, session)
  if (current !== undefined) {
    const replaced = await apply(current)
    if (!replaced.ok || stated === current) return replaced
    const url = urlOf(replaced.value)
    if (stated === undefined && (url === undefined || !(await isMissing(url)))) return replaced
  }
  const applied = await apply()
  const url = applied.ok ? urlOf(applied.value) : undefined
  const found = url && (stated ?? (await observedContextPath(url)))
  if (!found) return applied
  const moved = await apply(found)
  const note = moved.ok
    ? `${name} has the context path ${found}/, so its route is now ${found}/ too. Aether forwards requests without removing that prefix`
    : `${name} has the context path ${found}/, which cannot be used as its route. Route by host name instead: --route ${shellWord(name)}.example`
  if (!session.json) session.environment.stderr.write(`note: ${plain(note)}\n`)
  return moved.ok ? moved : applied
}

/** The prefix of the blueprint's only route, if that keeps it. */
async function keptPrefixOf(name: string, session: Session): Promise<string | undefined> {
  const listed = await listRoutes(session)
  const all = listed.ok ? listed.value.routes : []
  const [route, ...others] = all.filter((it) => it.blueprint === name && it.source === 'blueprint')
  const isKept = route?.keepsPrefix && route.host === undefined && others.length === 0
  return isKept ? route.path.slice(0, -'/*'.length) : undefined
}

/** A program that registers routes has several, and needs no help. */
function urlOf({ data }: Report): string | undefined {
  const { urls = [] } = data as { readonly urls?: readonly string[] }
  return urls.length === 1 ? urls[0] : undefined
}
