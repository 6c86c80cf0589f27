import * as z from 'zod/mini'
import type { Digest } from '../base/ids.ts'
import { parseJson } from '../base/json.ts'
import { RESOURCE_NAME } from '../base/names.ts'
import { err, ok, type Result } from '../base/result.ts'

/**
 * Names of a part's metadata files. They cannot clash with repository names, which contain no dots.
 */
export const MANIFEST = 'manifest.json'
export const SIGNATURE = 'manifest.dsse.json'
export const SBOM = 'sbom.cdx.json'
export const SET = 'set.sha256'
export const ADVISORIES = 'advisories.zip'
export const NOTICE = 'NOTICE.txt'

/**
 * Limit on files per part, which keeps manifests fast to read. 10,000 small files are about 100 MB.
 */
export const PART_FILES_MAX = 10_000

/** Size limit for a manifest. It allows about 400 bytes per file, plus room for long paths. */
export const MANIFEST_BYTES_MAX = 16 * 1_024 * 1_024

/** Size limit for the manifest's list of absent paths: about 40,000 paths. */
export const ANSWERS_BYTES_MAX = MANIFEST_BYTES_MAX / 4

/**
 * Size limit for a site's file list. At about 150 bytes per file, it is ten times what large builds
 * need.
 */
export const SET_BYTES_MAX = 128 * 1_024 * 1_024

/**
 * Site names use the same characters as repository and token names, because they become part of
 * file names and token names.
 */
export const SITE_NAME = /^[a-z0-9][a-z0-9_-]{0,39}$/

const Sha256 = z.pipe(
  z.string().check(z.regex(/^[0-9a-f]{64}$/)),
  z.transform((digest) => digest as Digest),
)
const Size = z.int().check(z.nonnegative())
const RepositoryName = z.string().check(z.regex(RESOURCE_NAME))

/**
 * A safe relative path in a repository. It has no empty, `.` or `..` segments, and no backslashes,
 * colons or control characters.
 */
const Path = z
  .string()
  .check(
    z.maxLength(1_024),
    z.regex(/^(?!.*(?:^|\/)\.{0,2}(?:\/|$))[^\\:\p{Cc}]+$/u, 'is not a safe relative path'),
  )

const FileLocation = { repository: RepositoryName, path: Path }

const File = z.object({
  ...FileLocation,
  sizeBytes: Size,
  sha256: Sha256,
  sha1: z.string().check(z.regex(/^[0-9a-f]{40}$/)),
  /** Time when the file was stored on the exporting server, in Unix milliseconds. */
  timeMs: Size,
  publisher: z.string(),
  /** The upstream that supplied the file. Absent for deployed files. */
  origin: z.optional(
    z.object({
      url: z.string(),
      checkedMs: Size,
      etag: z.optional(z.string()),
      lastModified: z.optional(z.string()),
    }),
  ),
})

/** An unmodified OSV export. */
const Advisories = z.object({
  sha256: Sha256,
  sizeBytes: Size,
  records: Size,
  /**
   * Time when the export was last confirmed as current. `newestMs` is the latest change of any
   * record.
   */
  checkedMs: Size,
  newestMs: Size,
  /** The text of `NOTICE`: the attribution that the records' licences require. */
  notice: z.string(),
})

/**
 * Format number of parts that contain advisories. Older versions of Aether reject these parts, but
 * still accept all others.
 */
export const FORMAT_WITH_ADVISORIES = 2

const Manifest = z.object({
  format: z.literal([1, FORMAT_WITH_ADVISORIES]),
  site: z.string().check(z.regex(SITE_NAME)),
  /**
   * Creation time in Unix milliseconds. If two manifests disagree about a file, the newer one wins,
   * regardless of import order.
   */
  createdMs: Size,
  files: z.readonly(z.array(File).check(z.maxLength(PART_FILES_MAX))),
  /** Release files that were exported to the site and have since been deleted. */
  withdrawn: z.readonly(z.array(z.object({ ...FileLocation, sha256: Sha256 }))),
  /** Prefixes of the Maven plugins among the files. */
  plugins: z.readonly(
    z.array(
      z.object({
        repository: RepositoryName,
        groupId: z.string(),
        artifactId: z.string(),
        prefix: z.string(),
        name: z.optional(z.string()),
      }),
    ),
  ),
  /**
   * Paths for which recorded builds got a 404. Older parts have neither `absent` nor `versions`.
   */
  absent: z.optional(z.readonly(z.array(Path))),
  /** For each artifact directory, the versions that were listed to recorded builds. */
  versions: z.optional(
    z.readonly(
      z.array(
        z.object({
          ...FileLocation,
          versions: z.readonly(z.array(z.string())),
          /** Whether this proxy may supply the artifact despite a claim. Older sites ignore it. */
          isShared: z.optional(z.boolean()),
        }),
      ),
    ),
  ),
  advisories: z.optional(Advisories),
  sbom: z.object({ sha256: Sha256 }),
  /**
   * All files that the site should have: those in this part, in the other parts and in earlier
   * bundles.
   */
  set: z.object({ sha256: Sha256, sizeBytes: Size, files: Size }),
})

/** The contents of one part of a bundle, and its references to the other parts. */
export type Manifest = z.output<typeof Manifest>
export type PartFile = Manifest['files'][number]
export type WithdrawnFile = Manifest['withdrawn'][number]
export type PartAdvisories = z.output<typeof Advisories>
export type PluginName = Manifest['plugins'][number]
export type VersionList = NonNullable<Manifest['versions']>[number]

/** The reason why a part is invalid. `detail` is a clause to embed in a message. */
export type PartRefusal = { readonly kind: 'malformed'; readonly detail: string }

/** Parses and validates a manifest. The caller is responsible for verifying its signature. */
export function parseManifest(bytes: Uint8Array): Result<Manifest, PartRefusal> {
  const json = parseJson(bytes)
  if (json === undefined) return malformed('the manifest is not JSON')
  const format = (json as { readonly format?: unknown } | null)?.format
  if (typeof format === 'number' && format > FORMAT_WITH_ADVISORIES) {
    return malformed(`the manifest has format ${format}, which requires a newer version of Aether`)
  }
  const { data, error } = z.safeParse(Manifest, json)
  if (data === undefined) {
    const [issue] = error.issues
    return malformed(`the manifest is invalid at ${issue?.path.join('.')}: ${issue?.message}`)
  }
  const names = new Set<string>()
  for (const file of data.files) {
    const name = nameOf(file)
    if (names.has(name)) return malformed(`the manifest lists ${name} twice`)
    names.add(name)
  }
  return ok(data)
}

export function malformed(detail: string): { readonly ok: false; readonly error: PartRefusal } {
  return err({ kind: 'malformed', detail })
}

/** Returns the name under which a file appears in a part and in the site's file list. */
export function nameOf({ repository, path }: Pick<PartFile, 'repository' | 'path'>): string {
  return `${repository}/${path}`
}

export type SetEntry = Pick<PartFile, 'repository' | 'path' | 'sha256'>

/** Formats a file list like `sha256sum`, so that `sha256sum -c` can verify unpacked parts. */
export function renderSet(files: readonly SetEntry[]): string {
  return files.map((file) => `${file.sha256}  ${nameOf(file)}\n`).join('')
}

export function parseSet(list: string): readonly SetEntry[] {
  return list.split('\n').flatMap((line) => {
    const [, sha256, repository, path] = /^([0-9a-f]{64}) {2}([^/]+)\/(.+)$/.exec(line) ?? []
    if (sha256 === undefined || repository === undefined || path === undefined) return []
    return { sha256: sha256 as Digest, repository, path }
  })
}
