/** Translates Reposilite's mirrors. A mirror is a URL or another repository on the same server. */
import { shellWord } from '../base/shell-word.ts'
import { repositoryNameFor } from '../maven/index.ts'
import { parseCatalogItems, parseReposiliteMirrors, REPOSILITE_SETTINGS } from './import/catalog.ts'
import type { OtherServer } from './other-server.ts'
import { type NamedEntry, type Target, withoutLogin } from './translation.ts'

type Mirrors = ReadonlyMap<string, readonly string[]>

const NEW_URLS_REMARK =
  'The URLs change: Reposilite serves /<name>/, and Aether serves /repository/<name>/. Update the URLs in builds, or rewrite them in your reverse proxy.'

/**
 * Turns each repository that mirrors local repositories and has no files into a group, unless
 * Aether already has a hosted repository with its name.
 */
export async function withReposiliteMirrors(
  server: OtherServer,
  stores: readonly NamedEntry[],
  target: Target,
  remarks: string[],
): Promise<readonly NamedEntry[]> {
  const settings = await server.get(REPOSILITE_SETTINGS)
  const mirrors = parseReposiliteMirrors(settings.ok ? settings.value.body : undefined)
  remarks.push(NEW_URLS_REMARK, ...remarksOnRemoteMirrors(server.url, mirrors))
  const entries: NamedEntry[] = []
  for (const store of stores) {
    const { name } = store
    const members = listLocalMirrors(name, mirrors)
    const isHostedHere = target.repositories.get(repositoryNameFor(name))?.type === 'hosted'
    const isGroup = members.length > 0 && !isHostedHere && (await isEmpty(server, name))
    entries.push(isGroup ? { name, type: 'group', members } : store)
    if (isGroup || members.length === 0) continue
    const all = [name, ...members].map(repositoryNameFor).join(',')
    remarks.push(
      `${name} mirrors ${members.join(', ')} in Reposilite, but serves only its own files in Aether. Create a group, and point builds at that group instead: aether repo add <name> --members ${shellWord(all)}`,
    )
  }
  return entries
}

function listLocalMirrors(name: string, mirrors: Mirrors): string[] {
  return (mirrors.get(name) ?? []).filter(
    (reference) => reference !== name && mirrors.has(reference),
  )
}

/**
 * Reports whether a repository is empty. Returns false on an error, which the copy then reports.
 */
async function isEmpty(server: OtherServer, name: string): Promise<boolean> {
  const listing = await server.get(`api/maven/details/${encodeURIComponent(name)}`)
  return (
    listing.ok && listing.value.status === 200 && parseCatalogItems(listing.value.body).length === 0
  )
}

function remarksOnRemoteMirrors(serverUrl: string, mirrors: Mirrors): string[] {
  const mirrorLines = [...mirrors].flatMap(([name, references]) => {
    const urls = references.filter((reference) => !mirrors.has(reference)).map(withoutLogin)
    return urls.length === 0 ? [] : `${name} mirrors ${urls.join(', ')}.`
  })
  const areSettingsReadable = mirrors.size > 0
  if (areSettingsReadable && mirrorLines.length === 0) return []
  const introduction = areSettingsReadable
    ? mirrorLines
    : ["Listing Reposilite's mirrors requires a management token."]
  return [
    [
      ...introduction,
      'Add a proxy for each mirror: aether repo add <name> --url <its address>',
      'Files that Reposilite cached from a mirror are imported as if you had deployed them. Aether then treats the artifacts as yours, so builds cannot get other versions of those artifacts from upstreams.',
      `To avoid this, import those files as cached files: aether import ${shellWord(serverUrl)} --as-cached`,
    ].join('\n'),
  ]
}
