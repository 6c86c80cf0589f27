/**
 * Whether a path can name a file. Maven's own files are not checked; others are named by people,
 * who forget the last part of a URL: `curl -T app.jar …/com/acme/app/1.0`.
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

/** `1.0`, `2.1.0-jre`, `3.0.Final`, `1-SNAPSHOT`; neither `1.0.jar`, `1.0.PNG` nor a digest. */
const VERSION = /^(?!.*\.(?:[0-9]*[a-z]|[A-Z]{3,4}$))[0-9]+(?:\.[0-9]|-SNAPSHOT$)/

/**
 * Refuses the name of a directory, and a file below a file. Two uploads at the same time may still
 * make one of each.
 */
export async function checkFileName(
  parts: Parts,
  repository: HostedRepository,
  { path, artifactDirectory }: OtherPath,
): Promise<Result<void, Refusal>> {
  const [name = '', artifactId] = path.split('/').reverse()
  if (artifactId !== undefined && VERSION.test(name)) {
    const example = `${path}/${artifactId}-${name}.jar`
    return refuse(`${path} is a version directory. Add the file name: ${example}.`)
  }
  const taken = await isDirectory(parts, repository, path)
  if (!taken.ok) return taken
  if (taken.value) return refuse(`${path} is a directory. Add a slash and the file name.`)
  const above = await parts.store.file(recordKeyOf(repository.name, parseLayout(artifactDirectory)))
  if (!above.ok) return above
  if (above.value === undefined) return ok(undefined)
  return refuse(`${artifactDirectory} is a file, not a directory. Choose another directory.`)
}

function refuse(detail: string): Result<never, Refusal> {
  return err(refusal('policy', detail))
}
