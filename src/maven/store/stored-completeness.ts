import { ok, type Result } from '../../base/result.ts'
import { isComplete } from '../model/completeness.ts'
import type { FileFact } from '../model/file-fact.ts'
import type { Refusal } from '../model/refusal.ts'
import { type ArtifactKey, partitionKeyOf } from './partition-key.ts'
import type { ArtifactStore } from './store.ts'

/** Applies `isComplete` to a stored version, and reads its mark only if the files do not suffice. */
export async function readIsComplete(
  store: ArtifactStore,
  { repository, artifactDirectory }: ArtifactKey,
  version: string,
  files: readonly FileFact[],
): Promise<Result<boolean, Refusal>> {
  if (files.length === 0 || isComplete(files)) return ok(files.length > 0)
  const partitionKey = partitionKeyOf(repository, artifactDirectory)
  const marked = await store.mark({ partitionKey, path: artifactDirectory }, version)
  return marked.ok ? ok(isComplete(files, marked.value.mark)) : marked
}
