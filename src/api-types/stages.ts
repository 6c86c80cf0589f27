/** The admin methods of `artifact-repo` for staged releases. */
import * as z from 'zod/mini'
import { adminSpec } from '../slice/index.ts'
import { type Infer, WithPlan } from './endpoint.ts'
import { REFUSABLE } from './repository-settings.ts'

/** Limit on the principals that share a stage: enough for a few jobs and the release approvers. */
const COLLABORATORS_MAX = 50

const Id = z.string().check(z.minLength(1), z.maxLength(64))
const Amount = { files: z.int(), bytes: z.int() }

export const Stage = z.object({
  id: z.string(),
  /** The stage's URL path on the server. Builds deploy to it, and tests resolve from it. */
  path: z.string(),
  /** The repository to which the stage is published. */
  repository: z.string(),
  state: z.enum(['open', 'publishing', 'published', 'dropped']),
  openedBy: z.string(),
  /** Other principals that may upload to, publish and drop the stage. */
  with: z.array(z.string()),
  openedMs: z.number(),
  /** Time at which the stage is dropped if it is still open. */
  expiresMs: z.number(),
  /** `g:a:v` of one module in the stage, to help identify the stage. */
  artifact: z.optional(z.string()),
  /** The advisory gate that applies unless a request names another. */
  failOn: z.optional(z.enum(REFUSABLE)),
  /** How the stage was closed, such as `ci has dropped it`. */
  outcome: z.optional(z.string()),
})
export type Stage = Infer<typeof Stage>

export const StageFault = z.object({
  kind: z.enum(['empty', 'rule', 'incomplete', 'exists', 'missing', 'snapshot', 'advisory']),
  detail: z.string(),
})
export type StageFault = Infer<typeof StageFault>

const Contents = {
  ...Amount,
  /** `g:a:v`, or the directory of files outside Maven's layout. */
  artifacts: z.array(z.object({ artifact: z.string(), ...Amount })),
  warnings: z.array(z.string()),
}

export const ReleaseChecks = {
  /** Treats a SNAPSHOT dependency as a warning instead of an error. */
  allowSnapshots: z.optional(z.boolean()),
  /** Treats an advisory of this severity or higher as an error. */
  failOn: z.optional(z.enum(REFUSABLE)),
  /** With `failOn`, treats a module that could not be fully checked as a warning. */
  allowUnchecked: z.optional(z.boolean()),
}
export type StageChecks = Infer<z.ZodMiniObject<typeof ReleaseChecks>>

export const DEFAULT_DESTINATION = 'releases'

/** Principals that share a stage: token names, `user:<name>` or `trust:<rule>`. */
const Collaborators = z._default(
  z.array(z.string().check(z.minLength(1), z.maxLength(300))).check(z.maxLength(COLLABORATORS_MAX)),
  [],
)

export const openStage = adminSpec({
  name: 'open-stage',
  description:
    'Open a stage, which collects the files of a release so that they can be published atomically',
  right: 'deploy:somewhere',
  audit: { action: 'open-stage' },
  input: z.strictObject({
    repository: z._default(z.string(), DEFAULT_DESTINATION),
    with: Collaborators,
  }),
  output: Stage,
  aliases: [{ method: 'POST', path: '/stages', status: 201 }],
})

export const openStageRun = adminSpec({
  name: 'open-stage-run',
  description:
    'Open a stage for `aether stage run`. That command directs the uploads of a build into the stage',
  right: 'deploy:somewhere',
  audit: { action: 'open-stage' },
  input: z.strictObject({
    /** If absent, the first upload chooses the destination. */
    repository: z.optional(z.string()),
    with: Collaborators,
    failOn: ReleaseChecks.failOn,
  }),
  output: z.extend(Stage, {
    /** The repositories for which the caller may stage a release. */
    destinations: z.array(z.string()),
  }),
})
export type StageRun = Infer<typeof openStageRun.output>

export const listOutsideReleases = adminSpec({
  name: 'outside-releases',
  description:
    'List the releases that the caller deployed directly to a repository while this stage was open',
  right: 'deploy:somewhere',
  readOnly: true,
  input: z.strictObject({ id: Id }),
  output: z.object({
    releases: z.array(z.object({ repository: z.string(), artifact: z.string() })),
    hasMore: z.boolean(),
  }),
})
export type OutsideReleases = Infer<typeof listOutsideReleases.output>

export const listStages = adminSpec({
  name: 'stages',
  description: 'List the stages that the caller may publish, newest first',
  right: 'deploy:somewhere',
  readOnly: true,
  input: z.strictObject({
    repository: z.optional(z.string()),
    /** Includes the stages that were published or dropped in the last day. */
    all: z.optional(z.boolean()),
  }),
  output: z.object({ stages: z.array(Stage) }),
  aliases: [{ method: 'GET', path: '/stages' }],
})

export const showStage = adminSpec({
  name: 'stage',
  description: "Show a stage's contents and any problems that prevent publishing",
  right: 'deploy:somewhere',
  readOnly: true,
  input: z.strictObject({ id: Id, ...ReleaseChecks }),
  output: z.extend(Stage, { ...Contents, faults: z.array(StageFault), ...WithPlan }),
  aliases: [{ method: 'GET', path: '/stages/{id}' }],
})
export type ShownStage = Infer<typeof showStage.output>

export const publishStage = adminSpec({
  name: 'publish-stage',
  description: 'Validate a stage and publish all its files to its repository; safe to retry',
  right: 'deploy:somewhere',
  audit: { action: 'publish-stage' },
  input: z.strictObject({ id: Id, ...ReleaseChecks, ...WithPlan }),
  output: z.extend(Stage, Contents),
  aliases: [{ method: 'POST', path: '/stages/{id}/publish' }],
})
export type PublishedStage = Infer<typeof publishStage.output>

export const dropStage = adminSpec({
  name: 'drop-stage',
  description: 'Delete a stage with its files; safe to retry',
  right: 'deploy:somewhere',
  audit: { action: 'drop-stage' },
  input: z.strictObject({ id: Id, ...WithPlan }),
  output: Stage,
  aliases: [{ method: 'DELETE', path: '/stages/{id}' }],
})
