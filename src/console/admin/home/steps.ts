/** Determines which setup steps of a new server are complete. */
import type { getUsage } from '../../../api-types/lifecycle.ts'
import type { signInMethod } from '../../../api-types/users.ts'
import { INFRA_REPOSITORY } from '../../../base/names.ts'
import type { Facts } from '../../../safeguards/doctor/facts.ts'
import { attempt } from '../../api/api-error.ts'
import { call, callRepository } from '../../api/client.ts'
import { CONSOLE_PATH } from '../../location.ts'
import { CLEANUP_RULES, textOf } from '../repositories/settings.ts'
import { loadFacts } from './facts.ts'

export type Step = 'proxy' | 'users' | 'grants' | 'build' | 'cleanup' | 'backups'

/** The state of each setup step. Steps that do not apply to this server are omitted. */
export type Steps = Partial<Readonly<Record<Step, 'open' | 'done'>>>

/** Home page data for administrators. `steps` is empty when the checklist is not shown. */
export type Overview = {
  readonly facts: Facts
  readonly steps: Steps
  readonly hasHiddenSteps: boolean
}

/** Name of the default SNAPSHOT repository. The build settings on the Home page deploy to it. */
export const SNAPSHOTS = 'snapshots'

/** Local storage key that hides the checklist, since not every server needs every step. */
const HIDDEN_KEY = `aether-first-steps-hidden:${CONSOLE_PATH}`

export function setStepsHidden(isHidden: boolean): void {
  if (isHidden) localStorage.setItem(HIDDEN_KEY, 'true')
  else localStorage.removeItem(HIDDEN_KEY)
}

/** Loads the health check facts and the state of the setup steps. Never rejects. */
export async function loadOverview(signal: AbortSignal): Promise<Overview> {
  const isHidden = localStorage.getItem(HIDDEN_KEY) !== null
  const [facts, activity] = await Promise.all([loadFacts(signal), attempt(loadActivity(signal))])
  const steps = activity.ok ? stepsOf(facts, activity.value) : {}
  const hasOpenStep = Object.values(steps).includes('open')
  return {
    facts,
    steps: hasOpenStep && !isHidden ? steps : {},
    hasHiddenSteps: hasOpenStep && isHidden,
  }
}

type Activity = { readonly hasUsers: boolean; readonly hasDownloads: boolean }

async function loadActivity(signal: AbortSignal): Promise<Activity> {
  const [signIn, usage] = await Promise.all([
    call<typeof signInMethod>('GET', '/sign-in', { signal }),
    callRepository<typeof getUsage>('usage', {}, signal),
  ])
  return {
    hasUsers: signIn.method !== 'none' || signIn.hasLocalUsers === true,
    hasDownloads: usage.entries.some(({ repository }) => repository !== INFRA_REPOSITORY),
  }
}

/** Matches the grant subjects that stand for signed-in users. */
const USER_SUBJECT = /^(?:group:|user:|authenticated$)/

function stepsOf(facts: Facts, { hasUsers, hasDownloads }: Activity): Steps {
  const { upstreams, backup, grants, repositories } = facts
  if (!upstreams.ok || !backup.ok || !grants.ok || !repositories.ok) return {}
  const stateOf = (isDone: boolean) => (isDone ? 'done' : 'open')
  const { remotes } = upstreams.value
  const allGrants = [...grants.value.grants, ...(grants.value.artifactGrants ?? [])]
  // Ignore grants on a proxy. Such a grant is often added along with the proxy, and gives no access
  // to the team's own artifacts.
  const hasTeamGrant = allGrants.some(
    ({ subject, repository }) =>
      USER_SUBJECT.test(subject) && !remotes.some(({ name }) => name === repository),
  )
  const snapshots = repositories.value.repositories.find(
    ({ name, versions, isDeclared }) =>
      name === SNAPSHOTS && versions === 'snapshot' && !isDeclared,
  )
  const hasCleanupRules =
    snapshots?.snapshotBuildsMax !== undefined ||
    CLEANUP_RULES.some((rule) => textOf(rule, snapshots) !== '')
  const needsGrants = hasUsers && !hasTeamGrant
  const accessStep: Steps = needsGrants ? { grants: 'open' } : { users: stateOf(hasUsers) }
  const hasCachedFiles = remotes.some(({ stored }) => stored.files > 0)
  return {
    proxy: stateOf(remotes.length > 0),
    ...accessStep,
    build: stateOf(hasDownloads || hasCachedFiles),
    ...(snapshots && { cleanup: stateOf(hasCleanupRules) }),
    backups: stateOf(backup.value.lastMs !== undefined),
  }
}
