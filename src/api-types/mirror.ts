/** Admin methods of the artifact repository for closed networks: recordings, parts and keys. */
import * as z from 'zod/mini'
import { SITE_NAME } from '../bundle-format/index.ts'
import { adminSpec } from '../slice/index.ts'
import type { Infer } from './endpoint.ts'

const Texts = z.array(z.string())
const Nothing = z.object({})

export const Site = z.object({
  name: z.string(),
  /** Files that recorded builds have asked for, and how many of them were exported. */
  files: z.number(),
  sent: z.number(),
})
export type Site = Infer<typeof Site>

export const listSites = adminSpec({
  name: 'list-sites',
  description: 'List air-gapped sites with recorded builds',
  right: 'deploy',
  readOnly: true,
  input: Nothing,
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
  /** `files`: how many this recording was served, whether or not the site needed them before. */
  output: z.object({ name: z.string(), site: z.string(), files: z.optional(z.number()) }),
  aliases: [{ method: 'DELETE', path: '/mirror/recordings/{name}' }],
})

export const nextPart = adminSpec({
  name: 'next-part',
  description:
    'Get the next bundle part for a site. The response is one line of JSON, followed by the file contents',
  right: 'administer',
  streams: 'response',
  /** With `advisories`, the last part has those of this server, if the site lacks them. */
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
  input: Nothing,
  output: Nothing,
  aliases: [{ method: 'PUT', path: '/mirror/sent' }],
})

export const resetSite = adminSpec({
  name: 'reset-site',
  description: "Include all of a site's files again in the next export",
  right: 'administer',
  audit: { action: 'reset', subject: 'site {site}' },
  input: z.object({ site: z.string() }),
  output: Nothing,
  aliases: [{ method: 'POST', path: '/mirror/sites/{site}/again' }],
})

/** What a part would change here. */
export const Examined = z.object({
  /** The files to send, by their position in the manifest. */
  lacking: z.array(z.number()),
  /** The list of the whole set is wanted too. */
  wantsSet: z.boolean(),
  refused: z.array(z.object({ name: z.string(), why: z.string() })),
  /** Files that a later part has withdrawn. */
  withdrawn: Texts,
  /** Files of the server that the part withdraws, and so moves to the trash. */
  removes: z.optional(Texts),
  /** Proxy and hosted repositories to add. */
  repositories: z.array(z.object({ name: z.string(), url: z.string() })),
  hosted: z.optional(Texts),
  /** Proxy repositories that get SNAPSHOT versions, and so far list only releases. */
  forSnapshots: z.optional(Texts),
  /** Proxy repositories that are not offline. */
  online: z.optional(Texts),
  /** Of a part with advisories. `outdated`: the server has newer ones. */
  advisories: z.optional(z.enum(['lacking', 'present', 'outdated'])),
  signers: z.optional(Texts),
})
export type Examined = Infer<typeof Examined>

export const examinePart = adminSpec({
  name: 'examine-part',
  description:
    'Preview what a bundle part would change. The request body is one line of JSON that contains the manifest',
  right: 'administer',
  streams: 'request',
  input: Nothing,
  output: Examined,
  aliases: [{ method: 'POST', path: '/mirror/parts' }],
})

export const importPart = adminSpec({
  name: 'import-part',
  description:
    'Import a bundle part. The request body is one line of JSON that contains the manifest, followed by the file contents',
  right: 'administer',
  audit: { action: 'import' },
  streams: 'request',
  input: Nothing,
  output: Nothing,
  aliases: [{ method: 'PUT', path: '/mirror/parts' }],
})

const MissingFile = z.object({ repository: z.string(), path: z.string(), sha256: z.string() })

export const listMissing = adminSpec({
  name: 'list-missing',
  description:
    'List the files that are missing because their bundle part has not been imported yet',
  right: 'read',
  readOnly: true,
  input: Nothing,
  output: z.object({
    sites: z.array(
      z.object({ site: z.string(), files: z.number(), missing: z.array(MissingFile) }),
    ),
  }),
  aliases: [{ method: 'GET', path: '/mirror/missing' }],
})

export const getSigningKey = adminSpec({
  name: 'signing-key',
  description: 'Get the public key for verifying exported bundle parts',
  right: 'administer',
  readOnly: true,
  input: Nothing,
  output: z.object({ publicKey: z.string() }),
  aliases: [{ method: 'GET', path: '/mirror/key' }],
})

export const listTrustedKeys = adminSpec({
  name: 'list-trusted-keys',
  description: 'List the keys that are trusted to sign imported bundle parts',
  right: 'administer',
  readOnly: true,
  input: Nothing,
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
