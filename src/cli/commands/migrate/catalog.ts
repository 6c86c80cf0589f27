/** The repositories of Artifactory and Reposilite. Their rights and rules stay out. */

import * as z from 'zod/mini'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { hasRules } from '../../../maven/index.ts'
import { type Failure, refused } from '../../output/failure.ts'
import type { RepositoryEntry } from '../config/configuration.ts'
import { CATALOGS, itemsOf } from '../import/catalog.ts'
import { jsonIn, type OtherServer, SIGN_IN } from './other-server.ts'
import {
  chooseNames,
  type Target,
  type Translation,
  withoutEmptyGroups,
  withoutLogin,
} from './translation.ts'

type Seen = RepositoryEntry & { readonly name: string }

const NOT_READ =
  'Only the repositories that the server shows to this account come along. Their rights, clean-up rules, filters and the passwords of upstreams do not: add grants and settings to the file.'

export async function translateCatalog(
  server: OtherServer,
  target: Target,
): Promise<Result<Translation, Failure>> {
  const seen = await repositoriesOf(server)
  if (!seen.ok) return seen
  const remarks = [NOT_READ]
  const taken = withoutEmptyGroups(seen.value, ({ members = [] }) => members, remarks)
  const names = chooseNames(taken, target, remarks)
  const entries = taken.map(({ name, members, ...entry }): [string, RepositoryEntry] => {
    const here = names.get(name) ?? name
    const known = members?.flatMap((member) => names.get(member) ?? [])
    if (hasRules(target.repositories.get(here) ?? {})) {
      remarks.push(
        `The clean-up rules of ${here} hold for the copied files, by their old dates. To keep them all, take the rules out of the file.`,
      )
    }
    // These servers tell no policy, so a repository that is here already keeps its settings.
    return [here, { ...entry, ...target.repositories.get(here), members: known }]
  })
  return ok({ repositories: new Map(entries), grants: new Map(), names, remarks })
}

async function repositoriesOf(server: OtherServer): Promise<Result<readonly Seen[], Failure>> {
  let isRefused = false
  for (const { path, read } of CATALOGS) {
    const answer = await server.get(path)
    if (!answer.ok) return answer
    isRefused ||= answer.value.status === 401 || answer.value.status === 403
    const items = itemsOf(answer.value.status === 200 ? answer.value.body : undefined)
    const seen = read(items).map(({ name, origin }): Seen => {
      const url = typeof origin === 'object' ? origin.url : undefined
      if (url === undefined) return { name, type: 'hosted', versions: 'any' }
      return { name, type: 'proxy', versions: 'any', url: withoutLogin(url) }
    })
    if (seen.length === 0) continue
    for (const { key, type, packageType = 'Maven' } of items) {
      if (key === undefined || type !== 'VIRTUAL' || !/maven|gradle|ivy|sbt/i.test(packageType))
        continue
      const details = await server.get(`${path}/${encodeURIComponent(key)}`)
      if (!details.ok) return details
      const members = z.safeParse(Virtual, jsonIn(details.value)).data?.repositories ?? []
      seen.push({ name: key, type: 'group', members })
    }
    return ok(seen)
  }
  if (isRefused) return err(refused(`${server.url} does not list its repositories`, SIGN_IN))
  const next = `Artifactory's address ends with /artifactory. For the files of any other server: aether import ${shellWord(server.url)}`
  return err(refused(`${server.url} is no Nexus 3, Artifactory or Reposilite`, next))
}

/** A virtual repository of Artifactory. */
const Virtual = z.object({ repositories: z.array(z.string()) })
