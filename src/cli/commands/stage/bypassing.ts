/**
 * Finds modules that a build deployed directly to the destination repository, bypassing its stage.
 */
import { type BrowseEntry, browse, getPom } from '../../../api-types/catalog.ts'
import { ARTIFACT_REPO } from '../../../api-types/repositories.ts'
import type { ShownStage } from '../../../api-types/stages.ts'
import { ok, type Result } from '../../../base/result.ts'
import type { Failure } from '../../../client/failure.ts'
import { callAdmin } from '../../session/call-admin.ts'
import type { Session } from '../../session/session.ts'

/**
 * Returns the modules, as `g:a:v`, that were deployed after the stage was opened and whose parent
 * POM is in the stage. The parent is checked because a concurrent build may use the same version.
 */
export async function findBypassing(
  stage: ShownStage,
  session: Session,
): Promise<Result<readonly string[], Failure>> {
  const { repository, openedMs } = stage
  const staged = new Set(stage.artifacts.map(({ artifact }) => artifact))
  const versions = new Set([...staged].map((name) => name.split(':')[2]))
  // Files outside Maven's layout are listed by directory instead of `g:a:v`, and have no group.
  const groups = [...staged].flatMap((name) => /^[^:]+(?=:)/.exec(name) ?? [])
  const paths = new Set(groups.map((group) => group.replaceAll('.', '/')))
  const found: string[] = []
  // Paths that are added to the set during the loop are visited too.
  for (const path of paths) {
    const entries = await listEntries(repository, path, session)
    if (!entries.ok) return entries
    for (const entry of entries.value.filter(({ updatedMs }) => updatedMs >= openedMs)) {
      const { kind, artifact = '', name: version } = entry
      if (kind === 'directory' || kind === 'artifact') paths.add(entry.path)
      if (kind !== 'version' || !versions.has(version)) continue
      const name = `${artifact}:${version}`
      if (staged.has(name)) continue
      const pom = await callAdmin(session, ARTIFACT_REPO, getPom, { artifact, version, repository })
      if (!pom.ok) return pom
      if (staged.has(pom.value.parent ?? '')) found.push(name)
    }
  }
  return ok(found)
}

/** Lists a directory. Returns no entries if it does not exist or the token may not read it. */
async function listEntries(
  repository: string,
  path: string,
  session: Session,
): Promise<Result<readonly BrowseEntry[], Failure>> {
  const entries: BrowseEntry[] = []
  let after: string | undefined
  do {
    const page = await callAdmin(session, ARTIFACT_REPO, browse, { repository, path, after })
    if (!page.ok) {
      const { statusCode } = page.error
      return statusCode === 403 || statusCode === 404 ? ok([]) : page
    }
    entries.push(...page.value.entries)
    after = page.value.next
  } while (after !== undefined)
  return ok(entries)
}
