/**
 * Exempts the project's repositories on this server from a mirror that lacks their content. Each
 * gets a mirror of its own. Unlike `!id`, that wins over every pattern and over Maven's block of
 * plain HTTP, and no other server's repository with that ID can bypass this server.
 */
import { checkPomPath, membersIn } from '../../../base/build-settings/check-file.ts'
import { isExternalUrl, mirrorLinesAt } from '../../../base/build-settings/maven.ts'
import { MAVEN_CENTRAL } from '../../../build-tools/mirror-of.ts'
import { plain } from '../../../client/plain.ts'
import type { Server } from '../../../client/server.ts'
import { promptYesNo } from '../../input/prompt.ts'
import { addedMark } from './marks.ts'
import type { MavenContext, NamedUrl } from './maven-context.ts'
import { type MirrorPlan, mirrorsOf, ownMirror } from './maven-mirrors.ts'
import { repositoryAt } from './server-urls.ts'
import type { SettingsFile } from './settings-file.ts'
import type { WriteRequest } from './user-files.ts'
import { withSettingsOptions } from './write-command.ts'

/** Matches the IDs that `<mirrorOf>` takes for one repository, and not for a pattern. */
const SINGLE_ID = /^[^!*,:]+$/

export async function offerExemptions(
  before: SettingsFile,
  plan: MirrorPlan,
  { repositories, deployTargets }: MavenContext,
  { access, command, environment, replaceMirror, replacePassword, server }: WriteRequest,
): Promise<{ readonly settings: SettingsFile; readonly notes: readonly string[] }> {
  let settings = before
  const notes: string[] = []
  for (const [id, url] of new Map(repositories.map((each) => [each.id, each.url]))) {
    // These two IDs stand for `public` in all of the user's projects.
    if (id === plan.id || id === MAVEN_CENTRAL.id || !SINGLE_ID.test(id)) continue
    const name = repositoryAt(url, plan)
    const mirror = ownMirror(settings, plan, { id, isExternal: isExternalUrl(url) })
    const group = mirror && repositoryAt(mirror.url, plan)
    if (!mirror || name === undefined || group === undefined || name === group) continue
    const [wanted, served] = await Promise.all([name, group].map((it) => membersOf(it, server)))
    if (wanted?.every((member) => served?.includes(member))) continue
    const fact = plain(
      `The mirror hides the repository ${id}, which is outside the group ${group}.`,
    )
    const question = `${fact} Exempt it, and store your token for it in plain text? Maven may send that to any repository with this ID.`
    if (!((replaceMirror && replacePassword) ?? (await promptYesNo(question, environment)))) {
      const agreed = `${withSettingsOptions(command, access)} --replace-mirror --replace-password`
      notes.push(`${fact} To exempt it: ${agreed}`)
      continue
    }
    const earlier = settings.entry('mirrors', mirror.id)
    const isEarlierExemption =
      earlier && mirror.mirrorOf === id && settings.xmlOf(earlier).includes(addedMark(plan.id))
    if (isEarlierExemption) settings = settings.remove('mirrors', earlier)
    const mirrorId = chooseId({ id, url }, [...mirrorsOf(settings, plan), ...deployTargets], plan)
    const lines = mirrorLinesAt(`${plan.baseUrl}/repository/${name}`, mirrorId, id)
    settings = settings.addFirst('mirrors', lines.toSpliced(1, 0, `  ${addedMark(plan.id)}`))
    notes.push(plain(`The repository ${id} is now exempt from the mirror.`))
  }
  return { settings, notes }
}

/**
 * Keeps the repository's ID, unless another URL has it too. When Maven 4.0.0-rc-5 looks for a
 * parent, it skips a POM's repository whose mirror has another ID.
 */
function chooseId({ id, url }: NamedUrl, others: readonly NamedUrl[], plan: MirrorPlan): string {
  const isShared = others.some(
    (other) => other.id === id && repositoryAt(other.url, plan) !== repositoryAt(url, plan),
  )
  return isShared ? `${plan.id}-mirror-of-${id}` : id
}

/** Returns the members of a repository that the user may read. */
async function membersOf(name: string, server: Server): Promise<readonly string[]> {
  const pom = await server.read(server.urlOf(name, checkPomPath('open')))
  return pom.ok && pom.value ? membersIn(Buffer.from(pom.value).toString()) : []
}
