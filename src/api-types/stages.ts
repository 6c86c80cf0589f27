/** The admin methods of `artifact-repo` for staged releases. */
import * as z from 'zod/mini'
import { adminSpec } from '../slice/index.ts'
import type { Infer } from './endpoint.ts'
import { REFUSABLE } from './repository-settings.ts'

/** A few jobs and those who approve a release. */
const NAMED_MAX = 50

const Id = z.string().check(z.minLength(1), z.maxLength(64))
const Amount = { files: z.int(), bytes: z.int() }

export const Stage = z.object({
  id: z.string(),
  /** Builds deploy to the server's URL with this path, and tests resolve from it. */
  path: z.string(),
  /** The destination. */
  repository: z.string(),
  state: z.enum(['open', 'publishing', 'published', 'dropped']),
  openedBy: z.string(),
  /** Who else may fill, publish and drop it. */
  with: z.array(z.string()),
  openedMs: z.number(),
  /** When it is dropped if it is still open. */
  expiresMs: z.number(),
  /** `g:a:v` of one of its modules, to tell stages apart. */
  artifact: z.optional(z.string()),
  /** Of a stage that has ended, such as `ci has dropped it`. */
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
  /** `g:a:v`, or the directory of files outside Maven's layout. Empty once the stage has ended. */
  artifacts: z.array(z.object({ artifact: z.string(), ...Amount })),
  warnings: z.array(z.string()),
}

const Checks = {
  /** A dependency on a SNAPSHOT is only a warning. */
  allowSnapshots: z.optional(z.boolean()),
  /** An advisory of this severity or worse is a fault. */
  failOn: z.optional(z.enum(REFUSABLE)),
  /** With `failOn`, a module that could not be checked in full is only a warning. */
  allowUnchecked: z.optional(z.boolean()),
}
export type StageChecks = Infer<z.ZodMiniObject<typeof Checks>>

export const DEFAULT_DESTINATION = 'releases'

/** Names of tokens, `user:<name>` or `trust:<rule>`. */
const Named = z._default(
  z.array(z.string().check(z.minLength(1), z.maxLength(300))).check(z.maxLength(NAMED_MAX)),
  [],
)

export const openStage = adminSpec({
  name: 'open-stage',
  description:
    'Open a stage, which collects the files of a release so that they can be published atomically',
  right: 'deploy:somewhere',
  audit: { action: 'open-stage' },
  input: z.strictObject({ repository: z._default(z.string(), DEFAULT_DESTINATION), with: Named }),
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
    with: Named,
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
    /** Also those that were published or dropped in the last day. */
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
  input: z.strictObject({ id: Id, ...Checks }),
  output: z.extend(Stage, { ...Contents, faults: z.array(StageFault) }),
  aliases: [{ method: 'GET', path: '/stages/{id}' }],
})
export type ShownStage = Infer<typeof showStage.output>

export const publishStage = adminSpec({
  name: 'publish-stage',
  description: 'Validate a stage and publish all its files to its repository; safe to retry',
  right: 'deploy:somewhere',
  audit: { action: 'publish-stage' },
  input: z.strictObject({ id: Id, ...Checks }),
  output: z.extend(Stage, Contents),
  aliases: [{ method: 'POST', path: '/stages/{id}/publish' }],
})
export type PublishedStage = Infer<typeof publishStage.output>

export const dropStage = adminSpec({
  name: 'drop-stage',
  description: 'Delete a stage with its files; safe to retry',
  right: 'deploy:somewhere',
  audit: { action: 'drop-stage' },
  input: z.strictObject({ id: Id }),
  output: Stage,
  aliases: [{ method: 'DELETE', path: '/stages/{id}' }],
})
