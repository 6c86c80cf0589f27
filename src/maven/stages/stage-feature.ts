/**
 * The admin methods behind `aether stage`, and the jobs that expire stages and finish interrupted
 * publications.
 */
import {
  dropStage,
  listOutsideReleases,
  listStages,
  openStage,
  openStageRun,
  publishStage,
  showStage,
} from '../../api-types/stages.ts'
import type { Job, Jobs } from '../../base/jobs.ts'
import { ok } from '../../base/result.ts'
import { type AdminMethod, defineAdminMethod } from '../../slice/index.ts'
import { Completion } from '../lifecycle/publication/completion.ts'
import { isActiveStage } from '../repositories/stage-store.ts'
import { StageExpiry } from './stage-expiry.ts'
import { Stages, type StagesParts } from './stages.ts'

type Parts = Omit<StagesParts, 'contents' | 'onEnded'> & { readonly jobs: Jobs }

/** Interval of the recovery job. A run costs one read if there is no publication. */
const RECOVERY_INTERVAL_MS = 5_000

const EXPIRY_INTERVAL_MS = 10 * 60_000

/** Creates the stage feature. Its jobs run until the owner of `jobs` closes them. */
export function stageFeature(parts: Parts, contents: StagesParts['contents']) {
  const { jobs } = parts
  const expiry: Job = jobs.add({
    name: 'stage-expiry',
    intervalMs: EXPIRY_INTERVAL_MS,
    run: (signal) => new StageExpiry(parts).run(signal),
    failure: 'the files of finished stages could not be deleted; will retry',
  })
  const recovery = jobs.add({
    name: 'publication-recovery',
    intervalMs: RECOVERY_INTERVAL_MS,
    run: (signal) => new Completion(parts).recover(signal),
    failure:
      'this node could not finish publishing a release that another node started; will retry',
    backOff: 'none',
  })
  const stages = new Stages({
    context: parts.context,
    hosting: parts.hosting,
    store: parts.store,
    tree: parts.tree,
    repositories: parts.repositories,
    stageStore: parts.stageStore,
    journal: parts.journal,
    outbox: parts.outbox,
    admission: parts.admission,
    reservations: parts.reservations,
    removal: parts.removal,
    remover: parts.remover,
    reader: parts.reader,
    policy: parts.policy,
    blocks: parts.blocks,
    claims: parts.claims,
    ownership: parts.ownership,
    claimCheck: parts.claimCheck,
    advisories: parts.advisories,
    audit: parts.audit,
    sleep: parts.sleep,
    contents,
    onEnded: () => expiry.wake(),
  })
  return {
    stages,
    open() {
      expiry.start()
      recovery.start()
    },
  }
}

export function stageMethods(stages: () => Stages): AdminMethod[] {
  return [
    defineAdminMethod(openStage, (input, call) => stages().open(input.repository, input, call)),
    defineAdminMethod(openStageRun, (input, call) =>
      stages().openRun(input.repository, input, call),
    ),
    defineAdminMethod(listOutsideReleases, ({ id }, { principal }) =>
      stages().outsideReleases(id, principal),
    ),
    defineAdminMethod(listStages, async ({ repository, all = false }, { principal }) => {
      const listed = await stages().list(principal, (stage) => {
        if (repository !== undefined && stage.repository !== repository) return false
        return all || isActiveStage(stage)
      })
      return listed.ok ? ok({ stages: listed.value }) : listed
    }),
    defineAdminMethod(showStage, ({ id, ...checks }, call) => stages().show(id, checks, call)),
    defineAdminMethod(publishStage, ({ id, plan, ...checks }, call) =>
      stages().publish(id, checks, call, plan),
    ),
    defineAdminMethod(dropStage, ({ id, plan }, call) => stages().drop(id, call, plan)),
  ]
}
