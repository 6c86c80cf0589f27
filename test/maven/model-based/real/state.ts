/** What a server has, in the lines of the model. No request here fetches or counts as a download. */
import { AUDIT_COUNT_MAX } from '../../../../src/api-types/audit.ts'
import { addressOf, buildWith, HOSTED, PROXY, pathOf, placesIn } from '../universe.ts'
import type { Server } from './server.ts'

export async function realState(server: Server): Promise<string[]> {
  const [{ repositories }, { items }, ...files] = await Promise.all([
    server.api('GET', 'repositories'),
    server.api('POST', 'services/artifact-repo/trash', { limit: 10_000 }),
    ...[...HOSTED, PROXY].map((name) => filesIn(server, name)),
  ])
  const named = (name) => repositories.find((repository) => repository.name === name)
  const trashBytes = (name) =>
    items.filter((item) => item.repository === name).reduce((sum, { bytes }) => sum + bytes, 0)
  return [
    ...files.flat(),
    ...HOSTED.map((name) => `${name} uses ${named(name).usedBytes} bytes of its quota`),
    ...HOSTED.map((name) => `${name} has ${trashBytes(name)} bytes in the trash`),
    ...named('public').members.map((name) => `${name} is in public`),
  ]
}

/** Deploys by file, other changes of artifacts by version, and some decisions. */
export async function realAudit(server: Server): Promise<string[]> {
  const { entries } = await server.api('GET', `audit?count=${AUDIT_COUNT_MAX}`)
  return entries.flatMap(({ by, action, subject, artifact }) => {
    if (['block', 'unblock', 'grant', 'unclaim'].includes(action)) return `${by} ${action}`
    if (action === 'import' && subject.startsWith(`${PROXY}/`)) return `${by} ${action} ${subject}`
    if (artifact === undefined) return []
    return `${by} ${action} ${action === 'deploy' ? subject : subject.replace(/\/[^/]*\.(jar|pom)$/, '')}`
  })
}

async function filesIn(server: Server, repository: string): Promise<string[]> {
  const places = placesIn(repository)
  const files = places.map((place) => ({ repository, path: pathOf(place) }))
  const { sha1s } = await server.api('PUT', 'import/lookups', { files })
  return places.flatMap((place, at) =>
    sha1s[at] ? `${addressOf(place)} is ${buildWith(place, 'sha1', sha1s[at])}` : [],
  )
}
