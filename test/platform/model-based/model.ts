/**
 * What docs/platform/applications.md promises of the blueprint `shop`. It has a stateless front
 * slice with a secret and a cache, and a back slice that may be a singleton or have data.
 */
import { isBroken, isWrongPassword } from './probe.ts'

export const FRONT_NAMES = ['web', 'storefront']
export const BACK_NAMES = ['store', 'vault']

/** Stands for the path `/stock/` on the internal listener. */
export const INTERNAL_STOCK = 'internal:/stock/'

export const FIRST_RELEASE = {
  front: { name: 'web', version: '1', instances: 1 },
  back: { name: 'store', version: '1', instances: 2, kind: 'data' },
  /** A route to the back slice within that of the front slice. */
  hasReports: false,
  hasMessaging: false,
  /** A second route to the front slice: `internal`, `public` or `none`. */
  stockRoute: 'none',
}

export function blueprintOf({ front, back, hasReports, hasMessaging, stockRoute }) {
  const stock = `{ slice = "${front.name}"${stockRoute === 'internal' ? ', internal = true' : ''} }`
  return `[blueprint]
    name = "shop"
    requires = ["http-routing", "caching"${hasMessaging ? ', "messaging"' : ''}]
    min_healthy_time = 0
    [slices."com.acme:${front.name}:${front.version}"]
    instances = ${front.instances}
    memory = "128MB"
    env = { PASSWORD = "secret:db" }
    [slices."com.acme:${back.name}:${back.version}"]
    instances = ${back.instances}
    memory = "128MB"
    data = ${back.kind.includes('data')}
    singleton = ${back.kind.includes('singleton')}
    [routing]
    "/*" = "${front.name}"
    "/back/*" = "${back.name}"
    ${stockRoute === 'none' ? '' : `"/stock/*" = ${stock}`}
    ${hasReports ? `"/reports/*" = "${back.name}"` : ''}`
}

export class Model {
  /** The current value of the secret. */
  password
  /** Releases, each with the `password` that it was applied with. */
  stable
  canary
  /** What was applied, with its revision, oldest first. */
  history = []

  /** Returns the stable release with these changes, as it would be applied now. */
  releaseWith({ front, back, ...others } = {}) {
    const base = this.stable ?? FIRST_RELEASE
    return {
      ...base,
      ...others,
      front: { ...base.front, ...front, unscaled: undefined },
      back: { ...base.back, ...back, unscaled: undefined },
      password: this.password,
    }
  }

  /** Returns a release as a rollback restores it, with the scaled counts that its slices allow. */
  restored(release) {
    const sliceOf = (role) => {
      const { instances, unscaled = instances } = this.stable[role]
      const past = release[role]
      const isKept = instances !== unscaled && !(past.kind?.includes('singleton') && instances > 1)
      return scaledTo(past, isKept ? instances : (past.unscaled ?? past.instances))
    }
    return { ...release, front: sliceOf('front'), back: sliceOf('back'), password: this.password }
  }

  /** Returns the successful revisions among the ten that are kept. */
  rollbackTargets() {
    return this.history.slice(-10).filter(({ hasSucceeded }) => hasSucceeded)
  }

  /** Returns where `/stock/*` is served. A canary's new public route waits for the promotion. */
  stockRoutes() {
    const { stable, canary } = this
    return {
      isPublic: stable.stockRoute === 'public',
      isInternal: [stable, canary].some((it) => it?.stockRoute === 'internal'),
    }
  }

  /** Lists all instances that have to run, as `describeInstance` does. */
  instances() {
    const { stable, canary } = this
    const instancesOf = (release, role, percent = 100) => {
      const { name, version, instances, kind } = release[role]
      const password = role === 'front' ? release.password : undefined
      const text = describeInstance(name, version, password, kind?.includes('data'))
      return Array(Math.ceil((instances * percent) / 100)).fill(text)
    }
    const all = [...instancesOf(stable, 'front'), ...instancesOf(stable, 'back')]
    if (canary === undefined) return all.sort()
    // A service gives variables to all slices, and so changes them all.
    const changed = canary.hasMessaging === stable.hasMessaging ? ['front'] : ['front', 'back']
    return [...all, ...changed.flatMap((role) => instancesOf(canary, role, canary.percent))].sort()
  }
}

/** `unscaled` is the count in the blueprint's file. */
export function scaledTo(slice, instances) {
  return { ...slice, instances, unscaled: slice.unscaled ?? slice.instances }
}

export function describeInstance(slice, version, password, hasData) {
  return [slice, version, password, hasData && 'with data'].filter(Boolean).join(' ')
}

export function succeeds({ front, back, password }) {
  return !isBroken(front.version) && !isBroken(back.version) && !isWrongPassword(password)
}

/** Returns the paths that have to respond at all times while these releases follow each other. */
export function steadyPaths(releases) {
  const isStockSteady = releases.every((it) => it?.stockRoute === 'internal')
  return [...steadyPublicPaths(releases), ...(isStockSteady ? [INTERNAL_STOCK] : [])]
}

function steadyPublicPaths(releases) {
  const [stable, ...next] = releases
  if (stable === undefined) return []
  const backs = releases.map(({ back }) => back)
  const isBackSteady = backs.every(({ kind, instances }) => kind === 'plain' && instances > 0)
  if (isBackSteady) return ['/', '/back/', '/reports/']
  const staysWithFront =
    !stable.hasReports && next.every((it) => !it.hasReports || isBroken(it.back.version))
  return staysWithFront ? ['/', '/reports/'] : ['/']
}
