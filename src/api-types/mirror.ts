/** The admin methods of `artifact-repo` for air-gapped sites: recordings, bundle parts and keys. */
import * as z from 'zod/mini'
import { SITE_NAME } from '../bundle-format/index.ts'
import { adminSpec } from '../slice/index.ts'
import type { Infer } from './endpoint.ts'

const Texts = z.array(z.string())
const EmptyObject = z.object({})

export const Site = z.object({
  name: z.string(),
  /** Number of files that recorded builds requested. `sent` is how many of them were exported. */
  files: z.number(),
  sent: z.number(),
})
export type Site = Infer<typeof Site>

export const listSites = adminSpec({
  name: 'list-sites',
  description: 'List air-gapped sites with recorded builds',
  right: 'deploy',
  readOnly: true,
  input: EmptyObject,
  output: z.object({ sites: z.array(Site) }),
  aliases: [{ method: 'GET', path: '/mirror/sites' }],
})

export const startRecording = adminSpec({
  name: 'start-recording',
  description:
    'Start recording for an air-gapped site. Returns a read token; downloads made with that token are recorded',
  right: 'deploy',
  audit: { action: 'record', subject: 'site {site}' },
  input: z.strictObject({ site: z.string().check(z.regex(SITE_NAME)) }),
  usage:
    'The request body must specify a site: {"site":"site-a"}. Use at most 40 lowercase letters, digits, - and _.',
  output: z.object({ name: z.string(), site: z.string(), token: z.string() }),
  aliases: [{ method: 'POST', path: '/mirror/recordings', status: 201 }],
})

export const endRecording = adminSpec({
  name: 'end-recording',
  description:
    'Stop recording downloads for an air-gapped site, and revoke the token used for recording',
  right: 'deploy',
  audit: { action: 'revoke', subject: 'token {name}' },
  input: z.object({ name: z.string() }),
  /**
   * `files` counts all files served to this recording, including files that the site already
   * needed.
   */
  output: z.object({ name: z.string(), site: z.string(), files: z.optional(z.number()) }),
  aliases: [{ method: 'DELETE', path: '/mirror/recordings/{name}' }],
})

const Gav = { groupId: z.string(), artifactId: z.string(), version: z.string() }
const Versions = z.array(z.object(Gav))
const Files = z.array(
  z.object({ ...Gav, classifier: z.optional(z.string()), extension: z.string() }),
)

export const describeSite = adminSpec({
  name: 'describe-site',
  description: 'List the libraries and BOMs that were recorded for an air-gapped site',
  right: 'deploy',
  readOnly: true,
  /** With `isForProjects`, there are no `libraries`, and `boms` has only the hosted ones. */
  input: z.object({ site: z.string(), isForProjects: z.optional(z.boolean()) }),
  /** `attachments` has the files besides POMs and main jars, such as native libraries. */
  output: z.object({
    libraries: Versions,
    boms: Versions,
    attachments: z.optional(Files),
    isEmpty: z.optional(z.boolean()),
  }),
})

export const listUnsent = adminSpec({
  name: 'list-unsent',
  description: 'List the paths that were recorded for an air-gapped site, and not yet exported',
  right: 'deploy',
  readOnly: true,
  input: z.object({ site: z.string() }),
  output: z.object({ paths: Texts }),
})

/** Limit on lines per request, so that even the longest fit into a request body. */
export const PROJECT_LINES_MAX = 200

const Lines = Texts.check(z.maxLength(PROJECT_LINES_MAX))

export const resendFiles = adminSpec({
  name: 'resend-files',
  description: "Include the files that these coordinates name again in a site's next export",
  right: 'deploy',
  audit: { action: 'reset', subject: 'listed files of site {site}' },
  input: z.object({ site: z.string(), lines: Lines }),
  /** `files` counts those that had been exported. */
  output: z.object({ files: z.number() }),
})

export const setSiteSources = adminSpec({
  name: 'set-site-sources',
  description: "Set whether a site's bundles include sources jars",
  right: 'administer',
  audit: { action: 'set', subject: 'sources for site {site}: {sources}' },
  input: z.object({ site: z.string(), sources: z.boolean() }),
  output: EmptyObject,
})

export const listSiteSources = adminSpec({
  name: 'list-site-sources',
  description: "List the sources jars to record before a site's next export",
  right: 'administer',
  readOnly: true,
  input: z.object({ site: z.string() }),
  output: z.object({
    sources: z.boolean(),
    unrecorded: z.array(z.object({ repository: z.string(), path: z.string() })),
  }),
})

export const nextPart = adminSpec({
  name: 'next-part',
  description:
    'Get the next bundle part for a site. The response is one line of JSON, followed by the file contents',
  right: 'administer',
  streams: 'response',
  /**
   * If `advisories` is set, the last part includes this server's advisories, unless the site
   * already has them.
   */
  input: z.object({ site: z.string(), advisories: z.optional(z.boolean()) }),
  output: z.object({ isComplete: z.literal(true) }),
  aliases: [{ method: 'GET', path: '/mirror/sites/{site}/next' }],
})

export const confirmPart = adminSpec({
  name: 'confirm-part',
  description:
    'Confirm that a bundle part was exported. The request body is one line of JSON that contains the manifest',
  right: 'administer',
  audit: { action: 'export' },
  streams: 'request',
  input: EmptyObject,
  output: EmptyObject,
  aliases: [{ method: 'PUT', path: '/mirror/sent' }],
})

