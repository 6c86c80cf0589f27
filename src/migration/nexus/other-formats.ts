import { repositoryNameFor } from '../../maven/index.ts'
import { NEXUS_FORMATS, parseCatalogItems } from '../import/catalog.ts'
import type { OtherServer } from '../other-server.ts'

/**
 * Lists the visible Nexus repositories that have unsupported formats, such as npm and Docker. The
 * names are converted to Aether's format.
 */
export async function listOtherFormats(nexus: OtherServer): Promise<readonly string[]> {
  const response = await nexus.get('service/rest/v1/repositories')
  if (!response.ok) return []
  return parseCatalogItems(response.value.body).flatMap(({ name, format }) => {
    if (!name || !format || NEXUS_FORMATS.includes(format)) return []
    return [repositoryNameFor(name)]
  })
}
