import * as z from 'zod/mini'
import { adminSpec } from '../slice/index.ts'

const Usage = {
  objects: z.int(),
  sizeBytes: z.int(),
  /** Number of multipart uploads in progress. `uploadBytes` is the size of their parts. */
  uploads: z.int(),
  uploadBytes: z.int(),
}

const BucketSummary = z.object({
  blueprint: z.string(),
  bucket: z.string(),
  createdAt: z.string(),
  /** Names under which anonymous requests can read the bucket's public objects. */
  publicNames: z.optional(z.array(z.string())),
  ...Usage,
})

export const BlueprintFiles = z.object({
  blueprint: z.string(),
  buckets: z.int(),
  ...Usage,
  /** Bytes that count against the quota. */
  usedBytes: z.int(),
  /** The blueprint's quota. Absent if the blueprint has stopped requiring the service. */
  quotaBytes: z.optional(z.int()),
})

const Name = z.string().check(z.minLength(1), z.maxLength(128))

const BlueprintInput = z.strictObject({ blueprint: Name })

const BrowsePosition = z.strictObject({
  blueprint: Name,
  bucket: Name,
  prefix: z.optional(z.string()),
  /** The key or folder after which the page begins. */
  after: z.optional(z.string()),
})

/** An object or folder. A folder has only `name` and `opens`, the input that lists its contents. */
const BrowsedEntry = z.object({
  name: z.string(),
  opens: z.optional(BrowsePosition),
  sizeBytes: z.optional(z.int()),
  contentType: z.optional(z.string()),
  modifiedAt: z.optional(z.string()),
  isPublic: z.optional(z.boolean()),
})

export const listBuckets = adminSpec({
  name: 'list',
  description: 'List the buckets of all blueprints',
  right: 'administer',
  readOnly: true,
  input: z.object({}),
  output: z.object({ buckets: z.array(BucketSummary) }),
})

export const getFileStats = adminSpec({
  name: 'stats',
  description: 'Show quota usage per blueprint',
  right: 'administer',
  readOnly: true,
  input: z.strictObject({ blueprint: z.optional(z.string()) }),
  output: z.object({ blueprints: z.array(BlueprintFiles) }),
})

export const getAccessKey = adminSpec({
  name: 'key',
  description: 'Show the endpoint and the access key of a blueprint',
  right: 'administer',
  audit: { action: 'show', subject: 'access key of {blueprint}' },
  input: BlueprintInput,
  output: z.object({
    endpoint: z.string(),
    region: z.string(),
    accessKeyId: z.string(),
    secretAccessKey: z.string(),
  }),
})

export const browseBucket = adminSpec({
  name: 'browse',
  description: 'List a page of the folders and objects below a prefix',
  right: 'administer',
  readOnly: true,
  input: BrowsePosition,
  output: z.object({
    entries: z.array(BrowsedEntry),
    breadcrumbs: z.array(z.object({ label: z.string(), opens: BrowsePosition })),
    nextPage: z.optional(BrowsePosition),
  }),
})

export const publishBucket = adminSpec({
  name: 'publish',
  description: "Allow anonymous reads of a bucket's public-read objects at a public URL",
  right: 'administer',
  audit: { action: 'create', subject: 'public name of the bucket {bucket} of {blueprint}' },
  input: z.strictObject({
    blueprint: Name,
    bucket: Name,
    name: z
      .optional(Name)
      .check(z.describe('Must be unique in the cluster. Defaults to the bucket name.')),
  }),
  output: z.object({ name: z.string(), url: z.string() }),
})

export const unpublishBucket = adminSpec({
  name: 'unpublish',
  description: 'Remove the public URLs of a bucket',
  right: 'administer',
  audit: { action: 'delete', subject: 'public names of the bucket {bucket} of {blueprint}' },
  input: z.strictObject({ blueprint: Name, bucket: Name }),
  output: z.object({ names: z.array(z.string()) }),
})

export const purgeFiles = adminSpec({
  name: 'purge',
  description: 'Delete all buckets of a blueprint that no longer lists this service in `requires`',
  right: 'administer',
  audit: { action: 'delete', subject: 'buckets of {blueprint}' },
  input: BlueprintInput,
  output: z.object({}),
})