export const resetSite = adminSpec({
  name: 'reset-site',
  description: "Include all of a site's files again in the next export",
  right: 'administer',
  audit: { action: 'reset', subject: 'site {site}' },
  input: z.object({ site: z.string() }),
  output: EmptyObject,
  aliases: [{ method: 'POST', path: '/mirror/sites/{site}/again' }],
})

/** The changes that importing a bundle part would make on this server. */
export const PartPreview = z.object({
  /** The files that the client must send, by their index in the manifest. */
  lacking: z.array(z.number()),
  /** Whether the client must also send the file list of the whole bundle. */
  wantsSet: z.boolean(),
  refused: z.array(z.object({ name: z.string(), why: z.string() })),
  /** Files that a later part has withdrawn. */
  withdrawn: Texts,
  /** Files on the server that the part withdraws, and so moves to the trash. */
  removes: z.optional(Texts),
  /** The proxy repositories (`repositories`) and `hosted` repositories to add. */
  repositories: z.array(z.object({ name: z.string(), url: z.string() })),
  hosted: z.optional(Texts),
  /** Proxy repositories that would receive SNAPSHOT versions, but currently list only releases. */
  forSnapshots: z.optional(Texts),
  /** Whether the part brings a file for which a build got a 404, which it may have cached. */
  needsUpdate: z.optional(z.boolean()),
  /** Proxy repositories that are not offline. */
  online: z.optional(Texts),
  /**
   * The state of the part's advisories, if it has any. `outdated` means that the server's are
   * newer.
   */
  advisories: z.optional(z.enum(['lacking', 'present', 'outdated'])),
  signers: z.optional(Texts),
})
export type PartPreview = Infer<typeof PartPreview>

export const examinePart = adminSpec({
  name: 'examine-part',
  description:
    'Preview what a bundle part would change. The request body is one line of JSON that contains the manifest',
  right: 'administer',
  streams: 'request',
  input: EmptyObject,
  output: PartPreview,
  aliases: [{ method: 'POST', path: '/mirror/parts' }],
})

export const importPart = adminSpec({
  name: 'import-part',
  description:
    'Import a bundle part. The request body is one line of JSON that contains the manifest, followed by the file contents',
  right: 'administer',
  audit: { action: 'import' },
  streams: 'request',
  input: EmptyObject,
  output: EmptyObject,
  aliases: [{ method: 'PUT', path: '/mirror/parts' }],
})

const MissingFile = z.object({ repository: z.string(), path: z.string(), sha256: z.string() })

export const listMissing = adminSpec({
  name: 'list-missing',
  description:
    'List the files that are missing because their bundle part has not been imported yet. Needs a token',
  right: 'read',
  readOnly: true,
  input: EmptyObject,
  output: z.object({
    sites: z.array(
      z.object({ site: z.string(), files: z.number(), missing: z.array(MissingFile) }),
    ),
  }),
  aliases: [{ method: 'GET', path: '/mirror/missing' }],
})

export const listWanted = adminSpec({
  name: 'list-wanted',
  description:
    'List the artifacts that builds could not download from offline proxies. Needs a token',
  right: 'read',
  readOnly: true,
  /**
   * With `project`, the result has those of its `lines` that the repository lacks, instead of the
   * requests of builds. Names in or below its `groups` are held back. Of the versions in `present`,
   * the result has as `bundled` the unblocked ones that a bundle has brought through a proxy.
   */
  input: z.object({
    project: z.optional(
      z.object({
        repository: z.string(),
        lines: Lines,
        groups: Texts,
        present: z.optional(Lines),
      }),
    ),
  }),
  /**
   * `heldBack` has the names that may be our own. `isFull` means that the oldest requests may have
   * been dropped.
   */
  output: z.object({
    wanted: Texts,
    heldBack: z.optional(Texts),
    bundled: z.optional(Texts),
    isFull: z.boolean(),
  }),
})

export const getSigningKey = adminSpec({
  name: 'signing-key',
  description: 'Get the public key for verifying exported bundle parts',
  right: 'administer',
  readOnly: true,
  input: EmptyObject,
  output: z.object({ publicKey: z.string() }),
  aliases: [{ method: 'GET', path: '/mirror/key' }],
})

export const listTrustedKeys = adminSpec({
  name: 'list-trusted-keys',
  description: 'List the keys that are trusted to sign imported bundle parts',
  right: 'administer',
  readOnly: true,
  input: EmptyObject,
  output: z.object({ keys: Texts }),
  aliases: [{ method: 'GET', path: '/mirror/trusted' }],
})

export const KEY_USAGE =
  'The request body must contain an Ed25519 public key: {"key":"MCow…","isTrusted":true}.'

export const trustKey = adminSpec({
  name: 'trust-key',
  description: 'Trust or stop trusting a public key',
  right: 'administer',
  audit: { action: 'trust' },
  input: z.strictObject({ key: z.string(), isTrusted: z.boolean() }),
  usage: KEY_USAGE,
  output: listTrustedKeys.output,
  aliases: [{ method: 'PATCH', path: '/mirror/trusted' }],
})
