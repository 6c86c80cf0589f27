import * as z from 'zod/mini'
import { adminSpec } from '../slice/index.ts'

const Usage = {
  objects: z.int(),
  sizeBytes: z.int(),
  /** Multipart uploads that are under way, and their parts. */
  uploads: z.int(),
  uploadBytes: z.int(),
}

const BucketSummary = z.object({
  blueprint: z.string(),
  bucket: z.string(),
  createdAt: z.string(),
  ...Usage,
})

export const BlueprintFiles = z.object({
  blueprint: z.string(),
  buckets: z.int(),
  ...Usage,
  /** What counts against the quota. */
  usedBytes: z.int(),
  /** Absent when the blueprint no longer requires the service. */
  quotaBytes: z.optional(z.int()),
})

const OfBlueprint = z.strictObject({
  blueprint: z.string().check(z.minLength(1), z.maxLength(128)),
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
  description: 'Show how much of its quota each blueprint uses',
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
  input: OfBlueprint,
  output: z.object({
    endpoint: z.string(),
    region: z.string(),
    accessKeyId: z.string(),
    secretAccessKey: z.string(),
  }),
})

export const purgeFiles = adminSpec({
  name: 'purge',
  description: 'Delete all buckets of a blueprint that no longer requires the service',
  right: 'administer',
  audit: { action: 'delete', subject: 'buckets of {blueprint}' },
  input: OfBlueprint,
  output: z.object({}),
})
