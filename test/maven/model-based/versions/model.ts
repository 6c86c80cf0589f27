/** Whole versions and what builds resolve: advisories.md, clean-up.md and staged-releases.md. */
import {
  artifactOf,
  chainOf,
  FIXED,
  LIBRARY_VERSIONS,
  PARSER,
  PLUGIN,
  PRODUCT_VERSIONS,
  pathsOf,
  RANGES,
  type Release,
  SECRET,
  UPSTREAM_RELEASES,
  versionOf,
} from './universe.ts'

export function newSite() {
  return {
    releases: [...UPSTREAM_RELEASES],
    /** Every release that was ever removed, and those of the latest delete. */
    removed: [],
    lastDeleted: [],
    trash: [],
    blocked: new Set(),
    /** The `failOn` that the open stage remembers from a refused publication. */
    gate: undefined,
    settings: { public: { members: ['releases', 'staging', 'central'] }, central: {} },
  }
}

/** Each changes the site, and returns the response. No return value stands for `done`. */
const EFFECTS = {
  prepare() {},
  release(site, { kind: _, ...release }) {
    site.releases.push({ ...release, isFinal: artifactOf(release.name) !== PLUGIN })
  },
  stageChain(site, { needs }) {
    site.releases.push(...chainOf(needs))
  },
  overwrite: () => 'rejected',
  delete(site, { repository, name }) {
    const selected = releasesIn(site, repository).filter((it) =>
      `${it.name}:`.startsWith(`${name}:`),
    )
    if (selected.length === 0) return 'rejected'
    site.lastDeleted = selected
    return remove(site, selected)
  },
  restore(site) {
    const [named] = site.lastDeleted.splice(0)
    takeFromTrash(site, named, true)
    for (let user = named; user?.needs !== undefined;) user = restoreNeedOf(site, user)
  },
  promote(site, { name }) {
    const source = find(site, 'staging', name)
    if (source === undefined || site.blocked.has(name)) return 'rejected'
    site.releases.push({ ...source, repository: 'releases', isFinal: true, isRestored: false })
    return 'done'
  },
  block(site, { name }) {
    site.blocked.add(name)
  },
  unblockAll: (site) => site.blocked.clear(),
  set(site, { repository, settings }) {
    Object.assign(site.settings[repository], settings)
  },
  check: (site, { by, repository, name }) => judge(site, by, find(site, repository, name)),
  publish(site, { by, failOn = site.gate, allowUnchecked }) {
    const staged = releasesIn(site, 'stage')
    const isFaulty = (release) => {
      const { isFlawed, isUnchecked } = judge(site, by, release)
      if (failOn && (isFlawed || (isUnchecked && !allowUnchecked))) return true
      if (find(site, 'releases', release.name) || site.blocked.has(release.name)) return true
      return mayRead(by, release.needs) && wasDeleted(site, release.needs)
    }
    const isRefused = staged.some(isFaulty)
    site.gate = isRefused ? failOn : undefined
    if (isRefused) return 'rejected'
    for (const release of staged) Object.assign(release, { repository: 'releases', isFinal: true })
    return 'done'
  },
  dropStage(site) {
    site.gate = undefined
    site.releases = site.releases.filter(({ repository }) => repository !== 'stage')
  },
  /** With `keep_versions = 1`. */
  cleanUp(site, { repository }) {
    const own = releasesIn(site, repository)
    const isOutranked = ({ name }) =>
      own.some((it) => artifactOf(it.name) === artifactOf(name) && rankOf(it.name) > rankOf(name))
    const staying = new Set(
      site.releases.filter((it) => !own.includes(it) || !isOutranked(it) || it.isRestored),
    )
    for (const user of staying) {
      const name = candidatesOf(user.needs).findLast((it) => find(site, repository, it))
      if (name) staying.add(find(site, user.repository, name) ?? find(site, repository, name))
    }
    const taken = own.filter((it) => !staying.has(it))
    remove(site, taken)
    site.lastDeleted = []
    return taken.map(({ name }) => name).sort()
  },
}

/** Returns the outcome of the steps in this order, with their responses in the order of `listed`. */
function outcomeOf(site, ordered, listed) {
  const after = structuredClone(site)
  const responses = new Map(
    ordered.map((step) => [step, EFFECTS[step.kind](after, step) ?? 'done']),
  )
  const answer = listed.map((step) => responses.get(step) ?? 'try again')
  return {
    answer: listed.length === 1 ? answer[0] : answer,
    effect: () => Object.assign(site, after),
  }
}

export const RULES = {
  ...Object.fromEntries(
    Object.keys(EFFECTS).map((kind) => [kind, (site, step) => [outcomeOf(site, [step], [step])]]),
  ),
  /** Concurrent steps take effect in either order, or a delete is rejected without any effect. */
  together(site, { steps }) {
    const orders = [steps, steps.toReversed(), steps.filter(({ kind }) => kind !== 'delete')]
    return orders.map((ordered) => outcomeOf(site, ordered, steps))
  },
}

