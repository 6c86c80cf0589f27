import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { err, ok, type Result } from '../../../base/result.ts'
import { TomlFile } from '../../../base/toml.ts'
import { type Failure, fileFailure } from '../../../client/failure.ts'
import type { Configuration, RepositoryEntry } from '../../../configuration/configuration.ts'
import { repositoryEntry } from '../../../configuration/entries.ts'
import { ConfigurationFile } from '../../../configuration/read-file.ts'
import { mergeEntry, withExistingMembers } from '../../../migration/merge.ts'
import type { Translation } from '../../../migration/translation.ts'
import { originalOf } from '../../../migration/written-files.ts'
import type { Session } from '../../session/session.ts'
import { planFile } from '../config/config.ts'

type Translated = Pick<Configuration, 'repositories' | 'grants'>

/**
 * Returns the source server's current configuration, merged with the user's edits to the file at
 * `path`. The edits are found by comparing the file with its original, the unedited copy that was
 * saved beside it.
 */
export async function withEdits(
  translation: Translation,
  path: string,
  session: Session,
): Promise<Result<Configuration, Failure>> {
  const plan = await planFile(path, { prune: false, needsSecrets: false }, session)
  if (!plan.ok) return plan
  const { file, state } = plan.value
  const saved = await readOriginal(resolve(session.environment.cwd, originalOf(path)))
  if (!saved.ok) return saved
  const original = saved.value
  // Without the original, every difference counts as an edit, so the file is used as it is.
  if (original === undefined) return ok(file)
  const merged = new Map<string, RepositoryEntry>(file.repositories)
  for (const [name, sourceRepository] of translation.repositories) {
    const base = original.repositories.get(name)
    const edited = file.repositories.get(name)
    const current = repositoryEntry(sourceRepository)
    // If only one of the original and the edited file has the repository, the user added or removed
    // it, and that edit is kept.
    if (base === undefined && edited === undefined) merged.set(name, current)
    if (base && edited) merged.set(name, mergeEntry(base, current, edited).entry)
  }
  for (const name of original.repositories.keys()) {
    if (!translation.repositories.has(name)) merged.delete(name)
  }
  const repositories = withExistingMembers(merged, state.repositories)
  const isNewGrant = (key: string) => !original.grants.has(key)
  const grants = [
    ...[...file.grants].filter(([key]) => translation.grants.has(key) || isNewGrant(key)),
    ...[...translation.grants].filter(([key]) => isNewGrant(key)),
  ]
  const { blocks, trust, webhooks } = file
  return ok({ repositories, grants: new Map(grants), blocks, trust, webhooks })
}

/** Reads the saved original. Returns undefined if it does not exist or is not valid TOML. */
async function readOriginal(path: string): Promise<Result<Translated | undefined, Failure>> {
  let bytes: Uint8Array
  try {
    bytes = await readFile(path)
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    return code === 'ENOENT' ? ok(undefined) : err(fileFailure(path, error))
  }
  const toml = TomlFile.read(bytes)
  return ok(toml.ok ? new ConfigurationFile(toml.value.table) : undefined)
}
