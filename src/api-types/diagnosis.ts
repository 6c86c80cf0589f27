/** The explanation of a request that failed a build. */
import * as z from 'zod/mini'
import { adminSpec } from '../slice/index.ts'
import type { Infer } from './endpoint.ts'
import { listTrash } from './lifecycle.ts'

/** Longer than any valid path, or any answer of the server that the console quotes. */
const TEXT_LENGTH_MAX = 2_000

const Text = z.string().check(z.maxLength(TEXT_LENGTH_MAX))

/** What a build's log says about a request. The log itself is never sent. */
const DiagnosedRequest = z.object({
  groupId: Text,
  artifactId: Text,
  version: z.optional(Text),
  /** A version that is not fixed, such as `[1,2)`, `1.+` or `RELEASE`. */
  range: z.optional(Text),
  /** The file's path in the repository. */
  path: z.optional(Text),
  tool: z.optional(z.enum(['Maven', 'Gradle', 'sbt'])),
  /** The host and port of the URL. */
  host: z.optional(Text),
  /** Whether that is not a known address of this server. */
  isOtherHost: z.optional(z.boolean()),
  /** Absent if there was no URL, or if it is not that of a repository. */
  repository: z.optional(Text),
  isDeploy: z.optional(z.boolean()),
  status: z.optional(z.int()),
  /** The reason that came with the status. */
  quote: z.optional(Text),
  /** Whether the tool repeated the result of an earlier request. */
  isCached: z.optional(z.boolean()),
  /** Whether the artifact has the groupId and version of the project that needs it. */
  isSibling: z.optional(z.boolean()),
  /** Whether the artifact is the parent of the project. */
  isParent: z.optional(z.boolean()),
  /** The library whose POM names the artifact, as `group:artifact:version`. */
  neededBy: z.optional(Text),
})
export type DiagnosedRequest = Infer<typeof DiagnosedRequest>

const Deletion = listTrash.output.shape.items.def.element
export type Deletion = Infer<typeof Deletion>

const Reason = z.union([
  z.object({
    text: z.string(),
    /** `hidden`: the permissions of the build's token may explain the failure. */
    kind: z.enum(['blocked', 'refused', 'found', 'missing', 'elsewhere', 'hidden']),
  }),
  z.object({ text: z.string(), kind: z.literal('deleted'), deletion: Deletion }),
  z.object({ text: z.string(), kind: z.literal('failed'), repository: z.string() }),
  z.object({ text: z.string(), kind: z.literal('skipped'), remedy: z.optional(z.string()) }),
])
export type Reason = Infer<typeof Reason>

const Diagnosis = z.object({
  /** The decisive reason is first. */
  reasons: z.array(Reason),
  /** Whether a request for the artifact would be forwarded to an upstream. */
  reachesUpstream: z.boolean(),
  /** Stored versions that resemble the requested version, if that is missing. */
  nearby: z.array(z.string()),
})
export type Diagnosis = Infer<typeof Diagnosis>

export const diagnoseRequest = adminSpec({
  name: 'diagnose',
  description: "Explain why a build's download or deploy failed, without upstream requests",
  right: 'read:somewhere',
  readOnly: true,
  input: DiagnosedRequest,
  output: Diagnosis,
})
