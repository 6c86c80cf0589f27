/**
 * Checks that a path outside Maven's layout can be a file name. People type these paths, and often
 * forget the last part of the URL: `curl -T app.jar …/com/acme/app/1.0`.
 */
import { err, ok, type Result } from '../../../base/result.ts'
import { type OtherPath, parseLayout } from '../../model/layout.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { isDirectory } from '../../repositories/directories.ts'
import type { HostedRepository } from '../../repositories/repository.ts'
import { recordKeyOf } from '../../store/partition-key.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Tree } from '../../store/tree.ts'

type Parts = { readonly store: ArtifactStore; readonly tree: Tree }

/**
 * Matches `1.0`, `2.1.0-jre`, `3.0.Final` and `1-SNAPSHOT`, but not `1.0.jar`, `1.0.PNG` or a
 * digest.
 */
const VERSION = /^(?!.*\.(?:[0-9]*[a-z]|[A-Z]{3,4}$))[0-9]+(?:\.[0-9]|-SNAPSHOT$)/

/**
 * Rejects a path that looks like a version directory, is an existing directory, or whose parent is
 * a file. Two concurrent uploads can still create a file and a directory with the same name.
 */
export async function checkFileName(
  parts: Parts,
  repository: HostedRepository,
  { path, artifactDirectory }: OtherPath,
): Promise<Result<void, Refusal>> {
  const [name = '', artifactId] = path.split('/').reverse()
  if (artifactId !== undefined && VERSION.test(name)) {
    const example = `${path}/${artifactId}-${name}.jar`
    return reject(`${path} is a version directory. Add the file name: ${example}.`)
  }
  const isExistingDirectory = await isDirectory(parts, repository, path)
  if (!isExistingDirectory.ok) return isExistingDirectory
  if (isExistingDirectory.value)
    return reject(`${path} is a directory. Add a slash and the file name.`)
  const parentFile = await parts.store.file(
    recordKeyOf(repository.name, parseLayout(artifactDirectory)),
  )
  if (!parentFile.ok) return parentFile
  if (parentFile.value === undefined) return ok(undefined)
  return reject(`${artifactDirectory} is a file, not a directory. Choose another directory.`)
}

function reject(detail: string): Result<never, Refusal> {
  return err(refusal('policy', detail))
}
