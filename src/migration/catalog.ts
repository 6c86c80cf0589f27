/** The repositories of Artifactory and Reposilite. Their rights and rules stay out. */

import { err, ok, type Result } from '../base/result.ts'
import { shellWord } from '../base/shell-word.ts'
import { type Failure, refused } from '../client/failure.ts'
import type { RepositoryEntry } from '../configuration/configuration.ts'
import { CLEANUP_SETTINGS } from '../configuration/plan.ts'
import { hasRules } from '../maven/index.ts'
import { withArtifactorySettings } from './artifactory.ts'
import { CATALOGS, itemsOf } from './import/catalog.ts'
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

const NOT_READ =
  'Only repositories visible to this account are migrated. Their permissions, cleanup rules, filters and upstream passwords are not migrated: add grants and settings to the configuration file.'

export type Product = 'Nexus' | 'Artifactory' | 'Reposilite'

export async function translateCatalog(
  server: OtherServer,
  target: Target,
): Promise<Result<{ product: Product; translation: Translation }, Failure>> {
  const remarks = [NOT_READ]
  const found = await repositoriesOf(server, target, remarks)
  if (!found.ok) return found
  const { product, seen } = found.value
  const taken = withoutEmptyGroups(seen, ({ members = [] }) => members, remarks)
  const names = chooseNames(taken, target, remarks)
  const entries = taken.map(({ name, members, ...entry }): [string, RepositoryEntry] => {
    const here = names.get(name) ?? name
    if (members !== undefined) {
      return [here, { ...entry, members: members.flatMap((member) => names.get(member) ?? []) }]
    }
    const existing = target.repositories.get(here)
    if (hasRules(existing ?? {})) {
      remarks.push(
        `The cleanup rules of ${here} apply to the copied files, based on the dates from the source server. To keep all files, remove the rules from the migration's configuration file.`,
      )
    }
    // Where these servers tell no policy, a repository that is here already keeps its own.
    const rules = Object.entries(existing ?? {}).filter(([key]) => CLEANUP_SETTINGS.has(key))
    const versions = entry.versions ?? (existing ? existing.versions : 'any')
    return [here, { ...entry, ...Object.fromEntries(rules), versions }]
  })
  const translation = { repositories: new Map(entries), grants: new Map(), names, remarks }
  return ok({ product, translation })
}

async function repositoriesOf(
  server: OtherServer,
  target: Target,
  remarks: string[],
): Promise<Result<{ product: Product; seen: readonly NamedEntry[] }, Failure>> {
  let isRefused = false
  for (const { path, read } of CATALOGS) {
    const answer = await server.get(path)
    if (!answer.ok) return answer
    isRefused ||= answer.value.status === 401 || answer.value.status === 403
    const items = itemsOf(answer.value.status === 200 ? answer.value.body : undefined)
    const cataloged = read(items)
    const stores = cataloged.map(({ name, origin }): NamedEntry => {
      const url = typeof origin === 'object' ? origin.url : undefined
      if (url === undefined) return { name, type: 'hosted' }
      return { name, type: 'proxy', url: withoutLogin(url) }
    })
    if (stores.length === 0) continue
    if (cataloged[0]?.details !== undefined) {
      const seen = await withReposiliteMirrors(server, stores, target, remarks)
      return ok({ product: 'Reposilite', seen })
    }
    const seen = await withArtifactorySettings(server, stores, items, remarks)
    return seen.ok ? ok({ product: 'Artifactory', seen: seen.value }) : seen
  }
  return err(await whyNoCatalog(server, isRefused))
}

async function whyNoCatalog(server: OtherServer, isRefused: boolean): Promise<Failure> {
  if (isRefused && server.user)
    return refused(`${server.url} rejected the password of ${server.user}`)
  if (isRefused)
    return refused(`${server.url} denied the request to list its repositories`, SIGN_IN)
  const message = `${server.url} is not Nexus 3, Artifactory or Reposilite`
  for (const path of ['nexus/service/rest/v1/status', 'artifactory/api/system/ping']) {
    const answer = await server.get(path)
    if (!answer.ok || answer.value.status !== 200 || !/^(?:OK)?$/.test(`${answer.value.body}`))
      continue
    const url = server.url + path.slice(0, path.indexOf('/'))
    return refused(
      message,
      `Found a supported server at a subpath: aether migrate ${shellWord(url)}`,
    )
  }
  const next = `Include the context path in the URL, such as /nexus or /artifactory. To copy files from any other kind of server: aether import ${shellWord(server.url)}`
  return refused(message, next)
}
