/** Reads repository settings from Artifactory. */
import * as z from 'zod/mini'
import { ok, type Result } from '../base/result.ts'
import type { Failure } from '../client/failure.ts'
import { childrenOf, parseXml, textOf, textsOf, type XmlElement } from '../maven/index.ts'
import { type CatalogItem, isSupportedPackageType, parseJsonDocument } from './import/catalog.ts'
import type { OtherServer } from './other-server.ts'
import type { NamedEntry } from './translation.ts'

const Settings = z.object({
  repositories: z.optional(z.readonly(z.array(z.string()))),
  defaultDeploymentRepo: z.nullish(z.string()),
  handleReleases: z.optional(z.boolean()),
  handleSnapshots: z.optional(z.boolean()),
})
type Settings = z.output<typeof Settings>

const UNREADABLE_MEMBERS_REMARK =
  'The members of some virtual repositories could not be read. Artifactory shows members only to administrators. In the free edition, the members must also be listed in artifactory.config.xml.'

/**
 * Returns `stores` with their version policies, plus a group for each virtual repository. Settings
 * that Artifactory does not expose are omitted.
 */
export async function withArtifactorySettings(
  server: OtherServer,
  stores: readonly NamedEntry[],
  catalog: readonly CatalogItem[],
  remarks: string[],
): Promise<Result<readonly NamedEntry[], Failure>> {
  const virtuals = catalog
    .filter(({ type, packageType }) => type === 'VIRTUAL' && isSupportedPackageType(packageType))
    .flatMap(({ key }) => key ?? [])
  const descriptor = await server.get('api/system/configuration')
  const settings = parseDescriptor(descriptor.ok ? descriptor.value.body : Buffer.alloc(0))
  for (const key of [...stores.map(({ name }) => name), ...virtuals]) {
    if (settings.has(key)) continue
    // Only the paid editions support this endpoint.
    const response = await server.get(`api/repositories/${encodeURIComponent(key)}`)
    if (!response.ok) return response
    const parsed = z.safeParse(Settings, parseJsonDocument(response.value.body))
    settings.set(key, parsed.data ?? {})
  }
  // A virtual repository searches its local members first, regardless of their order in its list.
  const isLocal = (key: string) =>
    stores.some(({ name, type }) => name === key && type === 'hosted')
  const groups = virtuals.map((name): NamedEntry => {
    const members = settings.get(name)?.repositories ?? []
    const localFirst = members.toSorted((a, b) => Number(isLocal(b)) - Number(isLocal(a)))
    return { name, type: 'group', members: localFirst }
  })
  if (virtuals.some((key) => !settings.get(key)?.repositories))
    remarks.push(UNREADABLE_MEMBERS_REMARK)
  remarks.push(
    ...virtuals.flatMap((key) => remarksOnDeploys(key, settings, isLocal)),
    ...catalog.flatMap(remarksOnPackageType),
  )
  const storesWithPolicy = stores.map((each) => ({
    ...each,
    versions: versionPolicyOf(settings.get(each.name)),
  }))
  return ok([...storesWithPolicy, ...groups])
}

/**
 * Warns if deploys to a virtual repository will not reach its default deployment repository. In
 * Aether, that repository must be the group's only hosted member.
 */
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

function versionPolicyOf({
  handleReleases,
  handleSnapshots,
}: Settings = {}): NamedEntry['versions'] {
  if (handleReleases === undefined && handleSnapshots === undefined) return undefined
  if (handleSnapshots === false) return 'release'
  return handleReleases === false ? 'snapshot' : 'any'
}

/** Maximum size of the configuration descriptor. Enough for a thousand repositories. */
const DESCRIPTOR_BYTES_MAX = 16 * 1_024 * 1_024

function parseDescriptor(bytes: Uint8Array): Map<string, Settings> {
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
