/** Reads the settings of Artifactory's repositories. */
import * as z from 'zod/mini'
import { ok, type Result } from '../base/result.ts'
import type { Failure } from '../client/failure.ts'
import { childrenOf, parseXml, textOf, textsOf, type XmlElement } from '../maven/index.ts'
import { type CatalogItem, isSupportedPackageType, jsonIn } from './import/catalog.ts'
import type { OtherServer } from './other-server.ts'
import type { NamedEntry } from './translation.ts'

const Settings = z.object({
  repositories: z.optional(z.readonly(z.array(z.string()))),
  defaultDeploymentRepo: z.nullish(z.string()),
  handleReleases: z.optional(z.boolean()),
  handleSnapshots: z.optional(z.boolean()),
})
type Settings = z.output<typeof Settings>

const WITHOUT_MEMBERS =
  'The members of some virtual repositories could not be read. Artifactory shows members only to administrators. In the free edition, the members must also be listed in artifactory.config.xml.'

/** Adds the version policies and the virtual repositories, as far as Artifactory tells them. */
export async function withArtifactorySettings(
  server: OtherServer,
  stores: readonly NamedEntry[],
  catalog: readonly CatalogItem[],
  remarks: string[],
): Promise<Result<readonly NamedEntry[], Failure>> {
  const virtuals = catalog.flatMap(({ key, type, packageType }) =>
    type === 'VIRTUAL' && isSupportedPackageType(packageType) ? (key ?? []) : [],
  )
  const descriptor = await server.get('api/system/configuration')
  const settings = settingsInDescriptor(descriptor.ok ? descriptor.value.body : Buffer.alloc(0))
  for (const key of [...stores.map(({ name }) => name), ...virtuals]) {
    if (settings.has(key)) continue
    // Only the paid editions answer this.
    const answer = await server.get(`api/repositories/${encodeURIComponent(key)}`)
    if (!answer.ok) return answer
    settings.set(key, z.safeParse(Settings, jsonIn(answer.value.body)).data ?? {})
  }
  // A virtual repository looks into its local members first, whatever their place in its list.
  const isLocal = (key: string) =>
    stores.some(({ name, type }) => name === key && type === 'hosted')
  const groups = virtuals.map((name): NamedEntry => {
    const members = settings.get(name)?.repositories ?? []
    return { name, type: 'group', members: members.toSorted((a, b) => +isLocal(b) - +isLocal(a)) }
  })
  if (virtuals.some((key) => !settings.get(key)?.repositories)) remarks.push(WITHOUT_MEMBERS)
  remarks.push(
    ...virtuals.flatMap((key) => remarksOnDeploys(key, settings, isLocal)),
    ...catalog.flatMap(remarksOnPackageType),
  )
  const known = stores.map((each) => ({ ...each, versions: versionsOf(settings.get(each.name)) }))
  return ok([...known, ...groups])
}

/** Warns if deploys to a virtual repository will fail: a group needs exactly one hosted member. */
function remarksOnDeploys(
  virtual: string,
  settings: ReadonlyMap<string, Settings>,
  isLocal: (key: string) => boolean,
): string[] {
  const destination = settings.get(virtual)?.defaultDeploymentRepo
  if (!destination) return []
  const reachable = new Set([virtual])
  for (const key of reachable) {
    for (const member of settings.get(key)?.repositories ?? []) reachable.add(member)
  }
  const locals = [...reachable].filter(isLocal)
  if (locals.length === 1 && locals[0] === destination) return []
  return [
    `${virtual} forwards deploys to ${destination}. In Aether, a group accepts deploys only if it has exactly one hosted member. Before you switch servers, change the deploy URL in your builds to /artifactory/${destination}, which works on both servers.`,
  ]
}

function remarksOnPackageType({ key, type, packageType }: CatalogItem): string[] {
  if (!isSupportedPackageType(packageType)) {
    return [`${key} is skipped, because Aether does not serve ${packageType} repositories.`]
  }
  if (type !== 'LOCAL' || packageType?.toLowerCase() !== 'generic') return []
  return [`${key} is a generic repository. Its files are copied, but not their properties.`]
}

function versionsOf({ handleReleases, handleSnapshots }: Settings = {}): NamedEntry['versions'] {
  if (handleReleases === undefined && handleSnapshots === undefined) return undefined
  if (handleSnapshots === false) return 'release'
  return handleReleases === false ? 'snapshot' : 'any'
}

/** The configuration of a thousand repositories is smaller. */
const DESCRIPTOR_BYTES_MAX = 16 * 1_024 * 1_024

function settingsInDescriptor(bytes: Uint8Array): Map<string, Settings> {
  const config = parseXml(bytes, { root: 'config', bytesMax: DESCRIPTOR_BYTES_MAX })
  const repositories = ['local', 'remote', 'virtual'].flatMap((kind) => {
    const [list] = childrenOf(config.ok ? config.value : undefined, `${kind}Repositories`)
    return childrenOf(list, `${kind}Repository`)
  })
  const settingsOf = (repository: XmlElement): Settings => ({
    repositories: textsOf(childrenOf(repository, 'repositories')[0], 'repositoryRef'),
    defaultDeploymentRepo: textOf(repository, 'defaultDeploymentRepo'),
    handleReleases: textOf(repository, 'handleReleases') !== 'false',
    handleSnapshots: textOf(repository, 'handleSnapshots') !== 'false',
  })
  return new Map(repositories.map((each) => [textOf(each, 'key') ?? '', settingsOf(each)]))
}
