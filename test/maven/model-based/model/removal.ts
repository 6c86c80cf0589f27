/** How files leave and come back: docs/repository/clean-up.md. */
import {
  ARTIFACTS,
  addressOf,
  EXTENSIONS,
  groupOf,
  isAt,
  pathOf,
  SNAPSHOT,
  VERSIONS,
  versionOf,
} from '../universe.ts'
import { denials } from './access.ts'
import { contentRefusals, isNew, replacedBy, writerRefusals } from './admission.ts'
import { anyOf, unless, when } from './outcome.ts'
import type { Site, Stored } from './site.ts'

export const REMOVAL_RULES = {
  delete(site: Site, step) {
    const release = releaseOf(site, step)
    const files = step.via === 'modules' ? release : site.filesAt(step)
    const places = step.via === 'modules' ? [step, ...files] : [step]
    const refusals = [
      ...places.flatMap((place) => removerRefusals(site, { ...place, by: step.by })),
      ...when(files.length === 0, 404),
    ]
    if (
      refusals.length > 0 &&
      files.length === release.length &&
      mayTakeBack(site, step, release)
    ) {
      const takeBack = () => {
        site.takenBack.push(...release)
        discard(site, release, step.by, 'delete')
      }
      return [{ answer: 'deleted', effect: takeBack }]
    }
    const effect = () => {
      discard(site, files, step.by, 'delete')
      if (step.via === 'purge') site.trash.pop()
    }
    // The Nexus API does not show a version with a blocked file.
    const isHidden =
      step.via === 'nexus' && site.filesAt(versionOf(step)).some((file) => site.isBlocked(file))
    // A directory could hold a group, so a grant on one artifact need not be enough for it.
    const wholeGroup = { ...step, artifact: `${groupOf(step.artifact)}:*` }
    const doubts = when(
      step.via === 'http' && !step.extension,
      ...denials(site, step.by, 'delete', wholeGroup),
    )
    return [
      ...unless(refusals, { answer: 'deleted', effect }),
      ...anyOf(...doubts),
      ...when(isHidden, { answer: 404 }),
    ]
  },

  /** Undoes the latest deletion of a version, unless that would overwrite or break a rule. */
  restore(site: Site, step) {
    const deletions = site.trash.map((files) => files.filter((file) => isAt(file, step)))
    const files = deletions.findLast((files) => files.length > 0) ?? []
    const refusals = [...removerRefusals(site, step), ...contentRefusals(site, files)]
    if (files.length === 0 || refusals.length > 0 || replacedBy(site, files).length > 0)
      return anyOf('refused')
    const effect = () => {
      takeFromTrash(site, (file) => files.includes(file))
      for (const file of files.filter((file) => isNew(site, file))) {
        file.canBeTakenBack = false
        site.store(file)
        site.restored.add(file)
      }
      site.log(step.by, 'restore', addressOf(step))
    }
    const isDeployedAgain = site.filesAt(step).length > 0
    return [{ answer: 'restored', effect }, ...when(isDeployedAgain, { answer: 'refused' })]
  },

  purge(site: Site, step) {
    const isPurged = (file) => isAt(file, step)
    if (removerRefusals(site, step).length > 0) return anyOf({ files: 0 })
    return [
      {
        answer: { files: site.trash.flat().filter(isPurged).length },
        effect: () => takeFromTrash(site, isPurged),
      },
    ]
  },

  /** With `keep_versions = 1`. A version whose deploy may still be under way can stay. */
  cleanUp(site: Site, { repository }, answer) {
    const surplus = ARTIFACTS.flatMap((artifact) =>
      VERSIONS.filter((version) => version !== SNAPSHOT)
        .map((version) => site.filesAt({ repository, artifact, version }))
        .filter((files) => files.length > 0)
        .slice(0, -1),
    )
    const nameOf = ([{ artifact, version }]) => `${artifact}:${version}`
    const taken = surplus.filter((files) => {
      if (files.some((file) => site.needed.get(pathOf(file)) === file)) return false
      if (files.some((file) => site.restored.has(file))) return false
      const lacksFiles = files.length < EXTENSIONS.length
      if (lacksFiles && files.every(({ complete }) => complete === 'no')) return false
      const all = site.filesAt({ repository, artifact: files[0].artifact })
      const isPlain = all.every((file) => file.complete === 'yes' && !site.isBlocked(file))
      return (isPlain && !site.isRecorded(files[0])) || answer.includes(nameOf(files))
    })
    const effect = () => {
      discard(site, taken.flat(), 'admin', 'clean-up')
      // A clean-up withdraws nothing from a closed network.
      site.exported = site.exported.filter((old) => !taken.flat().some((file) => isAt(file, old)))
    }
    return [{ answer: taken.map(nameOf).sort(), effect }]
  },
}

/** Moves files to the trash as one deletion. */
export function discard(site: Site, files: Stored[], by: string, action: string): void {
  site.remove(files)
  site.trash.push(files)
  for (const address of new Set(files.map((file) => addressOf(versionOf(file)))))
    site.log(by, action, address)
  // The manual does not say whether a part of a complete release is complete.
  for (const file of files) {
    const rest = site.filesAt(versionOf(file))
    for (const part of when(rest.length > 0, file, ...rest)) {
      part.complete = 'perhaps'
      part.isServed = false
    }
  }
}

/** No POM names another, so a release is what one publisher has deployed to one groupId. */
function releaseOf(site: Site, { repository, artifact, version }): Stored[] {
  const filesOf = (each) => site.filesAt({ repository, artifact: each, version })
  const publisherOf = (each) =>
    (filesOf(each).find(({ extension }) => extension === 'pom') ?? filesOf(each)[0])?.by
  return ARTIFACTS.filter(
    (each) => groupOf(each) === groupOf(artifact) && publisherOf(each) === publisherOf(artifact),
  ).flatMap(filesOf)
}

function mayTakeBack(site: Site, { by, via, version, extension }, release: Stored[]): boolean {
  const isCommand = ['command', 'modules'].includes(via) && version && !extension
  const isOwn = (file) =>
    file.by === by && file.canBeTakenBack && writerRefusals(site, file).length === 0
  return isCommand && by !== 'anonymous' && release.length > 0 && release.every(isOwn)
}

function removerRefusals(site: Site, step): number[] {
  return [...denials(site, step.by, 'delete', step), ...writerRefusals(site, step)]
}

function takeFromTrash(site: Site, isTaken: (file: Stored) => boolean): void {
  site.trash = site.trash.map((files) => files.filter((file) => !isTaken(file)))
}
