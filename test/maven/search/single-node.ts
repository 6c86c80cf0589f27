import { ArtifactCatalog } from '../../../src/maven/search/feature.driver.ts'

/** Returns the catalog of a node that is the only one to report its indexer. */
export function singleNodeCatalog(core) {
  const indexerReports = async () => ({
    reports: [await catalog.index.catchUp()],
    hasSilentNodes: false,
  })
  const cluster = { ...core.context.cluster, indexerReports }
  const catalog = new ArtifactCatalog({ ...core, context: { ...core.context, cluster } })
  return catalog
}
