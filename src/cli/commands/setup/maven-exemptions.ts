/**
 * Exempts the project's repositories on this server from a mirror that lacks their content. Each
 * gets a mirror of its own. Unlike `!id`, that wins over every pattern and over Maven's block of
 * plain HTTP, and gives the token to no ID that a POM has chosen.
 */
import { checkPomPath, membersIn } from '../../../base/build-settings/check-file.ts'
import { isExternalUrl, mirrorIdOf, mirrorLinesAt } from '../../../base/build-settings/maven.ts'
import { MAVEN_CENTRAL } from '../../../build-tools/mirror-of.ts'
import { plain } from '../../../client/plain.ts'
import type { Server } from '../../../client/server.ts'
import { promptYesNo } from '../../input/prompt.ts'
import type { MavenContext } from './maven-context.ts'
import { type MirrorPlan, ownMirror } from './maven-mirrors.ts'
import { repositoryAt } from './server-urls.ts'
import type { SettingsFile } from './settings-file.ts'
import type { WriteRequest } from './user-files.ts'
import { withSettingsOptions } from './write-command.ts'

/** Reports whether `--write` names a mirror like this for the server `id`. */
export function isOwnMirrorId(mirrorId: string, id: string): boolean {
  return mirrorId === mirrorIdOf(id) || mirrorId.startsWith(exemptionId(id, ''))
}

function exemptionId(id: string, repositoryId: string): string {
  return `${id}-mirror-of-${repositoryId}`
}

/** Matches the IDs that `<mirrorOf>` takes for one repository, and not for a pattern. */
const SINGLE_ID = /^[^!*,:]+$/

export async function offerExemptions(
  before: SettingsFile,
  plan: MirrorPlan,
  { repositories }: MavenContext,
  { access, command, environment, replaceMirror, server }: WriteRequest,
): Promise<{ readonly settings: SettingsFile; readonly notes: readonly string[] }> {
  let settings = before
  const notes: string[] = []
  for (const [id, url] of new Map(repositories.map((each) => [each.id, each.url]))) {
    // These two IDs stand for `public` in all of the user's projects.
    if (id === plan.id || id === MAVEN_CENTRAL.id || !SINGLE_ID.test(id)) continue
    const name = repositoryAt(url, plan)
    const mirror = ownMirror(settings, plan, { id, isExternal: isExternalUrl(url) })
    const group = mirror && repositoryAt(mirror.url, plan)
    if (name === undefined || group === undefined || name === group) continue
    const [wanted, served] = await Promise.all([name, group].map((it) => membersOf(it, server)))
    if (wanted?.every((member) => served?.includes(member))) continue
    const fact = plain(`The mirror hides the repository ${id}, because ${group} lacks ${name}.`)
    const question = `${fact} Exempt it from the mirror?`
    if (!(replaceMirror ?? (await promptYesNo(question, environment)))) {
      notes.push(`${fact} To exempt it: ${withSettingsOptions(command, access)} --replace-mirror`)
      continue
    }
    const mirrorId = exemptionId(plan.id, id)
    const earlier = settings.entry('mirrors', mirrorId)
    const lines = mirrorLinesAt(`${plan.baseUrl}/repository/${name}`, mirrorId, id)
    settings = (earlier ? settings.remove('mirrors', earlier) : settings).addFirst('mirrors', lines)
    notes.push(plain(`Maven reads the repository ${id} from ${name}.`))
  }
  return { settings, notes }
}

/** Returns the members of a repository that the user may read. */
async function membersOf(name: string, server: Server): Promise<readonly string[]> {
  const pom = await server.read(server.urlOf(name, checkPomPath('open')))
  return pom.ok && pom.value ? membersIn(Buffer.from(pom.value).toString()) : []
}
