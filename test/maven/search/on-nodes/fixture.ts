import { buffer } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'vitest'
import { ZipFile } from 'yazl'
import type { Actor } from '../../../node/access/fixture.ts'

function idsOf(coordinates: string): string {
  const names = ['groupId', 'artifactId', 'version', 'scope']
  return coordinates
    .split(':')
    .map((text, at) => (text === '' ? '' : `<${names[at]}>${text}</${names[at]}>`))
    .join('')
}

/** `needs` are `g:a:v[:scope]`; `more` is further XML. */
export function pomOf(coordinates: string, { parent = '', needs = [], more = '' } = {}): string {
  const dependencies = needs.map((each) => `<dependency>${idsOf(each)}</dependency>`).join('')
  const inherited = parent && `<parent>${idsOf(parent)}</parent>`
  return `<project>${inherited}${idsOf(coordinates)}${more}<dependencies>${dependencies}</dependencies></project>`
}

/** A compressed jar. */
export function zipOf(files: Record<string, string | Buffer>): Promise<Buffer> {
  const zip = new ZipFile()
  for (const [name, content] of Object.entries(files)) zip.addBuffer(Buffer.from(content), name)
  zip.end()
  return buffer(zip.outputStream)
}

/** The path of a version's files up to their endings. */
export function stemOf(coordinates: string): string {
  const [groupId, artifactId, version] = coordinates.split(':')
  return `${groupId.replaceAll('.', '/')}/${artifactId}/${version}/${artifactId}-${version}`
}

/** Deploys a POM, a jar with `classes`, and `files` by their endings. Resolves with the jar. */
export async function publish(actor: Actor, coordinates: string, options = {}): Promise<Buffer> {
  const { classes = [], files = {} } = options
  const { repository = coordinates.endsWith('SNAPSHOT') ? 'snapshots' : 'releases' } = options
  const entries = classes.map((name) => [`${name.replaceAll('.', '/')}.class`, ''])
  const jar = await zipOf({ about: coordinates, ...Object.fromEntries(entries) })
  const all = { '.jar': jar, '.pom': pomOf(coordinates, options), ...files }
  for (const [ending, body] of Object.entries(all)) {
    const sent = await actor.send('PUT', `${repository}/${stemOf(coordinates)}${ending}`, body)
    expect(sent.status, sent.text).toBeLessThan(300)
  }
  return jar
}

/**
 * The first answer to a GET that does not say that indexing goes on, as it may on a slow machine.
 * A path without a slash in front is below `/api/v1/`.
 */
export async function read(actor: Actor, path: string, query = {}) {
  const url = `${path.startsWith('/') ? '' : '/api/v1/'}${path}?${new URLSearchParams(query)}`
  for (; ; await sleep(100)) {
    const { status, text } = await actor.get(url)
    expect(status, text).toBe(200)
    const answer = JSON.parse(text)
    if (!answer.isIndexing) return answer
  }
}

/** The hits of a search as `g:a:v`. */
export async function found(actor: Actor, q: string, query = {}): Promise<string[]> {
  const { hits } = await read(actor, 'search', { q, ...query })
  return hits.map(({ groupId, artifactId, version }) => `${groupId}:${artifactId}:${version}`)
}
