import * as z from 'zod'
import { parseBytes } from '../../base/quantity.ts'
import { boolean, quantity } from '../../slice/index.ts'
import { parseS3Url } from '../../storage/s3-client/index.ts'

/**
 * Minimum cache size: room for one chunk for each of the 16 concurrent downloads from the store.
 */
const CACHE_BYTES_MIN = 64 * 1_024 * 1_024

const Location = z.string().transform((url, { issues }) => {
  const location = parseS3Url(url)
  if (location !== undefined) return location
  issues.push({ code: 'custom', message: 'must be like "s3://bucket/prefix"', input: url })
  return z.NEVER
})

const CacheSize = quantity(parseBytes, 'must be a size of at least "64MB"', CACHE_BYTES_MIN)

/** An object store for the content of large files. */
export const StorageSection = z.strictObject({
  /** Required. `s3://bucket/prefix` in an existing bucket. */
  s3: Location,
  /** The size of this node's disk cache for the object store, at least 64 MB. */
  cache: z.prefault(CacheSize, '10GB'),
  /** Copies all content back to the disks, so that you can stop using the object store. */
  moveBack: z._default(boolean(), false),
})

export type StorageSettings = z.output<typeof StorageSection>
