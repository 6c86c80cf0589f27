import { nodesWithoutInternalRoutes, type Routers } from '../routes/internal-routes.ts'
import { RUNNER_LEVELS } from '../runner/index.ts'

/** Returns the nodes that lack features while they keep the runner of an older release. */
export function outdatedRunners(routers: Routers) {
  const withoutInternalRoutes = nodesWithoutInternalRoutes(routers)
  return routers.reports.flatMap((report) => {
    const { runnerLevel = RUNNER_LEVELS.current } = report.host
    const missing: string[] = []
    if (runnerLevel <= RUNNER_LEVELS.withoutProgramSettings) {
      missing.push('TLS for routes', 'the settings "files", "ports" and "port = false"')
    }
    if (runnerLevel <= RUNNER_LEVELS.unannounced && withoutInternalRoutes.includes(report)) {
      missing.push('the listener for internal routes')
    }
    return missing.length === 0 ? [] : { node: report.node, missing }
  })
}
