/** How files enter: docs/repository/repositories.md and blocks-and-promotion.md. */

import { addressOf, EXTENSIONS, HOSTED, PROXY, SNAPSHOT, sizeOf, versionOf } from '../universe.ts'
import { denials } from './access.ts'
import { anyOf, type Outcome, unless, when } from './outcome.ts'
import type { Site, Stored } from './site.ts'
import { isStopped } from './upstream.ts'

export const ADMISSION_RULES = {
  put(site: Site, step) {
    const hosted = site.membersOf(step.repository).filter((name) => name !== PROXY)
    if (hosted.length !== 1) return anyOf(405, ...when(step.by !== 'admin', 401, 403))
    const file = { ...step, repository: hosted[0], complete: 'no' }
    return deploy(site, [file], site.filesAt(file).length > 0 ? 200 : 201)
  },

  putMetadata(site: Site, step) {
    const refusals = writerRefusals(site, step)
    const effect = () => {
      for (const file of site.filesAt(step)) {
        if (file.complete !== 'yes') file.complete = file.by === step.by ? 'yes' : 'perhaps'
      }
    }
    return unless(
      refusals,
      { answer: 200, effect },
      ...when(!takesVersion(site, step), { answer: 400 }),
    )
  },

  uploadForm(site: Site, step) {
    const files = EXTENSIONS.map((extension) => ({ ...step, extension, complete: 'yes' }))
    return deploy(site, files, 204)
  },

  callDeploy(site: Site, step) {
    const file = { ...step, by: 'admin', complete: 'perhaps' }
    return refusedAs('refused', deploy(site, [file], 'stored'))
  },

  importBatch(site: Site, step) {
    const file = { ...step, by: 'admin', complete: 'no' }
    const change = isNew(site, file) ? 'replaced' : 'unchanged'
    return refusedAs(
      'skipped',
      deploy(site, [file], site.filesAt(file).length > 0 ? change : 'created'),
    )
  },

  importIntoProxy(site: Site, step) {
    const file = { ...step, repository: PROXY }
    const [copy] = site.filesAt(file)
    const refusals = [
      ...when(step.by !== 'admin', 401, 403, 405),
      ...when(site.isBlocked(file), 403),
      ...when(copy && copy.build !== file.build, 409),
    ]
    const effect = () => {
      site.store(file)
      site.log(file.by, 'import', addressOf(file))
    }
    // The same bytes turn a stopped copy into one that an administrator has brought.
    const again =
      copy && copy.by === undefined && isStopped(site, copy)
        ? { answer: 200, effect }
        : { answer: 200 }
    return unless(refusals, copy ? again : { answer: 201, effect })
  },

  promote(site: Site, { to, ...step }) {
    const sources = site.filesAt(step)
    const target = { ...step, repository: to }
    const files = sources.map((file) => ({
      ...file,
      repository: to,
      complete: 'yes',
      isServed: false,
      canBeTakenBack: false,
    }))
    const lacksFiles = sources.length < EXTENSIONS.length
    const refusals = [
      ...denials(site, step.by, 'read', step),
      ...writerRefusals(site, target),
      ...when(step.version === SNAPSHOT, 400),
      ...when(files.length === 0, 404),
      ...contentRefusals(site, files),
      ...when(replacedBy(site, files).length > 0, 409),
      ...when(lacksFiles && sources.every(({ complete }) => complete === 'no'), 409),
    ]
    const effect = () => {
      for (const source of sources) source.canBeTakenBack = false
      const added = files.filter((file) => isNew(site, file))
      if (added.length > 0) site.log(step.by, 'promote', addressOf(target))
      doubtCompleteness(site.filesAt(target))
      for (const file of added) site.store(file)
    }
    return refusedAs('refused', [
      ...unless(refusals, { answer: 'promoted', effect }),
      ...when(lacksFiles, { answer: 409 }),
    ])
  },
}

/** The rules for every way into a hosted repository: version policy, blocks, groups and quota. */
export function contentRefusals(site: Site, files: Stored[], leaving: Stored[] = []): number[] {
  if (files.length === 0) return []
  const growthBytes = sizeOf(files) - sizeOf(files.flatMap((file) => site.filesAt(file)))
  return [
    ...when(
      files.some((file) => !takesVersion(site, file)),
      400,
    ),
    ...when(
      files.some((file) => site.isBlocked(file)),
      403,
    ),
    ...when(
      files.some((file) => isNew(site, file) && site.changesGroup(file, leaving)),
      409,
    ),
    ...when(!hasRoom(site, files[0].repository, growthBytes), 507),
  ]
}

export function isNew(site: Site, file: Stored): boolean {
  return site.filesAt(file)[0]?.build !== file.build
}

/** The stored files that have the paths of these, and other bytes. */
export function replacedBy(site: Site, files: Stored[]): Stored[] {
  return files.filter((file) => isNew(site, file)).flatMap((file) => site.filesAt(file))
}

/** These files may have become complete. */
function doubtCompleteness(files: Stored[]): void {
  for (const file of files) if (file.complete === 'no') file.complete = 'perhaps'
}

/** Stores all files of one version, or none. Only its publisher replaces an incomplete release. */
function deploy(site: Site, files: Stored[], answer: unknown): Outcome[] {
  const [first] = files
  const replaced = replacedBy(site, files)
  const isFinal = (stored) =>
    stored.complete === 'yes' || stored.by !== first.by || stored.version === SNAPSHOT
  const siblings = site.filesAt(versionOf(first))
  const mayBeFinal = siblings.some((stored) => isFinal(stored) || stored.complete === 'perhaps')
  const refusals = [
    ...writerRefusals(site, first),
    ...contentRefusals(site, files),
    ...when(
      replaced.some((stored) => stored.isServed || isFinal(stored)),
      409,
    ),
  ]
  const effect = () => {
    if (first.complete !== 'no') doubtCompleteness(siblings)
    for (const file of replaced) site.trash.push([file])
    for (const file of files.filter((file) => isNew(site, file))) {
      file.canBeTakenBack = file.version !== SNAPSHOT
      site.store(file)
      site.log(file.by, 'deploy', addressOf(file))
    }
    if (first.complete === 'yes') for (const file of siblings) file.complete = 'yes'
  }
  return [
    ...unless(refusals, { answer, effect }),
    ...when(replaced.length > 0 && mayBeFinal, { answer: 409 }),
  ]
}

export function writerRefusals(site: Site, { by, ...place }): number[] {
  const isReserved = site.repositories[place.repository].adminOnly && by !== 'admin'
  return [...denials(site, by, 'deploy', place), ...when(isReserved, 401, 403)]
}

function takesVersion(site: Site, { repository, version }): boolean {
  return site.repositories[repository].versions !== (version === SNAPSHOT ? 'release' : 'snapshot')
}

function hasRoom(site: Site, repository: string, bytes: number): boolean {
  if (bytes <= 0 || !HOSTED.includes(repository)) return true
  return site.usedBytes(repository) + bytes <= site.repositories[repository].quota
}

/** For the entry points for whose refusals the manual names no status. */
function refusedAs(answer: string, outcomes: Outcome[]): Outcome[] {
  return outcomes.map((outcome) => (outcome.effect ? outcome : { answer }))
}
