/** Which of a new server's first steps are done. */
import type { getUsage } from '../../../api-types/lifecycle.ts'
import type { signInMethod } from '../../../api-types/users.ts'
import type { Facts } from '../../../safeguards/doctor/facts.ts'
import { attempt } from '../../api/api-error.ts'
import { call, callRepository } from '../../api/client.ts'
import { CONSOLE_PATH } from '../../location.ts'
import { CLEANUP_RULES, textOf } from '../repositories/settings.ts'
import { loadFacts } from './facts.ts'

export type Step = 'proxy' | 'users' | 'grants' | 'sign-in' | 'build' | 'cleanup' | 'backups'

/** A step that does not apply to this server is absent. */
export type Steps = Partial<Readonly<Record<Step, 'open' | 'done'>>>

/** What Home shows to administrators. `steps` is empty unless Home lists them. */
export type Overview = { readonly facts: Facts; readonly steps: Steps }

/** The repository that every server starts with, and to which Home's build settings deploy. */
export const SNAPSHOTS = 'snapshots'

/** Not every server needs every step. */
const HIDDEN_KEY = `aether-first-steps-hidden:${CONSOLE_PATH}`

export function hideSteps(): void {
  localStorage.setItem(HIDDEN_KEY, 'true')
}

/** Never rejects. */
export async function loadOverview(signal: AbortSignal): Promise<Overview> {
  const isHidden = localStorage.getItem(HIDDEN_KEY) !== null
  const [facts, use] = await Promise.all([
    loadFacts(signal),
    isHidden ? undefined : attempt(loadUse(signal)),
  ])
  const steps = use?.ok ? stepsOf(facts, use.value) : {}
  return { facts, steps: Object.values(steps).includes('open') ? steps : {} }
}

type Use = { readonly hasUsers: boolean; readonly hasDownloads: boolean }

async function loadUse(signal: AbortSignal): Promise<Use> {
  const [signIn, usage] = await Promise.all([
    call<typeof signInMethod>('GET', '/sign-in', { signal }),
    callRepository<typeof getUsage>('usage', {}, signal),
  ])
  return {
    hasUsers: signIn.method !== 'none' || signIn.hasLocalUsers === true,
    hasDownloads: usage.entries.some(({ repository }) => repository !== 'infra'),
  }
}

function stepsOf(facts: Facts, { hasUsers, hasDownloads }: Use): Steps {
  const { upstreams, diagnostics, backup, grants, repositories } = facts
  if (!upstreams.ok || !diagnostics.ok || !backup.ok || !grants.ok || !repositories.ok) return {}
  const stateOf = (isDone: boolean) => (isDone ? 'done' : 'open')
  const { remotes } = upstreams.value
  // The grant on one proxy that comes with it lets nobody use the team's own artifacts.
  const hasTeamGrant = [...grants.value.grants, ...(grants.value.artifactGrants ?? [])].some(
    ({ subject, repository }) =>
      /^(?:group:|user:|authenticated$)/.test(subject) &&
      !remotes.some(({ name }) => name === repository),
  )
  const snapshots = repositories.value.repositories.find(
    ({ name, versions, isDeclared }) =>
      name === SNAPSHOTS && versions === 'snapshot' && !isDeclared,
  )
  const hasRules =
    snapshots?.snapshotBuildsMax !== undefined ||
    CLEANUP_RULES.some((rule) => textOf(rule, snapshots) !== '')
  return {
    proxy: stateOf(remotes.length > 0),
    ...(hasUsers && !hasTeamGrant ? { grants: 'open' } : { users: stateOf(hasUsers) }),
    'sign-in': stateOf(diagnostics.value.nodes.every(({ anonymous }) => anonymous !== 'all')),
    build: stateOf(hasDownloads || remotes.some(({ stored }) => stored.files > 0)),
    ...(snapshots && { cleanup: stateOf(hasRules) }),
    backups: stateOf(backup.value.lastMs !== undefined),
  }
}