/** The other steps are skipped: the model of single files covers their conflicts. */
export function isPossible(site, step): boolean {
  const { kind, repository, name } = step
  const stored = find(site, repository, name)
  const isFree = !stored && !site.blocked.has(name)
  const hasStage = releasesIn(site, 'stage').length > 0
  const conditions = {
    release: isFree,
    overwrite: stored?.isFinal,
    restore:
      isFree &&
      site.lastDeleted.length === 1 &&
      find({ releases: site.lastDeleted }, repository, name),
    promote: !find(site, 'releases', name),
    check: stored,
    stageChain: !hasStage,
    publish: hasStage,
    dropStage: hasStage,
    cleanUp: site.blocked.size === 0,
    together: step.steps?.every((each) => isPossible(site, each)),
  }
  return !(kind in conditions) || Boolean(conditions[kind])
}

/** Lists every file that is served, and every hosted version that the index calls affected. */
export function expectedState(site): string[] {
  const visible = site.releases.filter(({ repository }) => repository !== 'stage')
  const served = visible
    .filter((it) => isOffered(site, it))
    .flatMap((release) => {
      const { repository, name } = release
      const isRefused =
        repository === 'central' && site.settings.central.refuse && versionOf(name) !== FIXED
      const paths = pathsOf(release).filter((path) => !isRefused || path.endsWith('.pom'))
      return paths.map((path) => `${repository}/${path} is served`)
    })
  const affected = visible.filter(
    (it) => it.repository !== 'central' && judge(site, 'admin', it).isFlawed,
  )
  return [
    ...served,
    ...affected.map(({ repository, name }) => `${name} in ${repository} is affected`),
  ]
}

function judge(site, by: string, release: Release) {
  let isFlawed = release.packs === 'flaw'
  let { needs } = release
  while (needs !== undefined) {
    const resolved = mayRead(by, needs) && resolve(site, release.repository, needs)
    if (!resolved) return { isFlawed, isUnchecked: true }
    isFlawed ||= artifactOf(needs) === PARSER && versionOf(resolved.name) !== FIXED
    needs = resolved.needs
  }
  return { isFlawed, isUnchecked: release.packs === 'unreadable' }
}

/** Other repositories count only for what the version's own group does not have. */
function resolve(site, origin: string, needs: string): Release | undefined {
  const { members } = site.settings.public
  const group = members.includes(origin) ? members : [origin, ...members]
  const all = [...group, 'staging']
  const firstIn = (repositories, name) =>
    repositories.map((it) => find(site, it, name)).find(Boolean)
  if (!(versionOf(needs) in RANGES)) return firstIn(all, needs)
  const isInGroup = [...site.releases, ...site.removed].some(
    ({ repository, name }) => group.includes(repository) && artifactOf(name) === artifactOf(needs),
  )
  return candidatesOf(needs)
    .map((name) => firstIn(isInGroup ? group : all, name))
    .findLast((it) => it && isOffered(site, it))
}

function isOffered(site, { repository, name }: Release): boolean {
  const isYoung =
    repository === 'central' && site.settings.central.minAge && versionOf(name) === FIXED
  return !isYoung && !site.blocked.has(name)
}

function wasDeleted(site, name: string | undefined): boolean {
  const reachable = ['stage', ...site.settings.public.members]
  const isIt = (it) => it.name === name && reachable.includes(it.repository)
  return site.removed.some(isIt) && !site.releases.some(isIt)
}

function remove(site, releases: Release[]): void {
  site.releases = site.releases.filter((it) => !releases.includes(it))
  site.removed.push(...releases)
  site.trash.push(...releases)
}

function takeFromTrash(site, release: Release, isRestored: boolean): void {
  site.trash = site.trash.filter((it) => it !== release)
  site.releases.push({ ...release, isRestored })
}

/** Returns the hosted release that the user gets, if need be from the trash. */
function restoreNeedOf(site, user: Release): Release | undefined {
  const { members } = site.settings.public
  const group = members.includes(user.repository) ? members : [user.repository, ...members]
  const hosted = [...group, 'staging'].filter((repository) => repository !== 'central')
  const firstAmong = (releases) =>
    hosted
      .flatMap((repository) =>
        candidatesOf(user.needs)
          .toReversed()
          .map((name) =>
            releases.findLast((it) => it.repository === repository && it.name === name),
          ),
      )
      .find(Boolean)
  const stored = firstAmong(site.releases.filter(({ name }) => !site.blocked.has(name)))
  const trashed = stored ? undefined : firstAmong(site.trash)
  if (trashed === undefined || site.blocked.has(trashed.name)) return stored
  takeFromTrash(site, trashed, false)
  return trashed
}

function candidatesOf(needs: string | undefined): string[] {
  if (needs === undefined) return []
  return RANGES[versionOf(needs)]?.map((version) => `${artifactOf(needs)}:${version}`) ?? [needs]
}

const mayRead = (by, name) => by === 'admin' || !name?.startsWith(SECRET)
const rankOf = (name) => [...LIBRARY_VERSIONS, ...PRODUCT_VERSIONS].indexOf(versionOf(name))
const releasesIn = (site, repository) => site.releases.filter((it) => it.repository === repository)
const find = (site, repository, name) => releasesIn(site, repository).find((it) => it.name === name)
