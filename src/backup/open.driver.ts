import { resolve } from 'node:path'
import { isS3Url, parseS3Url } from '../storage/s3-client/index.ts'
import { BackupDirectory } from './directory.driver.ts'
import { backupFailure } from './failure.ts'
import { S3Storage } from './s3-storage.driver.ts'
import { DiskStorage } from './storage.disk.ts'

/**
 * Opens the backup directory at a path, which may be relative to `cwd`, or at `s3://bucket/prefix`.
 */
export async function openBackups(pathOrUrl: string, cwd: string): Promise<BackupDirectory> {
  if (!isS3Url(pathOrUrl)) return new BackupDirectory(new DiskStorage(resolve(cwd, pathOrUrl)))
  const location = parseS3Url(pathOrUrl)
  if (location === undefined) {
    throw backupFailure(`${pathOrUrl} has no bucket name`, 'Write it as s3://bucket/prefix.')
  }
  const { openS3 } = await import('../storage/s3-client/s3.http.ts')
  const store = await openS3(location)
  return new BackupDirectory(new S3Storage(store), store)
}
