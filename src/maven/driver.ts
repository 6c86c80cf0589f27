import * as z from 'zod/mini'
import { listPublicProxies } from '../api-types/repositories.ts'
import { assert } from '../base/assert.ts'
import { noteDiscardedBuffer } from '../base/garbage-collector.process.ts'
import { ok } from '../base/result.ts'
import {
  type AdvisoryQuery,
  type ArtifactLocations,
  type ClassPathQuery,
  defineAdminMethod,
  defineMethod,
  defineSlice,
  type InlineContext,
  type MethodsFor,
  type Principal,
  type RecentFilesQuery,
  type RepositoryMethods,
} from '../slice/index.ts'
import { RepositoryAdmin } from './admin/admin.driver.ts'
import { fileBatchMethod } from './admin/file-batch.ts'
import { fileLookupMethod } from './admin/file-lookup.ts'
import { UNPACKERS } from './advisories/archive/unpackers.driver.ts'
import { contentsMethods } from './advisories/contents/contents-admin.driver.ts'
import { findingMethods } from './advisories/findings/finding-admin.ts'
import { dependencyTreeMethod } from './advisories/library/tree-admin.ts'
import { advisoryMethods } from './advisories/osv/advisory-admin.ts'
import { compareMethods } from './compare/compare-admin.ts'
import { withDiagnosis } from './diagnosis/method.ts'
import { createFeatures, type Features } from './features.driver.ts'
import { cleanupMethod, confirmRules } from './lifecycle/cleanup/cleanup-admin.ts'
import { findDependents } from './lifecycle/deletion/dependents.ts'
import { findTrashedNeeds } from './lifecycle/deletion/trashed-needs.ts'
import { findModulesToDelete } from './lifecycle/modules-to-delete.ts'
import { promotionMethod } from './lifecycle/promotion/promotion-admin.ts'
import { findHostedRelease, findTrashedRelease } from './lifecycle/release-modules.ts'
import { blockMethods } from './policy/blocks/block-admin.ts'
import { claimMethods } from './policy/claims/claim-admin.ts'
import { usageMethod } from './policy/usage/usage-admin.ts'
import { publicProxies } from './repositories/public-proxies.ts'
import { settings } from './repositories/settings.ts'
import { catalogMethods } from './search/feature.driver.ts'
import { spaceMethod } from './space/space-monitor.ts'
import { stageMethods } from './stages/stage-feature.ts'
import { serverActor } from './write/entry-points.ts'
import { trashMethods } from './write/trash/trash-admin.ts'

const Content = z.custom<AsyncIterable<Uint8Array>>(
  (value) => typeof value === 'object' && value !== null && Symbol.asyncIterator in value,
)

const admin = new RepositoryAdmin()

let running: Features | undefined

/**
 * Returns the running features. Methods are declared once, and call this on every request because
 * the service can restart.
 */
function active(): Features {
  assert(running !== undefined, 'artifact-repo was called while it was not ACTIVE')
  return running
}

const core = () => active().core
const catalog = () => active().catalog
const advisories = () => active().advisories
const registry = () => active().registry

/**
 * The artifact repository: serves Maven's protocol under `/repository/`, and methods for other
 * slices and the node.
 */
export const slice = defineSlice({
  settings,

  admin: withDiagnosis(core, [
    ...admin.methods,
    ...trashMethods(core, {
      findModules: findModulesToDelete,
      findTrashedRelease,
      findTrashedNeeds: (restored) => findTrashedNeeds(core(), restored),
      findDependents: (target, call) => findDependents(core(), target, call),
    }),
    cleanupMethod(() => active().cleanup.parts, registry),
    ...blockMethods(core, findHostedRelease),
    ...claimMethods(core, () => active().claimDerivation),
    promotionMethod(
      () => ({ ...core(), contents: advisories().contents }),
      (versions, reader) => advisories().warnings.ofVersions(versions, reader),
    ),
    ...stageMethods(() => active().stages),
    usageMethod(core),
    spaceMethod(() => active().space),
    ...catalogMethods(catalog),
    ...advisoryMethods(core, () => advisories().updates),
    ...contentsMethods(catalog, core, () => advisories().contents),
    dependencyTreeMethod(() => {
      const { search, checksums } = catalog()
      return { ...core(), space: search.space, checksums }
    }),
    fileLookupMethod(core),
    fileBatchMethod(core),
    ...findingMethods(() => advisories().findings),
    ...compareMethods(() => {
      const { tree, pace } = core()
      return {
        ...advisories().findings,
        tree,
        pace,
        jars: catalog().jars,
        inflate: UNPACKERS.inflate,
        noteGarbage: noteDiscardedBuffer,
      }
    }),
    defineAdminMethod(listPublicProxies, async (_, { principal }) =>
      ok(publicProxies(core().repositories, principal)),
    ),
  ]),

  methods: {
    deploy: defineMethod(
      z.object({
        repository: z.string(),
        artifact: z.string(),
        content: Content,
        publisher: z.string(),
      }),
      ({ repository, artifact, content, publisher }) =>
        active().service.deploy(repository, artifact, content, serverActor('server', publisher)),
    ),
    resolve: defineMethod(
      z.object({ repository: z.optional(z.string()), artifact: z.string() }),
      (input) => active().service.resolve(input.repository, input.artifact),
    ),
    classPath: defineMethod(z.custom<ClassPathQuery>(), (query) =>
      active().service.classPath(query),
    ),
    listedClassPath: defineMethod(z.custom<ClassPathQuery>(), (query) =>
      active().service.classPath(query),
    ),
    advisoryWarnings: defineMethod(z.custom<AdvisoryQuery>(), async (query) =>
      ok(await advisories().warnings.ofJars(query)),
    ),
    classifiers: defineMethod(z.object({ artifact: z.string() }), (input) =>
      active().service.classifiers(input.artifact),
    ),
    artifacts: defineMethod(z.object({ repository: z.string(), groupId: z.string() }), (input) =>
      active().service.artifacts(input.repository, input.groupId),
    ),
    versions: defineMethod(
      z.object({ repository: z.string(), groupId: z.string(), artifactId: z.string() }),
      (input) => active().service.versions(input.repository, input.groupId, input.artifactId),
    ),
    exists: defineMethod(z.object({ repository: z.string(), artifact: z.string() }), (input) =>
      active().service.exists(input.repository, input.artifact),
    ),
    answer: defineMethod(
      z.object({ method: z.string(), input: z.unknown(), caller: z.custom<Principal>() }),
      ({ method, input, caller }) => active().jsonService.call(method, input, caller),
    ),
    remotes: defineMethod(z.object({}), () => admin.backend.remotes()),
    indexer: defineMethod(z.object({}), async () => ok(await catalog().index.catchUp())),
    recentFiles: defineMethod(z.custom<RecentFilesQuery>(), async (query) =>
      ok(core().recentFiles.report(query)),
    ),
    learnLocations: defineMethod(z.custom<ArtifactLocations>(), async (locations) =>
      ok(core().locations.learn(locations)),
    ),
    publicProxies: defineMethod(z.object({}), async () => ok(publicProxies(core().repositories))),
  } satisfies MethodsFor<RepositoryMethods>,

  async start(context: InlineContext): Promise<void> {
    running = createFeatures(context)
    const { open, backend } = running
    await open()
    admin.open(context, backend, (...call) =>
      confirmRules(active().cleanup.parts, registry(), ...call),
    )
  },

  async stop(): Promise<void> {
    admin.close()
    await running?.close()
    running = undefined
  },
})
