/**
 * Translates the repositories of Artifactory and Reposilite, without permissions or cleanup rules.
 */

import { err, ok, type Result } from '../base/result.ts'
import { shellWord } from '../base/shell-word.ts'
import { type Failure, refused } from '../client/failure.ts'
import type { RepositoryEntry } from '../configuration/configuration.ts'
import { CLEANUP_SETTINGS } from '../configuration/plan.ts'
import { hasRules } from '../maven/index.ts'
import { withArtifactorySettings } from './artifactory.ts'
import { CATALOGS, parseCatalogItems } from './import/catalog.ts'
import { type OtherServer, SIGN_IN } from './other-server.ts'
import { withReposiliteMirrors } from './reposilite.ts'
import {
  chooseNames,
  type NamedEntry,
  type Target,
  type Translation,
  withoutEmptyGroups,
  withoutLogin,
} from './translation.ts'

const NOT_MIGRATED_REMARK =
  'Only repositories visible to this account are migrated. Their permissions, cleanup rules, filters and upstream passwords are not migrated: add grants and settings to the configuration file.'

export type Product = 'Nexus' | 'Artifactory' | 'Reposilite'

export async function translateCatalog(
  server: OtherServer,
  target: Target,
): Promise<Result<{ product: Product; translation: Translation }, Failure>> {
  const remarks = [NOT_MIGRATED_REMARK]
  const found = await discoverRepositories(server, target, remarks)
  if (!found.ok) return found
  const { product, repositories } = found.value
  const migrated = withoutEmptyGroups(repositories, ({ members = [] }) => members, remarks)
  const names = chooseNames(migrated, target, remarks)
  const entries = migrated.map(({ name, members, ...entry }): [string, RepositoryEntry] => {
    const targetName = names.get(name) ?? name
    if (members !== undefined) {
      return [
        targetName,
        { ...entry, members: members.flatMap((member) => names.get(member) ?? []) },
      ]
    }
    const existing = target.repositories.get(targetName)
    if (hasRules(existing ?? {})) {
      remarks.push(
        `The cleanup rules of ${targetName} apply to the copied files, based on the dates from the source server. To keep all files, remove the rules from the migration's configuration file.`,
      )
    }
    // An existing repository keeps its cleanup rules. It also keeps its version policy if the
    // source server reports none.
    const rules = Object.entries(existing ?? {}).filter(([key]) => CLEANUP_SETTINGS.has(key))
    const versions = entry.versions ?? (existing ? existing.versions : 'any')
    return [targetName, { ...entry, ...Object.fromEntries(rules), versions }]
  })
  const translation = { repositories: new Map(entries), grants: new Map(), names, remarks }
  return ok({ product, translation })
}

async function discoverRepositories(
  server: OtherServer,
  target: Target,
  remarks: string[],
): Promise<Result<{ product: Product; repositories: readonly NamedEntry[] }, Failure>> {
  let isDenied = false
  for (const { path, read } of CATALOGS) {
    const response = await server.get(path)
    if (!response.ok) return response
    isDenied ||= response.value.status === 401 || response.value.status === 403
    const items = parseCatalogItems(response.value.status === 200 ? response.value.body : undefined)
    const cataloged = read(items)
    const stores = cataloged.map(({ name, origin }): NamedEntry => {
      const url = typeof origin === 'object' ? origin.url : undefined
      if (url === undefined) return { name, type: 'hosted' }
      return { name, type: 'proxy', url: withoutLogin(url) }
    })
    if (stores.length === 0) continue
    const isReposilite = cataloged[0]?.details !== undefined
    if (isReposilite) {
      const repositories = await withReposiliteMirrors(server, stores, target, remarks)
      return ok({ product: 'Reposilite', repositories })
    }
    const repositories = await withArtifactorySettings(server, stores, items, remarks)
    if (!repositories.ok) return repositories
    return ok({ product: 'Artifactory', repositories: repositories.value })
  }
  return err(isDenied ? explainDeniedCatalog(server) : await explainMissingCatalog(server))
}

function explainDeniedCatalog({ url, user }: OtherServer): Failure {
  if (user) return refused(`${url} rejected the password of ${user}`)
  return refused(`${url} denied the request to list its repositories`, SIGN_IN)
}

async function explainMissingCatalog(server: OtherServer): Promise<Failure> {
  const message = `${server.url} is not Nexus 3, Artifactory or Reposilite`
  for (const path of ['nexus/service/rest/v1/status', 'artifactory/api/system/ping']) {
    const response = await server.get(path)
    if (!response.ok || response.value.status !== 200) continue
    const isStatusResponse = /^(?:OK)?$/.test(`${response.value.body}`)
    if (!isStatusResponse) continue
    const url = server.url + path.slice(0, path.indexOf('/'))
    return refused(
      message,
      `Found a supported server at a subpath: aether migrate ${shellWord(url)}`,
    )
  }
  const next = `Include the context path in the URL, such as /nexus or /artifactory. To copy files from any other kind of server: aether import ${shellWord(server.url)}`
  return refused(message, next)
}
