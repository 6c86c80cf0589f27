/**
 * Decides whether to redirect Maven's deploy plugin to the stage. A redirect gives the build the
 * command's token, but hides the original destination from the server. It is therefore used only if
 * the build names at most one repository on this server, and either its deploy URLs are certain or
 * the user gave `--repository`. Other builds keep their URLs, and the server routes their uploads
 * by the stage marker, which identifies the stage in each request.
 */
import { DEFAULT_DESTINATION } from '../../../api-types/stages.ts'
import {
  REPOSITORY_PATH,
  type StageTarget,
} from '../../../base/build-settings/gradle-stage-scripts.ts'
import { stageView } from '../../../base/stage-marker.ts'
import type { DeployTargets } from '../../../build-tools/maven-deploy-targets.ts'
import { isSameServer } from '../../../build-tools/same-server.ts'
import { repositoryNameFor } from '../../../maven/index.ts'

export type MavenPlan = {
  /** The URL to deploy to, or undefined if the deploy plugin is not redirected. */
  readonly redirectUrl: string | undefined
  /** True if the build would deploy to a different destination without the redirect. */
  readonly changesDestination: boolean
  readonly warnings: readonly string[]
}

const BYPASSES_STAGE = 'which bypasses the stage'

const UNKNOWN_DESTINATION =
  'The POMs do not show where this build deploys. If it deploys to another server, its uploads are not staged. To redirect the build to the stage, add --repository.'

export function planMaven(
  target: StageTarget,
  modules: readonly DeployTargets[],
  isScript: boolean,
): MavenPlan {
  const urlsByModule = modules.map((module) => module.releaseUrls())
  const urls = [...new Set(urlsByModule.flatMap((each) => each ?? []))]
  const repositories = [...new Set(urls.flatMap((url) => repositoryAt(url, target) ?? []))]
  const areUrlsKnown = modules.length > 0 && !urlsByModule.includes(undefined)
  const scriptMaySetUrl = isScript && modules.some((module) => module.hasVariableUrl)
  const isCertain = areUrlsKnown && !scriptMaySetUrl
  const isRedirected = repositories.length <= 1 && (isCertain || target.isExplicit)
  const otherHosts = urls.flatMap((url) => otherHostAt(url, target) ?? [])
  const warnings = new Set(modules.flatMap((module) => pluginWarnings(module, target)))
  if (!isRedirected) {
    if (!areUrlsKnown) warnings.add(UNKNOWN_DESTINATION)
    for (const host of otherHosts)
      warnings.add(`This build may deploy to ${host}, ${BYPASSES_STAGE}.`)
    return { redirectUrl: undefined, changesDestination: false, warnings: [...warnings] }
  }
  const otherRepository = repositories.find((name) => name !== target.repository)
  const overridesRepository = otherRepository !== undefined && target.isExplicit
  if (overridesRepository) {
    warnings.add(
      `The project deploys to '${otherRepository}', but --repository overrides that: the stage will be published to '${target.repository}'.`,
    )
  }
  const deploysHere = repositories.length > 0
  const deploysElsewhere = otherHosts.length > 0
  const deploysOnlyElsewhere = deploysElsewhere && !deploysHere
  if (deploysOnlyElsewhere && !target.isExplicit) {
    warnings.add(
      `The project deploys to a repository on ${otherHosts[0]}, but the stage will be published to '${DEFAULT_DESTINATION}' on this server. To choose another repository, add --repository.`,
    )
  }
  const redirectUrl =
    otherRepository === undefined || target.isExplicit
      ? target.url
      : stageView(target.url, otherRepository)
  const changesDestination = !deploysHere || deploysElsewhere || overridesRepository
  return { redirectUrl, changesDestination, warnings: [...warnings] }
}

/**
 * Returns the name of the repository on this server that a URL points to, if any. The URL may use
 * another host name for the server.
 */
function repositoryAt(url: string, target: StageTarget): string | undefined {
  const parsed = URL.parse(url.replace(/^dav:/, ''))
  if (!parsed?.host || url.startsWith(target.url)) return undefined
  const nameInUrl = REPOSITORY_PATH.exec(parsed.pathname)?.[1]
  if (nameInUrl === undefined) return undefined
  const name = repositoryNameFor(nameInUrl)
  const isOnThisServer = isSameServer(parsed.href, target.url) || target.destinations.includes(name)
  return isOnThisServer ? name : undefined
}

/**
 * Returns the host if the URL points to another server. Omits the rest, which may contain a
 * password.
 */
function otherHostAt(url: string, target: StageTarget): string | undefined {
  const isRemote = !url.startsWith('file:') && !isSameServer(url, target.url)
  if (!isRemote) return undefined
  return URL.parse(url)?.host || undefined
}

function pluginWarnings(module: DeployTargets, target: StageTarget): readonly string[] {
  return module.publishingPlugins().flatMap(({ name, url }) => {
    const host = url === undefined ? 'another server' : otherHostAt(url, target)
    return host === undefined ? [] : `${name} may publish to ${host}, ${BYPASSES_STAGE}.`
  })
}
