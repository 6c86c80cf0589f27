/**
 * Decides whether Maven's deploy plugin is redirected to the stage. A redirect gives the build the
 * command's token, but hides its destination from the server. So it applies only where the POMs
 * leave no doubt; any other build keeps its URLs, and the server routes it by its marker.
 */
import { DEFAULT_DESTINATION } from '../../../api-types/stages.ts'
import {
  REPOSITORY_PATH,
  type StageTarget,
} from '../../../base/build-settings/gradle-stage-scripts.ts'
import { stageView } from '../../../base/stage-marker.ts'
import { isSameServer } from '../../../build-tools/maven-central.ts'
import type { DeployTargets } from '../../../build-tools/maven-deploy-targets.ts'
import { repositoryNameFor } from '../../../maven/index.ts'

export type MavenPlan = {
  /** Undefined leaves the deploy plugin alone. */
  readonly redirectUrl: string | undefined
  /** Without the redirect the build would deploy elsewhere. */
  readonly changesDestination: boolean
  readonly warnings: readonly string[]
}

const NOT_HELD = 'which bypasses the stage'

const UNKNOWN_DESTINATION =
  'The POMs do not show where this build deploys. If it deploys to another server, its uploads are not staged. To redirect the build to the stage, add --repository.'

export function planMaven(
  target: StageTarget,
  modules: readonly DeployTargets[],
  isScript: boolean,
): MavenPlan {
  const declared = modules.map((module) => module.releaseUrls())
  const urls = [...new Set(declared.flatMap((each) => each ?? []))]
  const names = [...new Set(urls.flatMap((url) => repositoryAt(url, target) ?? []))]
  const isKnown = modules.length > 0 && !declared.includes(undefined)
  const isCertain = isKnown && !(isScript && modules.some((module) => module.hasVariableUrl))
  const isRedirected = names.length <= 1 && (isCertain || target.isExplicit)
  const hosts = urls.flatMap((url) => otherHostAt(url, target) ?? [])
  const warnings = new Set(modules.flatMap((module) => pluginWarnings(module, target)))
  if (!isRedirected) {
    if (!isKnown) warnings.add(UNKNOWN_DESTINATION)
    for (const host of hosts) warnings.add(`This build may deploy to ${host}, ${NOT_HELD}.`)
    return { redirectUrl: undefined, changesDestination: false, warnings: [...warnings] }
  }
  const other = names.find((name) => name !== target.repository)
  if (other !== undefined && target.isExplicit) {
    warnings.add(
      `The project deploys to '${other}', but --repository overrides that: the stage will be published to '${target.repository}'.`,
    )
  }
  if (names.length === 0 && hosts.length > 0 && !target.isExplicit) {
    warnings.add(
      `The project deploys to a repository on ${hosts[0]}, but the stage will be published to '${DEFAULT_DESTINATION}' on this server. To choose another repository, add --repository.`,
    )
  }
  const redirectUrl =
    other === undefined || target.isExplicit ? target.url : stageView(target.url, other)
  const changesDestination =
    names.length === 0 || hosts.length > 0 || (target.isExplicit && other !== undefined)
  return { redirectUrl, changesDestination, warnings: [...warnings] }
}

/** Returns the repository of this server that a URL names. The server may have other host names. */
function repositoryAt(url: string, target: StageTarget): string | undefined {
  const parsed = URL.parse(url.replace(/^dav:/, ''))
  const [, found] = REPOSITORY_PATH.exec(parsed?.pathname ?? '') ?? []
  if (!parsed?.host || found === undefined || url.startsWith(target.url)) return undefined
  const name = repositoryNameFor(found)
  const isOurs = isSameServer(parsed.href, target.url) || target.destinations.includes(name)
  return isOurs ? name : undefined
}

/** Returns only the host, since a URL may contain a password. */
function otherHostAt(url: string, target: StageTarget): string | undefined {
  const isRemote = !url.startsWith('file:') && !isSameServer(url, target.url)
  return (isRemote && URL.parse(url)?.host) || undefined
}

function pluginWarnings(module: DeployTargets, target: StageTarget): readonly string[] {
  return module.publishingPlugins().flatMap(({ name, url }) => {
    const host = url === undefined ? 'another server' : otherHostAt(url, target)
    return host === undefined ? [] : `${name} may publish to ${host}, ${NOT_HELD}.`
  })
}
