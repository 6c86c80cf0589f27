import { repositoryNameFor } from '../../maven/index.ts'
import { itemsOf, NEXUS_FORMATS } from '../import/catalog.ts'
import type { OtherServer } from '../other-server.ts'

/** Lists the repositories for npm, Docker and other formats, as far as Nexus shows them. */
export async function listOtherFormats(nexus: OtherServer): Promise<readonly string[]> {
  const response = await nexus.get('service/rest/v1/repositories')
  return itemsOf(response.ok ? response.value.body : undefined).flatMap(({ name, format }) =>
    name && format && !NEXUS_FORMATS.includes(format) ? repositoryNameFor(name) : [],
  )
}
