/** Decides which names an import may send to upstreams. */
import { GROUP_IDS } from '../../../api-types/repository-settings.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { splitList } from '../../../base/text.ts'
import { badUsage, type Failure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { organisationOf, parseLayout } from '../../../maven/index.ts'
import type { Source } from '../../../migration/import/source.ts'
import { promptYesNo } from '../../input/prompt.ts'
import type { Session } from '../../session/session.ts'
import { readClaims } from '../claim/claim.ts'

type Chosen = Result<(groupId: string) => boolean, Failure>

/** Selects the groupIds of `--public-groups`, with their subgroups. */
export function listedGroups(list: string): Chosen {
  const groups = splitList(list)
  if (groups.length === 0 || !groups.every((each) => GROUP_IDS.pattern.test(each))) {
    return err(badUsage('--public-groups needs a list of groupIds, such as org.apache,junit'))
  }
  return ok((groupId) => groups.some((each) => `${groupId}.`.startsWith(`${each}.`)))
}

/** Asks the user to confirm the source's organisations, except those that are claimed. */
export async function confirmedGroups(source: Source, session: Session): Promise<Chosen> {
  const claims = await readClaims(session.server)
  if (!claims.ok) return claims
  const organisations = await organisationsIn(source)
  for (const { target, isClaimed } of claims.value.claims) {
    if (!isClaimed || !target.endsWith('.*')) continue
    for (const each of organisations) {
      if (`${each}.`.startsWith(target.slice(0, -1))) organisations.delete(each)
    }
  }
  const names = plain([...organisations].sort().join(','))
  const question = `The import sends the names in these groupIds to the upstreams, except those in private_groups:\n${names}\nMay they be sent?`
  if (organisations.size === 0 || (await promptYesNo(question, session.environment))) {
    return ok((groupId) => organisations.has(organisationOf(groupId)))
  }
  return err(
    refused(
      `nothing was imported, because the import would send the names in these groupIds to the upstreams: ${names}`,
      'Repeat the command with those that are not your own: --public-groups <groupIds>',
    ),
  )
}

/** Returns the organisations of the files that do not name the repository that they came from. */
async function organisationsIn(source: Source): Promise<Set<string>> {
  const organisations = new Set<string>()
  // The import itself gets the same list, and reports if it could not be stored.
  if ((await source.list?.(() => {}).catch(() => 0)) === 0) return organisations
  for await (const finding of source.findings()) {
    if (!('path' in finding) || typeof finding.origin === 'object') continue
    const layout = parseLayout(finding.path)
    if (layout.kind === 'artifact') organisations.add(organisationOf(layout.coordinates.groupId))
  }
  return organisations
}
