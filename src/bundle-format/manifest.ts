import * as z from 'zod/mini'
import type { Digest } from '../base/ids.ts'
import { parseJson } from '../base/json.ts'
import { err, ok, type Result } from '../base/result.ts'

/** Names of the files in a part that describe the others. No repository has a name with a dot. */
export const MANIFEST = 'manifest.json'
export const SIGNATURE = 'manifest.dsse.json'
export const SBOM = 'sbom.cdx.json'
export const SET = 'set.sha256'
export const ADVISORIES = 'advisories.zip'
export const NOTICE = 'NOTICE.txt'

/** More make manifests that are slow to read; 10,000 small files have about 100 MB. */
export const PART_FILES_MAX = 10_000

/** Some 400 bytes a file, with room for long paths. */
export const MANIFEST_BYTES_MAX = 16 * 1_024 * 1_024

/** For the paths that a manifest declares absent: some 40,000, in a quarter of its size. */
export const ANSWERS_BYTES_MAX = MANIFEST_BYTES_MAX / 4

/** Some 150 bytes for each of the files of a site; ten times what large builds need. */
export const SET_BYTES_MAX = 128 * 1_024 * 1_024

/**
 * Sites share the rule of repositories and tokens; the name is a part of the names of files and
 * tokens.
 */
export const SITE_NAME = /^[a-z0-9][a-z0-9_-]{0,39}$/

const Sha256 = z.pipe(
  z.string().check(z.regex(/^[0-9a-f]{64}$/)),
  z.transform((digest) => digest as Digest),
)
const Size = z.int().check(z.nonnegative())
const RepositoryName = z.string().check(z.regex(/^[a-z0-9][a-z0-9_-]{0,62}$/))

/**
 * A path below a repository: no step up, no empty or absolute name, nothing that a file system
 * reads in another way.
 */
const Path = z
  .string()
  .check(
    z.maxLength(1_024),
    z.regex(/^(?!.*(?:^|\/)\.{0,2}(?:\/|$))[^\\:\p{Cc}]+$/u, 'is not a safe relative path'),
  )

const Place = { repository: RepositoryName, path: Path }

const File = z.object({
  ...Place,
  sizeBytes: Size,
  sha256: Sha256,
  sha1: z.string().check(z.regex(/^[0-9a-f]{40}$/)),
  /** When it was stored where the part comes from, milliseconds since 1970, and by whom. */
  timeMs: Size,
  publisher: z.string(),
  /** The remote repository that had it; absent for what was deployed. */
  origin: z.optional(
    z.object({
      url: z.string(),
      checkedMs: Size,
      etag: z.optional(z.string()),
      lastModified: z.optional(z.string()),
    }),
  ),
})

/** An export of OSV, as it came. */
const Advisories = z.object({
  sha256: Sha256,
  sizeBytes: Size,
  records: Size,
  /** When its source last had no newer one, and the latest change of any record. */
  checkedMs: Size,
  newestMs: Size,
  /** The text of `NOTICE`: the attribution that the licences of the records ask for. */
  notice: z.string(),
})

/** Only a part with advisories has this format: older programs refuse it, and take all others. */
export const FORMAT_WITH_ADVISORIES = 2

const Manifest = z.object({
  format: z.literal([1, FORMAT_WITH_ADVISORIES]),
  site: z.string().check(z.regex(SITE_NAME)),
  /**
   * Milliseconds since 1970. Of two statements about a file the later one holds, in whatever order
   * they arrive.
   */
  createdMs: Size,
  files: z.readonly(z.array(File).check(z.maxLength(PART_FILES_MAX))),
  /** Releases that the site was given and that were deleted since. */
  withdrawn: z.readonly(z.array(z.object({ ...Place, sha256: Sha256 }))),
  /** The prefixes by which Maven finds the plugins among the files. */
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
  /** Files for which recorded builds got 404. Older parts lack this and the next. */
  absent: z.optional(z.readonly(z.array(Path))),
  /** By the directories of artifacts, those of their versions that recorded builds were shown. */
  versions: z.optional(
    z.readonly(
      z.array(
        z.object({
          ...Place,
          versions: z.readonly(z.array(z.string())),
          /** This proxy may supply the artifact despite a claim. Older sites ignore it. */
          isShared: z.optional(z.boolean()),
        }),
      ),
    ),
  ),
  advisories: z.optional(Advisories),
  sbom: z.object({ sha256: Sha256 }),
  /** Everything that the site should have: this part, all others, and what it was sent before. */
  set: z.object({ sha256: Sha256, sizeBytes: Size, files: Size }),
})

/** The contents of one part of a bundle, and its references to the other parts. */
export type Manifest = z.output<typeof Manifest>
export type PartFile = Manifest['files'][number]
export type Withdrawn = Manifest['withdrawn'][number]
export type PartAdvisories = z.output<typeof Advisories>
export type PluginName = Manifest['plugins'][number]
export type VersionList = NonNullable<Manifest['versions']>[number]

/** `detail` is a clause. */
export type PartRefusal = { readonly kind: 'malformed'; readonly detail: string }

/** Reads a manifest whose text has been vouched for, or will be. */
export function parseManifest(bytes: Uint8Array): Result<Manifest, PartRefusal> {
  const given = parseJson(bytes)
  if (given === undefined) return malformed('the manifest is not JSON')
  const { format } = given as { readonly format?: unknown }
  if (typeof format === 'number' && format > FORMAT_WITH_ADVISORIES) {
    return malformed(`the manifest has format ${format}, which requires a newer version of Aether`)
  }
  const { data, error } = z.safeParse(Manifest, given)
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

/** A file's name in a part, and in the list of the set. */
export function nameOf({ repository, path }: Pick<PartFile, 'repository' | 'path'>): string {
  return `${repository}/${path}`
}

export type Listed = Pick<PartFile, 'repository' | 'path' | 'sha256'>

/** The list of a set as `sha256sum` writes it, so that `sha256sum -c` checks unpacked parts. */
export function renderSet(files: readonly Listed[]): string {
  return files.map((file) => `${file.sha256}  ${nameOf(file)}\n`).join('')
}

export function parseSet(list: string): readonly Listed[] {
  return list.split('\n').flatMap((line) => {
    const [, sha256, repository, path] = /^([0-9a-f]{64}) {2}([^/]+)\/(.+)$/.exec(line) ?? []
    if (sha256 === undefined || repository === undefined || path === undefined) return []
    return { sha256: sha256 as Digest, repository, path }
  })
}
